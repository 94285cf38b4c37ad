import Environment

/// Draws the lanes of a chart's nodes: thin where a node is there, thick where it leads, an empty
/// frame where it does not answer; with the numbers of what is told of it, and a frame around the
/// time in which several led at once.
struct LaneDrawing {
  private static let stride = 36.0
  private static let ringRadius = 8.0
  private static let captionHeight = 16.0

  let drawing: ChartDrawing
  let top: Double
  private var chart: Chart { drawing.chart }

  /// The room that lanes take; none without any.
  static func height(of chart: Chart) -> Double {
    if chart.lanes.isEmpty { return 0 }
    return stride * Double(chart.lanes.count) + (chart.disputes.isEmpty ? 6 : captionHeight + 6)
  }

  var markup: Markup {
    let lanes = chart.lanes.enumerated().map { place, lane in
      self.lane(lane, middle: top + Self.stride * (Double(place) + 0.78))
    }
    // Frames come first, so that they do not cross the numbers.
    return disputes + Markup(joining: lanes)
  }

  private func lane(_ lane: Chart.Lane, middle: Double) -> Markup {
    var markup = drawing.gutter(lane.label, top: middle - 9)
    if lane.isNode {
      markup += bar(.zero, drawing.end, middle, height: 6, "lane")
      for segment in lane.leads {
        markup += bar(segment.from, segment.to ?? drawing.end, middle, height: 14, "lane leads")
        markup += name("leader", of: segment, middle, "lane-name leads")
      }
      for segment in lane.silent {
        markup += bar(segment.from, segment.to ?? drawing.end, middle, height: 14, "lane silent")
        markup += name("down", of: segment, middle, "lane-name")
      }
    }
    return markup + notes(lane.notes, y: middle - 17)
  }

  private func bar(
    _ from: Instant, _ to: Instant, _ middle: Double, height: Double, _ style: String
  ) -> Markup {
    let left = drawing.x(from)
    let width = max(1, drawing.x(to) - left)
    return .rectangle(style, x: left, y: middle - height / 2, width: width, height: height)
  }

  private func name(
    _ label: String, of segment: Chart.Segment, _ middle: Double, _ style: String
  ) -> Markup {
    let left = drawing.x(segment.from)
    let width = drawing.x(segment.to ?? drawing.end) - left
    guard drawing.layout.textWidth(label) + 8 <= width else { return Markup() }
    return .text(label, left + 4, middle + 4, style)
  }

  /// Numbers in circles, moved aside where they would cover each other or leave the picture.
  private func notes(_ notes: [Chart.Note], y: Double) -> Markup {
    let step = 2 * Self.ringRadius + 2
    let last = drawing.layout.width - Self.ringRadius - 1
    var markup = Markup()
    var free = -Double.infinity
    for (place, note) in notes.sorted(by: { $0.at < $1.at }).enumerated() {
      let limit = last - step * Double(notes.count - 1 - place)
      let x = min(limit, max(free, drawing.x(note.at)))
      free = x + step
      markup += .circle("note-ring", x: x, y: y, radius: Self.ringRadius)
      markup += .text("\(note.number)", x, y + 3.5, "note-number", anchor: "middle")
    }
    return markup
  }

  /// A frame for each period with several leaders, and its label unless that would cover another.
  private var disputes: Markup {
    let bottom = top + Self.stride * Double(chart.lanes.count) + 2
    var markup = Markup()
    var free = -Double.infinity
    for segment in chart.disputes {
      let left = drawing.x(segment.from)
      let right = drawing.x(segment.to ?? drawing.end)
      markup += .rectangle(
        "dispute", x: left, y: top + 2, width: max(2, right - left), height: bottom - top - 2)
      let width = drawing.layout.textWidth(segment.label)
      let place = min(left, max(drawing.layout.left, drawing.layout.width - width))
      guard place >= free else { continue }
      markup += .text(segment.label, place, bottom + 13, "dispute-name")
      free = place + width + 8
    }
    return markup
  }
}
