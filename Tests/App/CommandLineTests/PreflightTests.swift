import Glibc
import Hosts
import Scenarios
import TestNeeds
import TestSupport
import Testing

/// A dry run refuses what the real command refuses, with the same exit code and message.
///
/// The real command gets a runs directory that cannot be created. If its preflight passes, that is
/// its first error, and no node starts.
@Suite(.needs(.processes, gate: .extended)) struct PreflightTests {
  private static let systems = [
    "--system rabbitmq", "--rabbitmq 4.0.5 --khepri", "--rabbitmq 4.9.9", "--system embedded",
    "--system simulated", "--attach amqp://127.0.0.1:1",
  ]
  private static let queueTypes = [nil, "classic", "mirrored", "quorum", "stream"]
  /// `make soak` runs the whole table. Otherwise a system gets every third scenario, with the queue
  /// types in turn.
  private static let isFull = getenv("STOAT_MATRIX") != nil

  private let scratch: ScratchDirectory

  init() throws {
    scratch = try ScratchDirectory()
    try scratch.write("file", "")
  }

  private enum Outcome {
    case accepted, refused, notOnThisMachine, failingStep
  }

  private func compare(_ options: String) async throws -> (CommandResult.Ending, [String]) {
    let result = try await StoatProgram.run(
      ["compare"] + options.split(separator: " ").map(String.init), in: scratch.path,
      environment: ["XDG_CACHE_HOME": TestedRabbitMQ.cache])
    let messages = result.errors.split(separator: "\n").map {
      String($0.trimmingPrefix("stoat: ").trimmingPrefix("warning: "))
    }
    return (result.ending, messages)
  }

  private func expectAgreement(on options: String) async throws -> Outcome {
    async let dryRun = compare(options + " --dry-run")
    let (real, realMessages) = try await compare(options + " --runs-directory file/runs")
    let (dry, dryMessages) = try await dryRun
    let comment: Comment = "\(options): \(dry) \(dryMessages), but \(real) \(realMessages)"

    if realMessages.last?.hasPrefix("cannot create \(scratch.file("file/runs"))") == true {
      #expect(dryMessages == realMessages.dropLast() || dry == .exited(2), comment)
      if dry == .exited(0) { return .accepted }
      // The real run would go on, fail the step, and exit with 2 as well.
      #expect(dry == .exited(2) && dryMessages.last.map(realMessages.contains) == true, comment)
      return .failingStep
    }
    #expect(!realMessages.isEmpty && dryMessages == realMessages, comment)
    if real == .exited(69), dry == .exited(0) { return .notOnThisMachine }
    #expect(dry == real && real != .exited(0), comment)
    return .refused
  }

  @Test(arguments: systems)
  func libraryScenariosAndQueueTypes(system: String) async throws {
    var outcomes: Set<Outcome> = []
    let offset = try #require(Self.systems.firstIndex(of: system))
    for (index, scenario) in ScenarioLibrary.all.enumerated()
    where Self.isFull || (index + offset).isMultiple(of: 3) {
      let turn = Self.queueTypes[index % Self.queueTypes.count]
      for type in Self.isFull ? Self.queueTypes : [turn] {
        let types = type.map { " --queue-types \($0)" } ?? ""
        outcomes.insert(
          try await expectAgreement(on: "\(system) --scenario \(scenario.name)\(types)"))
      }
    }
    #expect(
      outcomes.isSuperset(of: [.refused, system.contains("4.9.9") ? .notOnThisMachine : .accepted]))
    #expect(outcomes.contains(.failingStep) == system.hasPrefix("--attach"))
  }

  @Test(arguments: [
    "--system embedded --khepri", "--system simulated --rabbitmq 4.0.5", "--plant-bug M1",
    "--system embedded --cuts nft", "--rabbitmq 4.0.5 --queue-types mirrored",
    "--rabbitmq 4.9.9 --queue-types mirrored", "--rabbitmq 3.8.9 --queue-types stream",
    "--upgrade-to 4.0.5 --scenario rolling-upgrade", "--client rabbitmq-c --workload routing",
    "--system embedded --policy queue-mode=lazy", "--rabbitmq 3.10.8 --khepri",
    "--attach amqp://127.0.0.1:1 --scenario rolling-upgrade",
  ])
  func optionsThatTheSystemCannotSupport(options: String) async throws {
    #expect(try await expectAgreement(on: options) == .refused)
  }

  @Test func anAssessmentGoesOnWithoutAScenarioThatCannotRun() async throws {
    let words = [
      "assess", "--system", "simulated", "--scenario", "rolling-upgrade", "--kinds", "quorum",
      "--rate", "5",
    ]
    for options in [["--dry-run"], []] {
      let result = try await StoatProgram.run(words + options, in: scratch.path)
      #expect(result.ending == .exited(2), "\(result.errors)")
      #expect(result.errors.contains("rolling-upgrade cannot run: step 0 is upgrade"))
      #expect(LocalHost().isDirectory(scratch.file("runs")) == options.isEmpty)
    }
  }

  @Test(arguments: ["rabbitmq: 4.9.9", "rabbitmq: 4.0.5, upgrade-to: 4.1.99"])
  func theDryRunOfANightOnlyWarnsAboutAMissingVersion(options: String) async throws {
    try scratch.write("n.yaml", "{options: {\(options)}, matrix: {scenario: all}}")
    for (flags, code) in [(["--dry-run"], 0), ([], 69)] as [([String], Int32)] {
      let result = try await StoatProgram.run(
        ["nightly", "n.yaml"] + flags, in: scratch.path,
        environment: ["XDG_CACHE_HOME": TestedRabbitMQ.cache])
      #expect(result.ending == .exited(code) && result.errors.contains("is not installed"))
    }
  }
}
