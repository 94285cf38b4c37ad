import ArgumentParser
import Environment
import Report

/// Lays out help for a terminal.
struct HelpLayout {
  /// A longer label gets a line of its own.
  private static let widestLabel = 26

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
      Version: stoat --version
      Manual: share/doc/stoat/README.md of the installation (under /usr for a .deb)
      """
    return ([Stoat.configuration.abstract] + Stoat.paragraphs + groups + [footer]).joined(
      separator: "\n\n")
  }

  /// A command's first paragraph, examples, arguments and common options.
  func briefHelp(of path: CommandPath) throws -> String {
    let parameters = try path.parameters()
    let options = BriefOption.all(of: path.command).map { option in
      let value = parameters.first { $0.names.contains(option.name) }?.defaultValue
      return (option.label, option.summary + Self.note(onDefault: value))
    }
    let paragraphs = path.command.paragraphs
    return page(
      of: path, parameters,
      text: paragraphs.prefix(1) + paragraphs.filter { $0.hasPrefix("Example:") },
      lists: [list("Common options", options), "All options and defaults: \(path.name) --help-all"])
  }

  /// A command's whole description, and every option under its task.
  func completeHelp(of path: CommandPath) throws -> String {
    let parameters = try path.parameters()
    let commands = path.command.configuration.subcommands.map {
      ($0._commandName, $0.configuration.abstract)
    }
    let tasks = OptionTask.groups(of: parameters.filter { !$0.names.isEmpty }).map {
      list($0.title, Self.rows(of: $0.options, brief: BriefOption.all(of: path.command)))
    }
    return page(
      of: path, parameters, text: [path.command.configuration.abstract] + path.command.paragraphs,
      lists: [list("Commands", commands)] + tasks)
  }

  private func page(
    of path: CommandPath, _ parameters: [CommandPath.Parameter], text: [String], lists: [String]
  ) -> String {
    let configuration = path.command.configuration
    let positional = parameters.filter(\.names.isEmpty)
    let words = positional.map { parameter in
      let name = parameter.valueName.uppercased() + (parameter.isRepeating ? "..." : "")
      return parameter.isOptional ? " [\(name)]" : " " + name
    }
    let command = configuration.subcommands.isEmpty ? "" : " COMMAND"
    let usage = configuration.usage ?? "\(path.name)\(command)\(words.joined()) [OPTIONS]"
    let arguments = positional.map {
      ($0.valueName.uppercased(), $0.summary + Self.note(onDefault: $0.defaultValue))
    }
    let parts =
      ["Usage: " + usage.replacing("\n", with: "\n       ")] + text.map(wrapped)
      + [list("Arguments", arguments)] + lists
    return parts.filter { !$0.isEmpty }.joined(separator: "\n\n")
  }

  /// A flag shares a row with its negation. Other spellings follow the description.
  private static func rows(of options: [CommandPath.Parameter], brief: [BriefOption])
    -> [(label: String, text: String)]
  {
    let names = Set(options.map { $0.names[0] })
    return options.compactMap { option in
      let long = option.names.filter { $0.count > 1 }
      guard let name = long.first, !name.hasPrefix("no-") || !names.contains("\(name.dropFirst(3))")
      else { return nil }
      let short = option.names.filter { $0.count == 1 }.map { "-\($0), " }.joined()
      let value = option.isFlag ? "" : " " + placeholder(of: option, named: name, in: brief)
      let negation = names.contains("no-" + name) ? ", --no-\(name)" : ""
      let aliases = long.dropFirst().map { " Also --\($0)." }.joined()
      return (
        "\(short)--\(name)\(negation)\(value)",
        option.summary + note(onDefault: option.defaultValue) + aliases
      )
    }
  }

  /// The parser repeats an option's name for its value, unless the option names it.
  private static func placeholder(
    of option: CommandPath.Parameter, named name: String, in brief: [BriefOption]
  ) -> String {
    brief.first { $0.name == name }?.label.cut(atFirst: " ")?.after
      ?? (option.valueName == name ? "VALUE" : option.valueName.uppercased())
  }

  private static func note(onDefault value: String?) -> String {
    value.map { " (default: \($0))" } ?? ""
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
    if rows.isEmpty { return "" }
    let longest = rows.map(\.label.count).filter { $0 <= Self.widestLabel }.max() ?? 0
    let indent = String(repeating: " ", count: max(longest, labelWidth) + 4)
    let lines = rows.flatMap { row in
      let label = "  \(row.label)  "
      guard label.count <= indent.count else {
        return ["  " + row.label] + TextWrapping.lines(row.text, width: width, first: indent)
      }
      return TextWrapping.lines(
        row.text, width: width, first: label + indent.dropFirst(label.count))
    }
    return ([wrapped(title + ":")] + lines).joined(separator: "\n")
  }
}
