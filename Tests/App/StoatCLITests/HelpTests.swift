import CanonicalJSON
import Hosts
import TestSupport
import Testing

/// Every command's help has a working example, states defaults and uses standard terms.
@Suite struct HelpTests {
  private struct Page {
    var command: [String]
    var text: String
    var optionsWithoutDefault: [String] = []
  }

  /// Phrases that have a standard term in RabbitMQ's or Jepsen's documentation.
  private static let nonstandardPhrases = [
    "plain queue", "plain queues", "queue kind", "queue kinds", "usual", "usually", "without it",
    "vanished", "doubtful", "in doubt", "fate", "given back", "give messages back", "occasion",
    "stopped in order", "ended in order", "stands still", "drawn", "judge", "judged", "judges",
    "accuse", "the least of", "surely", "mistake", "mended", "council", "vouch",
    "publishers a node", "consumers a node", "is no run",
  ]

  private func pages(of command: JSONReader, under parent: [String]) throws -> [Page] {
    let path = parent + [try command.string("commandName")]
    // The argument parser adds this command.
    if path == ["stoat", "help"] { return [] }
    var page = Page(command: path, text: try command.string("abstract"))
    for argument in try command.optional("arguments")?.array() ?? [] {
      let help = try argument.optional("abstract")?.string() ?? ""
      let value = try argument.optional("defaultValue")?.string()
      page.text += "\n" + help
      if try argument.string("kind") == "option", value == nil,
        !help.lowercased().contains("default")
      {
        page.optionsWithoutDefault.append(try argument.string("valueName"))
      }
    }
    let discussion = try command.optional("discussion")?.string() ?? ""
    page.text += "\n" + discussion
    var found = [page]
    for subcommand in try command.optional("subcommands")?.array() ?? [] {
      found += try pages(of: subcommand, under: path)
    }
    return found
  }

  private func allPages() async throws -> [Page] {
    let dump = try await StoatProgram.run(["--experimental-dump-help"]).output
    let root = try JSONReader(JSONValue(parsing: dump), path: "help").object("command")
    var found = try pages(of: root, under: [])
    for command in [["stoat-node"], ["stoat-node", "relay"], ["stoat-node", "agent"]] {
      let help = try await runStoatNode(Array(command.dropFirst()) + ["--help"]).output
      found.append(Page(command: command, text: help))
    }
    let broker = try await StoatProgram.run(["broker", "--help"]).output
    found.append(Page(command: ["stoat", "broker"], text: broker))
    try #require(found.contains { $0.command == ["stoat", "bench", "client"] })
    return found
  }

  @Test func everyCommandHasAnExampleThatParses() async throws {
    for page in try await allPages() {
      let lines = page.text.split(separator: "\n", omittingEmptySubsequences: false)
      let section = lines.drop { $0 != "Example:" }.prefix { !$0.isEmpty }
      let examples = ShellCommands.find(inShell: section.joined(separator: "\n"))
      let hasExample = examples.contains { $0.starts(with: page.command) }
      #expect(hasExample, "\(page.command)")
      for words in examples {
        let problem = try await usageError(in: words)
        #expect(problem == nil, "\(words)")
      }
    }
  }

  @Test func everyOptionStatesItsDefault() async throws {
    for page in try await allPages() {
      #expect(page.optionsWithoutDefault == [], "\(page.command)")
    }
  }

  @Test func helpUsesStandardTerms() async throws {
    for page in try await allPages() {
      // A hyphen keeps the name of a flag or key in one piece.
      let words = page.text.lowercased().split { !$0.isLetter && $0 != "-" }
      let text = " \(words.joined(separator: " ")) "
      let found = Self.nonstandardPhrases.filter { text.contains(" \($0) ") }
      #expect(found == [], "\(page.command)")
    }
  }

  @Test func scenarioIsShownBeforeItsAlias() async throws {
    let help = try await StoatProgram.run(["compare", "--help"]).output
    #expect(help.contains("--scenario, --schedule <scenario>"))
  }
}
