import ArgumentParser
import CanonicalJSON

/// The command that the first words of a command line name, such as `stoat bench client`.
struct CommandPath {
  /// An option or a positional argument, as the parser declares it.
  struct Parameter {
    /// Without dashes; empty for a positional argument.
    var names: [String]
    var valueName: String
    var isFlag: Bool
    /// The title of its option group.
    var group: String?
    var summary: String
    var defaultValue: String?
    var isOptional: Bool
    var isRepeating: Bool
  }

  private(set) var command: any ParsableCommand.Type = Stoat.self
  /// The words that name the command, as they were typed.
  private(set) var words: [String] = []

  init(_ arguments: some Sequence<String>) {
    for word in arguments {
      let subcommands = command.configuration.subcommands
      guard let next = subcommands.first(where: { $0.names.contains(word) }) else { break }
      command = next
      words.append(word)
    }
  }

  var name: String { (["stoat"] + words).joined(separator: " ") }

  func parameters() throws -> [Parameter] {
    let dump = try JSONReader(JSONValue(parsing: command._dumpHelp()), path: "help")
    return try dump.object("command").array("arguments").map { argument in
      try Parameter(
        names: argument.optional("names")?.array().map { try $0.string("name") } ?? [],
        valueName: argument.string("valueName"), isFlag: argument.string("kind") == "flag",
        group: argument.optional("sectionTitle")?.string(),
        summary: argument.optional("abstract")?.string() ?? "",
        defaultValue: argument.optional("defaultValue")?.string(),
        isOptional: argument.bool("isOptional"), isRepeating: argument.bool("isRepeating"))
    }
  }
}

extension ParsableCommand {
  static var names: [String] { [_commandName] + configuration.aliases }

  static var paragraphs: [String] {
    configuration.discussion.split(separator: "\n\n").map(String.init)
  }
}
