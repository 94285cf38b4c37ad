/// Draws one bar of an interval diagram.
struct BarDrawing {
  let row: IntervalDiagram.Row
  let from: Double
  let to: Double
  let edge: Double
  let y: Double
  var again: [Double] = []

  private var style: String {
    let weight =
      switch row.weight {
      case .wrong: "wrong"
      case .key: "key"
      case .other, .context: "other"
      }
    let kind =
      switch row.kind {
      case .operation, .doubt: "operation"
      case .hold: "hold"
      case .fault: "fault"
      case .moment, .proof: "moment"
      }
    return "\(kind) \(weight)"
  }

  var markup: Markup {
    switch row.kind {
    case .moment, .proof: Markup(joining: ([from] + again).map(diamond))
    case .fault: fault
    case .operation, .doubt, .hold: bar
    }
  }

  private func diamond(_ x: Double) -> Markup {
    let outline = PathData.line(
      through: (x, y - 6), (x + 6, y), (x, y + 6), (x - 6, y), isClosed: true)
    return .path("\(style) \(row.kind == .proof ? "filled" : "hollow")", outline)
  }

  private var fault: Markup {
    let end = row.end.isOpen ? edge : max(to, from + 3)
    return .rectangle(style, x: from, y: y - 5, width: end - from, height: 10)
  }

  private var bar: Markup {
    let isOpen = row.end.isOpen
    let end = isOpen ? edge - 6 : to
    let line = PathData.horizontal(y: y, from: from, to: end)
    let isDashed = row.kind == .doubt && isOpen
    var markup = Markup.path("\(style)\(isDashed ? " dashed" : "")", line)
    if row.kind == .hold {
      markup += .circle("\(style) filled", x: from, y: y, radius: 4.5)
    } else {
      markup += tick(from)
    }
    if isOpen {
      markup += arrow
    } else if row.kind == .hold {
      markup += Self.end(row.end, style, to, y)
    } else {
      markup += tick(to)
    }
    if row.kind == .doubt, !isOpen, edge - to > 10 {
      markup += .path("\(style) dashed", .horizontal(y: y, from: to, to: edge - 6))
      markup += arrow
    }
    return markup
  }

  private func tick(_ x: Double) -> Markup {
    .path(style, .vertical(x: x, from: y - 6, to: y + 6))
  }

  private var arrow: Markup {
    .path(style, .line(through: (edge - 7, y - 5), (edge, y), (edge - 7, y + 5)))
  }

  /// What became of a held message: a tick, an arrow back, a slash, a cross.
  private static func end(
    _ end: IntervalDiagram.End, _ style: String, _ x: Double, _ y: Double
  ) -> Markup {
    let style = "\(style) sign"
    switch end {
    case .acked: return .path(style, .line(through: (x - 5, y - 1), (x - 1, y + 5), (x + 6, y - 6)))
    case .returned:
      let head = PathData.line(through: (x + 5, y - 5), (x, y), (x + 5, y + 5))
      return .path(style, head, .vertical(x: x, from: y - 6, to: y + 6))
    case .discarded: return .path(style, .line(through: (x - 5, y + 6), (x + 5, y - 6)))
    case .lost:
      let falling = PathData.line(through: (x - 5, y - 5), (x + 5, y + 5))
      return .path(style, falling, .line(through: (x - 5, y + 5), (x + 5, y - 5)))
    case .plain, .open, .later: return Markup()
    }
  }

  /// A sign of the legend, 24 wide.
  static func sample(_ sign: IntervalDiagram.Sign, x: Double, y: Double) -> Markup {
    var row = IntervalDiagram.Row(
      label: "", result: "", kind: .operation, weight: .key, from: 0, to: 1, end: .plain)
    var (start, stop) = (x + 2, x + 22)
    switch sign {
    case .wrong:
      return .path(
        "pointer", .line(through: (x + 4, y - 5), (x + 13, y), (x + 4, y + 5), isClosed: true))
    case .key: break
    case .operation: row.weight = .other
    case .doubt: (row.kind, row.end) = (.doubt, .open)
    case .hold: row.kind = .hold
    case .acked, .returned, .discarded, .lost:
      let ends: [IntervalDiagram.Sign: IntervalDiagram.End] = [
        .acked: .acked, .returned: .returned, .discarded: .discarded, .lost: .lost,
      ]
      return end(ends[sign] ?? .plain, "hold key", x + 14, y)
    case .open: row.end = .open
    case .later: row.end = .later
    case .fault: row.kind = .fault
    case .proof, .moment:
      row.kind = sign == .proof ? .proof : .moment
      (start, stop) = (x + 12, x + 12)
    }
    return BarDrawing(row: row, from: start, to: stop, edge: x + 26, y: y).markup
  }
}
