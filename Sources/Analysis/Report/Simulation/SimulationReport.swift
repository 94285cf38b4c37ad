package import Judging

/// The result of `stoat simulate --compare`, for the terminal and as an HTML page.
package struct SimulationReport {
  private static let notice =
    "This is a model: the embedded broker under simulated faults. It is not evidence about "
    + "RabbitMQ, and the rates depend on the fault mix."
  private static let legend =
    "In parentheses: 95 % intervals (exact binomial; bootstrap over seeds). Lost and duplicated "
    + "messages are per 1,000 confirmed. Outage is the mean of each seed's longest."
  private static let headings = ["% of seeds with loss", "lost", "duplicated", "outage"]

  private let comparison: SimulatedComparison

  package init(_ comparison: SimulatedComparison) {
    self.comparison = comparison
  }

  private var title: String {
    "Loss of confirmed messages in \(Readable.counted(comparison.seeds, "simulated seed"))"
  }

  /// One line for each cause of loss, under a heading; none without losses.
  package static func lines(of causes: [SimulatedComparison.CauseCount]) -> [String] {
    guard let width = causes.map({ Readable.count($0.messages).count }).max() else { return [] }
    let lines = causes.map { cause -> String in
      let count = Readable.count(cause.messages)
      return String(repeating: " ", count: 2 + width - count.count) + "\(count)  \(cause.cause)"
    }
    return ["Lost mirrored messages by cause:"] + lines
  }

  package func terminalText(_ style: TerminalStyle) -> String { document(style).text(style) }

  package var html: String { document(TerminalStyle(colour: false)).html() }

  private func document(_ style: TerminalStyle) -> Document {
    let byHandling = table(
      "% of seeds with loss, by partition handling", comparison.partitionHandlings
    ) { $0.frequencyByHandling.map { IntervalChart.text($0, scale: 100) } }
    let causes = comparison.causes.map(\.cause)
    let byCause = table("Lost mirrored messages by cause", causes) { row in
      causes.map { cause in Readable.count(row.causes.first { $0.cause == cause }?.messages ?? 0) }
    }
    let chart = frequencyChart.lines(TerminalStyle(colour: false, width: style.width - 2))
    let body: [Block] = [
      .drawing(frequencyChart.markup + lossChart.markup),
      table("Loss, duplicates and outage", Self.headings, Self.figures), .text(Self.legend),
      .page(
        causes.isEmpty ? [byHandling] : [byHandling, byCause],
        otherwise: [.code(chart), .code(Self.lines(of: comparison.causes))]),
    ]
    return Document(title, opening: [.text(Self.notice)], body: body)
  }

  private var frequencyChart: IntervalChart {
    IntervalChart(
      title: "% of seeds with loss", scale: 100,
      bars: comparison.rows.map { IntervalChart.Bar(label: $0.label, estimate: $0.frequency) })
  }

  private var lossChart: IntervalChart {
    IntervalChart(
      title: "Lost per 1,000 confirmed messages", scale: 1_000,
      bars: comparison.rows.map { IntervalChart.Bar(label: $0.label, estimate: $0.lossRate) })
  }

  private static func figures(_ row: SimulatedComparison.Row) -> [String] {
    [
      IntervalChart.text(row.frequency, scale: 100), IntervalChart.text(row.lossRate, scale: 1_000),
      IntervalChart.number(row.duplicateRate * 1_000), Readable.offset(row.outage),
    ]
  }

  private func table(
    _ caption: String, _ headings: [String], _ figures: (SimulatedComparison.Row) -> [String]
  ) -> Block {
    let rows = comparison.rows.map { [$0.label] + figures($0) }
    return .table(DataTable(caption, [""] + headings.map { .figure($0) }, texts: rows))
  }
}
