import CanonicalJSON
import Hosts
import TestNeeds
import TestSupport
import Testing

/// Every command's help has a working example, states defaults and uses standard terms.
@Suite(.needs(.processes, gate: .extended)) struct HelpTests {
  private struct Page {
    var command: [String]
    var text: String
    var options: [String] = []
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
      let names = try argument.optional("names")?.array().map { try $0.string("name") } ?? []
      page.options += names.filter { $0.count > 1 && $0 != "version" }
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

  @Test func defaultHelpFitsOneScreenAndNamesOnlyOptionsThatExist() async throws {
    for page in try await allPages() where page.command.count > 1 && page.command[0] == "stoat" {
      let command = Array(page.command.dropFirst())
      let brief = try await StoatProgram.run(command + ["--help"]).output
      let complete = try await StoatProgram.run(command + ["--help-all"]).output
      #expect(brief.count { $0 == "\n" } <= 40, "\(command)")
      let options = [brief, complete].map { Set($0.matches(of: /--[a-z-]+/).map(\.output)) }
      #expect(options[0].subtracting(options[1]).isSubset(of: ["--help-all"]), "\(command)")
      let viaCommand = try await StoatProgram.run(["help"] + command).output
      #expect(viaCommand == brief)
    }
  }

  @Test(arguments: [[], ["help"], ["-h"]])
  func theOverviewHasThreeExamplesAndThenEveryCommandByTask(arguments: [String]) async throws {
    let lines = try await StoatProgram.run(arguments).output.split(separator: "\n")
    #expect(
      lines.filter { $0.hasSuffix(":") } == [
        "Example:", "Test replication:", "Set up:", "Read and hand over results:",
        "Find and reproduce bugs:", "Migrate to quorum queues:",
        "Work on Stoat and its embedded broker:",
      ])
    #expect(lines.prefix(6).count { $0.hasPrefix("  stoat ") } == 3)
    #expect(lines.allSatisfy { $0.count <= 80 })
    for page in try await allPages() where page.command.count == 2 && page.command[0] == "stoat" {
      #expect(lines.contains { $0.hasPrefix("  " + page.command[1]) })
    }
  }

  @Test func theGeneratedPageIsCurrent() async throws {
    let page = try await StoatProgram.run(["help", "--markdown"]).output
    let isCurrent = try page == ProjectFiles.text("docs/reference/tables.md")
    #expect(isCurrent, "run: stoat help --markdown > docs/reference/tables.md")
  }

  @Test(arguments: ["--queue-types"])
  func aliasesGiveTheSamePlan(option: String) async throws {
    let released = try await StoatProgram.run(["plan", "--kinds", "plain", "--load", "77s"])
    let guessed = try await StoatProgram.run(["plan", option, "classic", "--duration", "77s"])
    #expect(guessed.succeeded && guessed.output == released.output)
    for command in ["run", "assess", "explore", "simulate"] {
      let problem = try await usageError(in: ["stoat", command, option, "quorum"])
      #expect(problem == nil)
    }
  }

  @Test(arguments: [
    ("explore --duration 1h", "--budget?"), ("nightly a.yaml --duration=1h", "--budget?"),
    ("assess --duration 1h", "--budget"), ("check a --timeout 1s", "--time-limit?"),
    ("run --nemesis kill", "--scenario?"), ("run kill-leader", "--scenario"),
    ("install 4.2.5", "\"rabbitmq install\""), ("faults", "\"help faults\""),
    ("asess", "\"assess\""), ("rnu --help", "\"run\""),
  ])
  func aGuessGetsASuggestion(line: String, suggestion: String) async throws {
    let result = try await StoatProgram.run(line.split(separator: " ").map(String.init))
    #expect(result.ending == .exited(64))
    #expect(result.errors.contains(suggestion))
  }

  @Test func completeHelpListsEveryOptionUnderATask() async throws {
    for page in try await allPages() where page.command.count > 1 && page.command[0] == "stoat" {
      // stoat-node prints this help.
      if page.command[1] == "broker" { continue }
      let help = try await StoatProgram.run(page.command.dropFirst() + ["--help-all"]).output
      let shown = Set(help.matches(of: /--[a-z0-9-]+/).map { String($0.output.dropFirst(2)) })
      #expect(Set(page.options).subtracting(shown) == [], "\(page.command)")
      let lines = help.split(separator: "\n")
      #expect(lines.first?.hasPrefix("Usage: stoat") == true, "\(page.command)")
      #expect(Set(lines).isDisjoint(with: ["Plan:", "System:", "Output:"]), "\(page.command)")
    }
  }

  @Test func anOldSpellingIsOnlyMentioned() async throws {
    let help = try await StoatProgram.run(["compare", "--help-all"]).output
    for (name, old) in [("scenario", "schedule"), ("queue-types", "kinds"), ("load", "duration")] {
      #expect(help.contains("\n  --\(name) ") && help.ranges(of: "--" + old).count == 1)
    }
  }
}
