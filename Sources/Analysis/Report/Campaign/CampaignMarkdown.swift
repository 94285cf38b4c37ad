import Harness
package import Judging

/// What many runs say together, as Markdown.
package struct CampaignMarkdown {
  private let summary: CampaignSummary

  /// A summary of `results`; `lost` names, by directory, the messages that runs lost.
  package init(
    _ results: [CompareResult], lost: [String: LostMessages] = [:],
    unfinished: [UnfinishedRun] = []
  ) {
    summary = CampaignSummary(results, lost: lost, unfinished: unfinished)
  }

  /// The document, with a newline at its end.
  package var text: String {
    if summary.results.isEmpty, summary.unfinished.isEmpty { return "No runs.\n" }
    var parts = [
      "# " + MarkdownText.plain(summary.title),
      MarkdownText.list(summary.conclusions.map(MarkdownText.plain)),
    ]
    if let unfinished = summary.unfinishedSection { parts.append(unfinished.markdown) }
    if !summary.results.isEmpty {
      var tables = summary.sections.map(\.markdown)
      tables.insert(matrix, at: min(1, tables.count))
      parts += tables + [runs]
    }
    return parts.joined(separator: "\n\n") + "\n"
  }

  /// A section that lists runs without results, to follow the reports of single runs.
  package static func section(about unfinished: [UnfinishedRun]) -> String {
    CampaignSection(unfinished).markdown + "\n"
  }

  private var matrix: String {
    let tables = MatrixTable.tables(summary).map { matrix in
      let headings = matrix.groups.flatMap { group in
        group.queues.map { "\(group.title): \($0)" }
      }
      return MarkdownText.table(
        ["guarantee"] + headings.map(MarkdownText.plain),
        matrix.rows.map { row in
          [row.guarantee.rawValue] + row.cells.flatMap { $0 }.map { MarkdownText.plain($0.words) }
        })
    }
    let legend =
      "Held: tested in this many runs, with no violation. Violated: in how many of the runs. "
      + "\\* required by the plan. The table above bounds the rate of violations."
    return (["## Guarantees by scenario and queue type", legend] + tables).joined(separator: "\n\n")
  }

  private var runs: String {
    let rows = zip(summary.results, summary.labels).map { result, label -> [String] in
      [
        MarkdownText.code(result.run.identity.directory),
        MarkdownText.plain(label), result.run.identity.seedText,
        result.verdict.rawValue, MarkdownText.code(result.run.reproduce),
      ]
    }
    return "## Runs\n\n"
      + MarkdownText.table(["run", "scenario", "seed", "verdict", "reproduce"], rows)
  }
}

extension MatrixTable.Cell {
  /// The cell without markup.
  fileprivate var words: String {
    mark.word + (note.isEmpty ? "" : " " + note) + (isRequired ? " *" : "")
  }
}
