import Harness
import Judging
import Operations

/// What each run lost, a dot a run: a row for each schedule and kind of queue.
///
/// Runs that cannot tell what was lost are left out and counted beside the row.
struct RunDots: LaidOutDrawing {
  private static let radius = 4.0
  private static let rowGap = 10.0
  /// The most dots that stand above each other; more of them cover each other.
  private static let highest = 6

  private struct Row {
    var label: String
    var kind: String
    /// By run: its seed and what it lost.
    var runs: [(seed: UInt64, lost: Int)]
    var silent: Int
  }

  private let rows: [Row]
  private let axis: ValueAxis
  let layout: ChartLayout

  init(_ summary: CampaignSummary, layout: ChartLayout) {
    self.layout = layout
    rows = summary.faults.flatMap { fault in
      summary.kinds.compactMap { kind in
        let runs = summary.runs(under: fault).filter { !$0.queues(of: kind).isEmpty }
        let told = runs.compactMap { run in
          RunLosses(run, kind).map { (seed: run.identity.seed, lost: $0.lost) }
        }
        if told.isEmpty { return nil }
        return Row(
          label: fault, kind: kind.displayName, runs: told, silent: runs.count - told.count)
      }
    }
    axis = .rates(upTo: Double(rows.flatMap { $0.runs.map(\.lost) }.max() ?? 0))
  }

  /// The picture; nothing where no run lost anything, since a table says that better.
  var markup: Markup {
    guard rows.contains(where: { row in row.runs.contains { $0.lost > 0 } }) else {
      return Markup()
    }
    var top = 4.0
    var content = Markup()
    for (place, row) in rows.enumerated() {
      if place == 0 || rows[place - 1].label != row.label {
        content += .text(row.label, 0, top + 12, "panel-title")
        top += 20
      }
      let (dots, height) = self.dots(row, top: top)
      content += dots
      top += height + Self.rowGap
    }
    let bottom = top
    for tick in axis.ticks {
      let x = PathData.number(place(of: tick.value))
      content += .tag("path", ["d": "M\(x) 22V\(PathData.number(bottom))"])
      content += .text(tick.label, place(of: tick.value), bottom + 14, "tick", anchor: "middle")
    }
    return svg(
      "dots-\(layout.name)", height: bottom + 20, title: "Lost messages, one dot per run",
      words: Markup(whole: words), content)
  }

  private var words: String {
    rows.map { row in
      let lost = row.runs.map(\.lost)
      let (least, most) = (lost.min() ?? 0, lost.max() ?? 0)
      let span =
        least == most
        ? Readable.count(least) : "\(Readable.count(least)) to \(Readable.count(most))"
      return "\(row.label), \(row.kind): \(span) in \(Readable.counted(lost.count, "run")). "
    }.joined()
  }

  /// A loss of one message stands apart from none, however many others lost.
  private func place(of lost: Double) -> Double {
    let left = layout.left + 16
    let width = layout.width - layout.right - 12 - left
    let place = left + axis.height(lost) * width
    return lost > 0 ? max(place, left + 2.5 * Self.radius) : place
  }

  private func dots(_ row: Row, top: Double) -> (markup: Markup, height: Double) {
    let step = 2 * Self.radius + 1
    var stacks: [Int: Int] = [:]
    let places = row.runs.map { run -> (x: Double, level: Int) in
      let x = place(of: Double(run.lost))
      let column = Int(x / step)
      defer { stacks[column, default: 0] += 1 }
      return (x, min(stacks[column, default: 0], Self.highest - 1))
    }
    let levels = (places.map(\.level).max() ?? 0) + 1
    let base = top + Double(levels) * step
    var markup = Markup.text(row.kind, layout.left + 2, base - 1, "gutter", anchor: "end")
    for (run, place) in zip(row.runs, places) {
      markup += .circle(
        run.lost > 0 ? "run lossy" : "run", x: place.x,
        y: base - Self.radius - Double(place.level) * step, radius: Self.radius,
        content: .tag("title", [:], "seed \(String(run.seed)): \(Readable.count(run.lost)) lost"))
    }
    if row.silent > 0 {
      markup += .text(
        "\(Readable.counted(row.silent, "run")) inconclusive", layout.width - layout.right,
        base - 1, "gutter", anchor: "end")
    }
    return (markup, Double(levels) * step)
  }
}
