import Harness
import Judging
import Operations

/// The outcomes of all publishes, as one bar of a hundred per cent per queue type.
struct FateBar: LaidOutDrawing {
  private static let rowHeight = 26.0
  private static let barHeight = 18.0
  /// Even a single lost message is visible.
  private static let leastLostWidth = 4.0

  /// The fates in the order in which they are shown, each with its class in the style sheet.
  private static let fates: [(name: MeasureName, style: String)] = [
    (.delivered, "kept"), (.deadLettered, "kept"), (.recovered, "more"), (.lost, "lost"),
    (.droppedByPolicy, "allowed"), (.lostByClientChoice, "allowed"),
    (.undrained, "open"), (.vanished, "unkept"), (.returned, "unkept"),
    (.refused, "unkept"),
  ]

  let run: RunResult
  let layout: ChartLayout

  private var rows: [QueueTypeResult] { run.queueTypes.filter { ($0.count(.attempts) ?? 0) > 0 } }

  /// Every share from left to right, since a narrow one has no label. Empty without publishes.
  var caption: String {
    let sentences = rows.map { type -> String in
      "\(type.name): \(Readable.list(shares(of: type).map(\.label)))."
    }
    return sentences.joined(separator: " ")
  }

  /// The bars; nothing if nobody published anything.
  var markup: Markup {
    let rows = self.rows
    if rows.isEmpty { return Markup() }
    return svg(
      "fates-\(layout.name)", height: Self.rowHeight * Double(rows.count),
      title: "Outcomes of publishes by queue type", words: Markup(caption),
      Markup(
        joining: rows.enumerated().map { place, type in
          row(type, top: Self.rowHeight * Double(place))
        }))
  }

  private func shares(of type: QueueTypeResult) -> [(count: Int, label: String, style: String)] {
    let measured = type.queues.compactMap(\.losses).reduce(SureLosses(), +)
    // The ledger counts a message that was lost after its delivery as delivered.
    var lostLater = measured.total - measured.undelivered
    var shares: [(count: Int, label: String, style: String)] = []
    var unaccounted = 0
    for fate in Self.fates {
      var count = fate.name == .lost ? measured.total : type.count(fate.name) ?? 0
      var label = fate.name == .lost ? "lost" : MeasureCatalogue.measure(fate.name).label
      // The measure of an allowed outcome includes the messages that have no evidence for it.
      if let allowed = AllowedLosses.fates.first(where: { $0.measure == fate.name }) {
        let proved = AllowedLosses.count(allowed, in: type.queues)
        unaccounted += count - proved
        count = proved
      }
      if fate.name == .undrained, unaccounted > 0 {
        shares.append((unaccounted, "\(Readable.count(unaccounted)) unaccounted", fate.style))
      }
      if fate.style == "kept", lostLater > 0 {
        let moved = min(count, lostLater)
        count -= moved
        lostLater -= moved
        label += " (not lost)"
      }
      if count > 0 { shares.append((count, "\(Readable.count(count)) \(label)", fate.style)) }
    }
    return shares
  }

  private func row(_ type: QueueTypeResult, top: Double) -> Markup {
    let shares = self.shares(of: type)
    let total = max(1, shares.reduce(0) { $0 + $1.count })
    let names = run.kinds.map { layout.textWidth($0.displayName) + 8 }
    var left = max(layout.left, names.max() ?? 0)
    var markup = Markup.text(type.name, left - 8, top + 13, "gutter", anchor: "end")
    let reserved = shares.contains { $0.style == "lost" } ? Self.leastLostWidth : 0
    let room = layout.width - layout.right - left - reserved
    for share in shares {
      let proportional = room * Double(share.count) / Double(total)
      let width = share.style == "lost" ? proportional + reserved : proportional
      markup += .rectangle(
        "fate \(share.style)", x: left, y: top, width: max(0.5, width), height: Self.barHeight)
      if layout.textWidth(share.label) + 10 <= width {
        markup += .text(share.label, left + 5, top + 13, "fate-name \(share.style)")
      }
      left += width
    }
    return markup
  }
}
