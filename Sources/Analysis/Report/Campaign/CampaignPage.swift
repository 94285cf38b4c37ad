import Harness
package import Judging

/// What many runs say together, in one HTML file that needs nothing from outside.
package struct CampaignPage {
  private let summary: CampaignSummary
  private let links: [String: String]

  /// A summary of `results`. By run directory, `lost` names the messages that runs lost, and
  /// `links` the path of each run's report as seen from the page.
  package init(
    _ results: [CompareResult], lost: [String: LostMessages] = [:],
    unfinished: [UnfinishedRun] = [], links: [String: String] = [:]
  ) {
    summary = CampaignSummary(results, lost: lost, unfinished: unfinished)
    self.links = links
  }

  /// The page, with a newline at its end.
  package var text: String {
    var parts = [opening]
    if let unfinished = summary.unfinishedSection { parts.append(markup(unfinished)) }
    if !summary.results.isEmpty { parts += sections + [runs, threats] }
    return HTMLDocument.text(
      title: Markup(summary.title), body: [.tag("main", ["class": "wide"], joining: parts)])
  }

  private var opening: Markup {
    .tag(
      "header", [:], .tag("p", ["class": "eyebrow"], "Stoat report on multiple runs"),
      .tag("h1", [:], Markup(summary.title)), list(summary.conclusions.map { "\($0)" }), dots)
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

  private func markup(_ table: CampaignSection) -> Markup {
    section(
      table.title, .tag("p", [:], Markup(table.intro)),
      MarkupTable(
        caption: table.title,
        headings: table.headings.enumerated().map { place, heading in
          MarkupTable.Cell("\(heading)", style: place >= table.figuresFrom ? "number" : nil)
        },
        rows: table.rows.map { row in
          row.enumerated().map { place, text in
            place >= table.figuresFrom ? .figure(text) : MarkupTable.Cell("\(text)")
          }
        }
      ).markup)
  }

  private var sections: [Markup] {
    let tables = summary.sections.map { markup($0) }
    let matrix = section(
      "Guarantees by scenario and queue type",
      Markup(joining: MatrixTable.tables(summary).map { MatrixMarkup($0).markup }))
    return tables.prefix(1) + [matrix] + tables.dropFirst()
  }

  private var runs: Markup {
    section(
      "Runs",
      MarkupTable(
        caption: "Runs",
        headings: ["run", "scenario", "seed", "verdict", "reproduce"].map {
          MarkupTable.Cell(Markup($0))
        },
        rows: zip(summary.results, summary.labels).map { result, label -> [MarkupTable.Cell] in
          let run = result.run
          return [
            MarkupTable.Cell(link(to: run.identity.directory)),
            MarkupTable.Cell("\(label)"), MarkupTable.Cell("\(run.identity.seedText)"),
            MarkupTable.Cell(
              "\(result.verdict.symbol) \(result.verdict.rawValue)",
              style: result.verdict.tone.style),
            MarkupTable.Cell(.tag("code", [:], Markup(whole: run.reproduce))),
          ]
        }
      ).markup)
  }

  private func link(to directory: String) -> Markup {
    let name = Markup.tag("code", [:], Markup(directory))
    guard let path = links[directory] else { return name }
    return .tag("a", ["href": Self.percentEncoded(path)], name)
  }

  /// Encodes `:`, `?` and `#` too, so that no path reads as a scheme, a query or a fragment.
  package static func percentEncoded(_ path: String) -> String {
    let unreserved = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._~/".utf8
    return path.utf8.map { byte -> String in
      if unreserved.contains(byte) { return String(UnicodeScalar(byte)) }
      return (byte < 16 ? "%0" : "%") + String(byte, radix: 16, uppercase: true)
    }.joined()
  }

  /// What stands between the runs and those of a reader; the same sentence only once.
  private var threats: Markup {
    let items = summary.results.flatMap { ThreatsToValidity($0).items }
    let different = items.reduce(into: [String]()) { if !$0.contains($1) { $0.append($1) } }
    return section("Threats to validity", list(different.map { Markup(markdown: $0) }))
  }

  private func section(_ title: String, _ content: Markup...) -> Markup {
    .tag("section", [:], joining: [.tag("h2", [:], Markup(title))] + content)
  }

  private func list(_ items: [Markup]) -> Markup {
    items.isEmpty ? Markup() : .tag("ul", [:], joining: items.map { .tag("li", [:], $0) })
  }
}
