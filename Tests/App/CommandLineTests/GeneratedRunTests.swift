import Harness
import Hosts
import Judging
import Operations
import TestNeeds
import TestSupport
import Testing

/// Generated runs in the simulator, as a user sees them.
@Suite(.needs(.processes)) struct GeneratedRunTests {
  /// M1 loses messages if the leader is isolated.
  private static let scenario = """
    name: isolated
    summary: The leader is isolated.
    workload: {name: generated, set: {cancels: 1}}
    queues: 2
    tail: 3s
    steps: [{at: 2s, fault: isolate, target: leader}, {at: 9s, fault: heal}]
    """
  private static let compare =
    "compare --system simulated --queue-types quorum --scenario isolated.yaml --no-control"
  private static let words = "consumers cancel, settle what they hold"

  private let scratch: ScratchDirectory

  init() throws {
    scratch = try ScratchDirectory()
    try scratch.write("isolated.yaml", Self.scenario)
  }

  private func stoat(_ line: String) async throws -> CommandResult {
    try await StoatProgram.run(line.split(separator: " ").map(String.init), in: scratch.path)
  }

  private func text(of name: String) throws -> String {
    try #require(LocalHost().readText(scratch.file(name)))
  }

  private func unwrapped(_ text: String) -> String {
    text.split(whereSeparator: \.isWhitespace).joined(separator: " ")
  }

  @Test func everyReportNamesTheBehavioursOfAFailure() async throws {
    let run = try await stoat(Self.compare + " --plant-bug M1")
    try #require(run.ending == .exited(1), "\(run.output)\(run.errors)")
    for report in try [
      run.output, text(of: "runs/latest/report.md"), text(of: "runs/latest/report.html"),
    ] {
      #expect(unwrapped(report).contains(Self.words) && !report.contains("behaviour-cancels"))
    }
    for name in ["report.md", "report.html"] {
      let opening = try text(of: "runs/latest/" + name).split(separator: "Reproduce")[0]
      #expect(opening.contains("failed queue") && opening.contains(Self.words))
    }
    let queues = try ResultsFile.read(text(of: "runs/latest/results.json")).run.queues
    let dropped = queues.reduce(0) { $0 + $1.allowed(as: .droppedByPolicy) }
    let bar = try text(of: "runs/latest/report.html").firstMatch(of: /bar-caption">([^<]*)/)?.1
    #expect(
      bar?.contains(" \(dropped) dropped by policy") == true && bar?.contains("unaccounted") == true
    )
    #expect(try await stoat("verify runs/latest").succeeded)
  }

  @Test func whatAFailedQueueLeavesUndecidedDoesNotVoidOtherGroups() async throws {
    _ = try await stoat(Self.compare + " --queues 1 --plant-bug M1")
    let failed = try ResultsFile.read(text(of: "runs/latest/results.json"))
    _ = try await stoat(Self.compare + " --queues 1")
    let passed = try ResultsFile.read(text(of: "runs/latest/results.json"))
    for (var result, isConclusive) in [(failed, true), (passed, false)] {
      let place = try #require(
        result.run.queues[0].findings.firstIndex { $0.guarantee == .eventualDrain })
      result.run.queues[0].findings[place].judgement = .unknown("the queue is stuck")
      let found = RunFindings(result, for: .test(isExpectationExplicit: false))
      #expect((found.inconclusive == nil) == isConclusive)
    }
  }

  @Test func aValidRunListsNoFailedQueue() async throws {
    try #require(try await stoat(Self.compare).succeeded)
    #expect(try !text(of: "runs/latest/report.html").contains("failed queue"))
  }

  @Test func theRulesOfAHuntHold() async throws {
    let tests = Command("/usr/bin/python3", [ProjectFiles.root + "/Tests/Mutants/test_evidence.py"])
    let result = try await LocalHost().run(tests, timeout: .seconds(60))
    #expect(result.succeeded, "\(result.errors)")
  }

  @Test func previewsAndHelpNameTheBehaviours() async throws {
    #expect(try await stoat(Self.compare + " --dry-run").output.contains(Self.words))
    #expect(try await stoat("plan --scenario isolated.yaml").errors.contains(Self.words))
    let help = try await unwrapped(stoat("help workloads").output)
    #expect(help.ranges(of: Self.words).count == 1 && help.contains("one delivery limit"))
  }
}
