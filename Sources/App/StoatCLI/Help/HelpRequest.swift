import ArgumentParser
import Program

/// A command line that asks for help.
enum HelpRequest {
  /// One screen.
  case brief(CommandPath)
  /// Every option.
  case complete(CommandPath)
  case topic(HelpTopic)
  /// The page docs/reference/tables.md.
  case markdown

  /// Nil if the arguments do not ask for help; throws if they name no command or topic.
  init?(_ arguments: [String]) throws {
    let given = arguments.prefix { $0 != "--" }
    let isCommand = given.first == "help"
    guard
      arguments.isEmpty || isCommand
        || given.contains(where: ["-h", "--help", "--help-all"].contains)
    else { return nil }
    let words = given.dropFirst(isCommand ? 1 : 0).filter { !$0.hasPrefix("-") }
    let path = CommandPath(words)
    if isCommand, given.contains("--markdown") {
      self = .markdown
    } else if path.words.isEmpty, let word = words.first, word != "help" {
      let topic = HelpTopic(rawValue: word)
      if topic == nil, !isCommand {
        throw CommandFailure.usage(UsageHints.unknownCommand(word))
      }
      // Scripts may rely on `stoat help` exiting with 0, whatever follows it.
      if topic == nil { Terminal.complain(UsageHints.unknownCommand(word)) }
      self = topic.map { .topic($0) } ?? .brief(path)
    } else {
      self =
        given.contains("--help-all") || given.contains("--all") ? .complete(path) : .brief(path)
    }
  }

  func text(width: Int) throws -> String {
    let layout = HelpLayout(width: max(width, 60))
    switch self {
    case .brief(let path) where path.words.isEmpty, .complete(let path) where path.words.isEmpty:
      return layout.overview()
    case .brief(let path) where !BriefOption.all(of: path.command).isEmpty:
      return try layout.briefHelp(of: path)
    case .brief(let path), .complete(let path): return try layout.completeHelp(of: path)
    case .topic(let topic): return layout.text(of: topic)
    case .markdown: return HelpTopic.page
    }
  }
}
