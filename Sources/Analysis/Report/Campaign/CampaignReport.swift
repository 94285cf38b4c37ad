import Environment
import Harness
package import Judging

/// What many runs say together.
package struct CampaignReport {
  private let summary: CampaignSummary
  private let links: RunReportLinks

  /// A summary of `results`. By run directory, `lost` names the messages that runs lost, and
  /// `links` the path of each run's report as seen from the page.
  package init(
    _ results: [CompareResult], lost: [String: LostMessages] = [:],
    unfinished: [UnfinishedRun] = [], links: [String: String] = [:]
  ) {
    summary = CampaignSummary(results, lost: lost, unfinished: unfinished)
    self.links = RunReportLinks(paths: links)
  }

  package var html: String { document.html(isWide: true) }

  package var markdown: String {
    summary.results.isEmpty && summary.unfinished.isEmpty ? "No runs.\n" : document.markdown
  }

  /// A Markdown section that lists runs without results, to follow the reports of single runs.
  package static func section(about unfinished: [UnfinishedRun]) -> String {
    [CampaignSection(unfinished).block].markdown() + "\n"
  }

  private var document: Document {
    var body = summary.unfinishedSection.map { [$0.block] } ?? []
    if let application = summary.applicationBlocks {
      body += [
        ChangeList(summary.results.map(\.run)).section, .section("Runs", [.table(runs)]),
        .page([threats]),
      ]
      return Document(
        summary.title,
        opening: application + [
          .text(summary.incompleteness), .overload(of: summary.results.map(\.run)),
        ], body: body)
    }
    if !summary.results.isEmpty {
      var tables = summary.sections.map(\.block)
      tables.insert(matrix, at: min(1, tables.count))
      tables.append(RuleCoverage(of: summary.results.map(\.run)).section())
      tables.append(ChangeList(summary.results.map(\.run)).section)
      body += tables + [.section("Runs", [.table(runs)]), .page([threats])]
    }
    return Document(
      summary.title, opening: [.list(texts: summary.conclusions), .drawing(dots)], body: body)
  }

  /// What each run lost, in one look.
  private var dots: Markup {
    let pictures = [ChartLayout.wide, .narrow].map { RunDots(summary, layout: $0).markup }
    if pictures.allSatisfy(\.isEmpty) { return Markup() }
    return .tag(
      "figure", [:],
      joining: [.tag("figcaption", [:], "Lost messages, one dot per run")]
        + pictures)
  }

  private var matrix: Block {
    let matrices = MatrixTable.tables(summary)
    let tables = matrices.map { matrix -> Block in
      let columns = matrix.groups.flatMap { group in
        group.queues.map { DataTable.Column.label("\(group.title): \($0)") }
      }
      let rows = matrix.rows.map { [$0.guarantee.rawValue] + $0.cells.joined().map(\.words) }
      return .table(DataTable("", ["guarantee"] + columns, texts: rows))
    }
    let legend =
      "Held: tested in this many runs, with no violation. Violated: in how many of the runs. "
      + "* required by the plan. The table above bounds the rate of violations."
    return .section(
      "Guarantees by scenario and queue type",
      [
        .page(
          matrices.map { .drawing(MatrixMarkup($0).markup) }, otherwise: [.text(legend)] + tables)
      ])
  }

  private var runs: DataTable {
    let rows = zip(summary.results, summary.labels).map { result, label -> [RichText] in
      let (identity, verdict) = (result.run.identity, result.verdict)
      let link = links.url(of: result).map { RichText.link(identity.directory, to: $0) }
      return [
        link ?? .code(identity.directory), .text(label), .text(identity.seedText),
        .text(verdict.rawValue).toned(verdict.tone), .code(result.run.reproduce),
      ]
    }
    return DataTable(
      "Runs", [.text("run"), "scenario", "seed", "verdict", "reproduce"], rows: rows)
  }

  /// Those of all runs, each once.
  private var threats: Block {
    let items = summary.results.flatMap { ThreatsToValidity($0).items }.uniqued()
    return .section("Threats to validity", [.list(items.map(RichText.init(markdown:)))])
  }
}

extension MatrixTable.Cell {
  /// The cell without markup.
  fileprivate var words: String {
    mark.word + (note.isEmpty ? "" : " " + note) + (isRequired ? " *" : "")
  }
}
