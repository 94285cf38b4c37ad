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
    let claims = summary.claims(links: links)
    if !summary.results.isEmpty {
      let rules = RuleCoverage(of: summary.results.map(\.run)).sentences.joined(separator: " ")
      body += [
        .section("Claims", id: "claims", claims.blocks + [.text(rules)]),
        .section("Violations", id: "violations", [claims.violationBlock]),
      ]
      body += claims.comparison.sections + summary.sections.map(\.block)
      body += [
        ChangeList(summary.results.map(\.run)).section, .section("Runs", [.table(runs)]),
        .page([threats]),
      ]
    }
    let facts = Block.list(texts: summary.conclusions + summary.doubts)
    return Document(
      summary.title, opening: claims.answerBlocks + [facts, .drawing(dots)], body: body)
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
