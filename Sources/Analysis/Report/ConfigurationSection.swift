import Judging

/// The part of a report about the user's configuration: what ran, what did not, what it allows.
struct ConfigurationSection {
  private static let effectiveTitle = "Effective settings, as read from the nodes"
  private static let omittedTitle = "Left out of the test cluster"
  private static let allowedTitle = "What policies and client choices allow"

  private let facts: ConfigurationFacts

  init(_ run: RunResult) {
    facts = ConfigurationFacts(run.environment)
  }

  private var effective: [[String]] { facts.effective.map { [$0.name, $0.value] } }

  /// One row per reason.
  private var omitted: [[String]] {
    var reasons: [String] = []
    for setting in facts.omitted where !reasons.contains(setting.value) {
      reasons.append(setting.value)
    }
    return reasons.map { reason in
      [facts.omitted.filter { $0.value == reason }.map(\.name).joined(separator: ", "), reason]
    }
  }

  var markup: Markup {
    func table(_ caption: String, _ headings: [String], _ rows: [[String]]) -> Markup {
      if rows.isEmpty { return Markup() }
      return MarkupTable(
        caption: caption, headings: headings.map { MarkupTable.Cell(Markup($0)) },
        rows: rows.map { row in row.map { MarkupTable.Cell(Markup($0), style: "text") } }
      ).markup
    }
    let items = facts.allowances.map { Markup.tag("li", [:], Markup($0)) }
    let allowed =
      items.isEmpty
      ? Markup() : .tag("p", [:], Markup(Self.allowedTitle + ":")) + .tag("ul", [:], joining: items)
    return table(Self.effectiveTitle, ["setting", "value"], effective)
      + table(Self.omittedTitle, ["left out", "reason"], omitted) + allowed
  }

  var markdown: String {
    func table(_ title: String, _ headings: [String], _ rows: [[String]]) -> [String] {
      if rows.isEmpty { return [] }
      let cells = rows.map { row in row.map { MarkdownText.plain($0) } }
      return [title + ":", MarkdownText.table(headings, cells)]
    }
    var parts = table(Self.effectiveTitle, ["setting", "value"], effective)
    parts += table(Self.omittedTitle, ["left out", "reason"], omitted)
    if !facts.allowances.isEmpty {
      parts.append(Self.allowedTitle + ":")
      parts.append(MarkdownText.list(facts.allowances.map(MarkdownText.plain)))
    }
    return parts.joined(separator: "\n\n")
  }

  /// Titles and their items, for the terminal.
  var lists: [(title: String, items: [String])] {
    let all: [(title: String, items: [String])] = [
      (Self.effectiveTitle, effective.map { $0.joined(separator: ": ") }),
      (Self.omittedTitle, omitted.map { $0.joined(separator: ": ") }),
      (Self.allowedTitle, facts.allowances),
    ]
    return all.filter { !$0.items.isEmpty }
  }
}
