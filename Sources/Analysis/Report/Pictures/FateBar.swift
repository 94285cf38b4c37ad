import Harness
import Judging
import Operations

/// What became of all publishes of each queue, as one bar of a hundred per cent a queue.
struct FateBar {
  private static let rowHeight = 26.0
  private static let barHeight = 18.0

  /// The fates in the order in which they are shown, each with its class in the style sheet.
  private static let fates: [(name: MeasureName, style: String)] = [
    (.delivered, "kept"), (.deadLettered, "kept"), (.recovered, "more"), (.lost, "lost"),
    (.undrained, "open"), (.vanished, "unkept"), (.returned, "unkept"), (.refused, "unkept"),
  ]

  let run: RunResult
  let layout: ChartLayout

  /// The bars; nothing if nobody published anything.
  var markup: Markup {
    let rows = run.queues.filter { ($0.count(.attempts) ?? 0) > 0 }
    if rows.isEmpty { return Markup() }
    let id = "fates-\(layout.name)"
    let height = PathData.number(Self.rowHeight * Double(rows.count))
    let words = rows.map { queue in
      "\(run.label(of: queue)): \(Readable.list(shares(of: queue).map(\.label)))"
    }
    return .tag(
      "svg",
      [
        "xmlns": "http://www.w3.org/2000/svg", "class": "chart \(layout.name)", "role": "img",
        "viewBox": "0 0 \(PathData.number(layout.width)) \(height)",
        "aria-labelledby": "\(id)-title \(id)-desc",
        "font-size": PathData.number(layout.fontSize),
      ],
      .tag("title", ["id": "\(id)-title"], "What became of the publishes of each queue"),
      .tag("desc", ["id": "\(id)-desc"], Markup(words.joined(separator: ". ") + ".")),
      Markup(
        joining: rows.enumerated().map { place, queue in
          row(queue, top: Self.rowHeight * Double(place))
        }))
  }

  private func shares(
    of queue: QueueResult
  ) -> [(count: Int, label: String, style: String)] {
    Self.fates.compactMap { fate in
      let count = queue.count(fate.name) ?? 0
      let label = MeasureCatalogue.measure(fate.name).label
      return count > 0 ? (count, "\(Readable.count(count)) \(label)", fate.style) : nil
    }
  }

  private func row(_ queue: QueueResult, top: Double) -> Markup {
    let shares = shares(of: queue)
    let total = max(1, shares.reduce(0) { $0 + $1.count })
    var markup = text(run.label(of: queue), layout.left - 8, top + 13, "gutter", anchor: "end")
    var left = layout.left
    for share in shares {
      let width = layout.plotWidth * Double(share.count) / Double(total)
      markup += .tag(
        "rect",
        [
          "class": "fate \(share.style)", "x": PathData.number(left), "y": PathData.number(top),
          "width": PathData.number(max(0.5, width)), "height": PathData.number(Self.barHeight),
        ])
      if layout.textWidth(share.label) + 10 <= width {
        markup += text(share.label, left + 5, top + 13, "fate-name \(share.style)")
      }
      left += width
    }
    return markup
  }

  private func text(
    _ label: String, _ x: Double, _ y: Double, _ style: String, anchor: String? = nil
  ) -> Markup {
    .tag(
      "text",
      ["class": style, "x": PathData.number(x), "y": PathData.number(y), "text-anchor": anchor],
      Markup(label))
  }
}
