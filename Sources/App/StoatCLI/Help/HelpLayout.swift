import ArgumentParser
import Report

/// Lays out help for a terminal.
struct HelpLayout {
  let width: Int

  /// The examples, and the commands by task.
  func overview() -> String {
    let groups = Stoat.configuration.groupedSubcommands.map { group in
      let rows = group.subcommands.map {
        ($0.names.joined(separator: ", "), $0.configuration.abstract)
      }
      return list(group.name, rows, labelWidth: 12)
    }
    let topics = HelpTopic.allCases.map(\.rawValue).joined(separator: "|")
    let footer = """
      More: stoat help COMMAND|\(topics)
      Manual: share/doc/stoat/README.md of the installation (under /usr for a .deb)
      """
    return ([Stoat.configuration.abstract] + Stoat.paragraphs + groups + [footer]).joined(
      separator: "\n\n")
  }

  /// A command's first paragraph, examples, arguments and common options.
  func briefHelp(of path: CommandPath) throws -> String {
    let parameters = try path.parameters()
    let positional = parameters.filter(\.names.isEmpty)
    let usage = positional.map { parameter in
      let name = parameter.valueName.uppercased() + (parameter.isRepeating ? "..." : "")
      return parameter.isOptional ? " [\(name)]" : " " + name
    }
    let options = BriefOption.all(of: path.command).map { option in
      let value = parameters.first { $0.names.contains(option.name) }?.defaultValue
      return (option.label, option.summary + (value.map { " (default: \($0))" } ?? ""))
    }
    let paragraphs = path.command.paragraphs
    let parts = [
      "Usage: \(path.name)\(usage.joined()) [OPTIONS]", wrapped(paragraphs.first ?? ""),
      paragraphs.first { $0.hasPrefix("Example:") } ?? "",
      list("Arguments", positional.map { ($0.valueName.uppercased(), $0.summary) }),
      list("Common options", options), "All options and defaults: \(path.name) --help-all",
    ]
    return parts.filter { !$0.isEmpty }.joined(separator: "\n\n")
  }

  func text(of topic: HelpTopic) -> String {
    topic.tables.map { table in
      let rows = table.rows.map { row in
        let details = zip(table.columns, row).dropFirst(2).filter { !$1.isEmpty }.map {
          "\($0): \($1)"
        }
        return (row[0], ([row[1]] + details).joined(separator: ". ").filter { $0 != "`" })
      }
      return list(table.title, rows)
    }.joined(separator: "\n\n")
  }

  /// Indented lines are kept as they are.
  private func wrapped(_ paragraph: String) -> String {
    paragraph.split(separator: "\n").map(String.init)
      .flatMap { $0.hasPrefix(" ") ? [$0] : TextWrapping.lines($0, width: width, first: "") }
      .joined(separator: "\n")
  }

  private func list(_ title: String, _ rows: [(label: String, text: String)], labelWidth: Int = 0)
    -> String
  {
    guard let longest = rows.map(\.label.count).max() else { return "" }
    let lines = rows.flatMap { row in
      let gap = String(repeating: " ", count: max(longest, labelWidth) - row.label.count + 2)
      return TextWrapping.lines(row.text, width: width, first: "  " + row.label + gap)
    }
    return ([wrapped(title + ":")] + lines).joined(separator: "\n")
  }
}
