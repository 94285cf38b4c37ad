import Harness
import Judging
import Operations

/// Loss, duplicates, outage and latency: a row per fault, the queue types side by side.
struct AssessmentTable {
  private struct Row {
    var scenario: AssessedScenario
    /// By measure, then by queue type.
    var cells: [[TextTable.Cell]]
  }

  private static let measures =
    ["lost", "duplicates"] + MeasureCatalogue.keyFigures.map(\.label) + ["p99 confirm"]
  private static let mostTerminalRows = 10

  private let kinds: [QueueKind]
  private let rows: [Row]
  private let links: RunReportLinks

  init(_ assessment: Assessment, links: RunReportLinks) {
    let kinds = assessment.kinds
    let measures = MeasureCatalogue.keyFigures.map { MeasureCatalogue.measure($0) }
    self.kinds = kinds
    self.links = links
    rows = assessment.measured.map { scenario -> Row in
      let types = kinds.map { scenario.pooled($0) }
      let lost = types.map { Self.cell(lost: scenario.lost($0.kind), in: $0) }
      let duplicates = types.map { SummaryTable.duplicates($0) }
      let figures = measures.map { measure in
        types.map { FigureTable.cell(measure, $0.figure(of: measure)) }
      }
      let latencies = types.map { SummaryTable.latency($0) }
      let cells = ([lost, duplicates] + figures + [latencies]).map { row in
        zip(kinds, row).map { scenario.covers($0) ? $1 : TextTable.Cell(text: "–", tone: .faint) }
      }
      return Row(scenario: scenario, cells: cells)
    }
  }

  static func cell(lost: Int?, in type: QueueTypeResult) -> TextTable.Cell {
    guard let lost else { return TextTable.Cell(text: "unknown", tone: .doubtful) }
    let allowed = AllowedLosses.fates.reduce(0) { $0 + AllowedLosses.count($1, in: type.queues) }
    let note = allowed == 0 ? "" : " (+\(Readable.count(allowed)) allowed)"
    return TextTable.Cell(
      text: Readable.count(lost) + note, tone: lost > 0 ? .bad : allowed > 0 ? .plain : .good)
  }

  /// The scenario's name and a link to each of its runs.
  private func runs(of row: Row) -> RichText {
    let results = row.scenario.results
    if results.count == 1 { return links.line(results) }
    let seeds = results.map { result in
      let version =
        row.scenario.targetPlan == nil
        ? "" : " (\(result.run.kinds.contains(.quorum) ? "quorum" : "today"))"
      return RichText.link(result.run.identity.seedText + version, to: links.url(of: result))
    }
    return .text("\(row.scenario.name), seeds ") + RichText(joining: seeds, separator: ", ")
  }

  var markup: Markup {
    var groups = [Markup.tag("th", ["scope": "col", "rowspan": "2"], "fault")]
    var types: [Markup] = []
    for measure in Self.measures {
      groups.append(
        .tag("th", ["colspan": "\(kinds.count)", "class": "number first"], Markup(measure)))
      for (place, kind) in kinds.enumerated() {
        let style = place == 0 ? "number first" : "number"
        types.append(.tag("th", ["scope": "col", "class": style], Markup(kind.displayName)))
      }
    }
    let head = Markup.tag(
      "thead", [:], .tag("tr", [:], joining: groups), .tag("tr", [:], joining: types))
    let body = Markup.tag("tbody", [:], joining: rows.map { tableRow($0) })
    return Markup.scrolling(
      .tag("table", ["class": "assessment", "style": "--types:\(kinds.count)"], head, body),
      label: "Results by fault")
  }

  private func tableRow(_ row: Row) -> Markup {
    let note = Markup.tag("span", ["class": "note"], runs(of: row).markup)
    var cells = [Markup.tag("th", ["scope": "row"], Markup(row.scenario.title), note)]
    for (measure, figures) in zip(Self.measures, row.cells) {
      for (place, cell) in figures.enumerated() {
        let classes: [String?] = ["number", place == 0 ? "first" : nil, cell.tone.style]
        let style: String = classes.compactMap(\.self).joined(separator: " ")
        let label = "\(kinds[place].displayName): \(measure)"
        cells.append(.tag("td", ["class": style, "data-label": label], Markup(cell.text)))
      }
    }
    return .tag("tr", [:], joining: cells)
  }

  /// On a phone each row becomes a card with a column per queue type.
  static let sheet = Markup(
    trusted: """
      <style>
      table.assessment .first { border-left: 1px solid var(--line); }
      table.assessment thead th[colspan] { text-align: center; border-bottom-width: 1px; }
      table.assessment thead tr + tr th { font-weight: 400; color: var(--muted); }
      table.assessment thead th { white-space: nowrap; }
      table.assessment tbody th { min-width: 13rem; }
      table.assessment .number { padding-inline: .35rem; }
      table.assessment td.bad { background: var(--bad-tint); font-weight: 650; }
      table.assessment td.doubtful { background: var(--doubtful-tint); }
      .verdict p { max-width: 60rem; margin: .3rem 0; }
      dl.facts { grid-template-columns: minmax(8rem, 18rem) 1fr; }
      @media screen and (max-width: 52rem) {
        table.assessment, table.assessment tbody { display: block; }
        table.assessment thead { display: none; }
        table.assessment tbody tr { display: grid; margin: 0 0 .75rem; overflow: hidden;
          grid-template-columns: repeat(var(--types), minmax(0, 1fr));
          border: 1px solid var(--line); border-radius: 6px; }
        table.assessment tbody th { grid-column: 1 / -1; min-width: 0; font-weight: 650;
          background: var(--raised); }
        table.assessment td.number { border: 0; text-align: left; white-space: normal; }
        table.assessment td::before { content: attr(data-label); display: block;
          font-size: .75rem; font-weight: 400; color: var(--muted); }
        dl.facts { grid-template-columns: 1fr; gap: 0; }
        dl.facts dd { margin-bottom: .5rem; }
      }
      </style>
      """)

  var block: Block {
    let figures = Self.measures.flatMap { measure in kinds.map { "\(measure), \($0.displayName)" } }
    let lines = rows.map { row -> [RichText] in
      let label = RichText.text(row.scenario.title + " (") + runs(of: row) + .text(")")
      return [label] + row.cells.joined().map(RichText.init)
    }
    let table = DataTable("", ["fault"] + figures.map { .figure($0) }, rows: lines)
    return .page([.drawing(markup)], otherwise: [.table(table)])
  }

  /// The first rows, with as many measures as fit side by side.
  func lines(_ style: TerminalStyle) -> [String] {
    if rows.isEmpty { return [] }
    let shown = rows.prefix(Self.mostTerminalRows).map { row -> TextTable.Row in
      let cells = row.cells.map { figures -> TextTable.Cell in
        let isBad = figures.contains { $0.tone == .bad }
        return TextTable.Cell(
          text: figures.map(\.text).joined(separator: " / "), tone: isBad ? .bad : .plain)
      }
      let name = Readable.shortened(Readable.printable(row.scenario.name), to: 24)
      return TextTable.Row(label: name, cells: cells)
    }
    var table = TextTable(headings: Self.measures, rows: shown)
    let labelWidth = shown.map(\.label.count).max() ?? 0
    while table.headings.count > 1, table.labelRoom(in: style.width) < labelWidth {
      table.headings.removeLast()
    }
    var legend = "Each column: " + kinds.map(\.displayName).joined(separator: " / ") + "."
    if rows.count > shown.count { legend += " The page has \(rows.count - shown.count) more." }
    return table.lines(style) + [style.paint("  " + legend, .faint)]
  }
}
