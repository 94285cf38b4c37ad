import Hosts
import Scenarios
import TestNeeds
import TestSupport
import Testing

/// How commands select the suite, and what they say about the parts that could not run.
@Suite(.needs(.processes)) struct ReplicationSuiteTests {
  private let scratch: ScratchDirectory

  init() throws { scratch = try ScratchDirectory() }

  /// The output in one line.
  private func stoat(_ line: String, exits code: Int32) async throws -> String {
    let words = line.split(separator: " ").map(String.init)
    let result = try await StoatProgram.run(words, in: scratch.path, timeout: .seconds(300))
    let text = result.output + result.errors
    #expect(result.ending == .exited(code), "\(line): \(text)")
    return text.split(whereSeparator: \.isWhitespace).joined(separator: " ")
  }

  @Test(arguments: ["compare", "assess"]) func oneNameSelectsEveryScenario(command: String)
    async throws
  {
    let text = try await stoat(
      command + " --scenario Replication --system embedded --dry-run", exits: 0)
    #expect(ScenarioLibrary.suite.allSatisfy(text.contains), "\(text)")
  }

  @Test func theMutantsMeetEveryScenario() throws {
    let script = try #require(LocalHost().readText(ProjectFiles.root + "/Tests/Mutants/hunt.py"))
    #expect(ScenarioLibrary.suite.filter { !script.contains("\"\($0)\"") } == [])
  }

  @Test func aNightSaysWhatItExercisedAndWhatItLeftOut() async throws {
    try scratch.write(
      "n.yaml",
      "{seeds: [1], options: {system: simulated, queue-types: mirrored}, "
        + "matrix: {scenario: [replication]}}"
    )
    let text = try await stoat("nightly n.yaml --store nights", exits: 0)
    #expect(
      text.contains("Exercised 2 of 19") && text.contains("Left out deposed-leader, split-vote"),
      "\(text)")
    for file in ["latest/summary.md", "index.html"] {
      let page = LocalHost().readText(scratch.file("nights/" + file))
      #expect(page?.contains("A promoted mirror has every confirmed message") == true, "\(file)")
    }
  }

  @Test func anEditedCopyOfAScenarioHasTheSamePlan() async throws {
    let yaml = try #require(ScenarioLibrary.named("split-vote")?.yaml)
    try scratch.write("copy.yaml", yaml + "\n# Ours.\n")
    let copy = try await stoat("plan --seed 1 --scenario copy.yaml", exits: 0)
    #expect(try await stoat("plan --seed 1 --scenario split-vote", exits: 0) == copy)
  }

  @Test func withoutTracesNoRuleOfRaftCountsAsExercised() async throws {
    let text = try await stoat("compare --system simulated --scenario deposed-leader", exits: 0)
    #expect(text.contains("Exercised 0 of 4") && text.contains("there are no traces"), "\(text)")
  }

  @Test(arguments: [
    ("plan --scenario replication", "deposed-leader"),
    ("compare --dry-run --scenario replication --queue-types classic", "needs quorum queues"),
    ("compare --dry-run --system embedded --scenario snapshot-unacked", "checkpoint"),
  ])
  func whatCannotRunIsRefused(line: String, fact: String) async throws {
    #expect(try await stoat(line, exits: 64).contains(fact))
  }

  /// In one of its queues, followers voted without comparing the terms of the logs. Its summary
  /// lists fewer rules than there are today.
  @Test func aStoredNightKeepsItsRulesAndItsFailure() async throws {
    let bundle = ProjectFiles.root + "/Tests/Fixtures/replication-1.tar.gz"
    _ = try await stoat("verify " + bundle, exits: 0)
    let text = try await stoat("report " + bundle, exits: 0)
    #expect(
      ["lacked committed entries", "Exercised", "Left out split-vote"].allSatisfy(text.contains),
      "\(text)")
  }
}
