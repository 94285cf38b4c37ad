import Hosts
import TestNeeds
import TestSupport
import Testing

/// `stoat shrink` as a user runs it, on a planted bug in the simulator.
@Suite(.needs(.processes, gate: .extended)) struct ShrinkTests {
  private let scratch: ScratchDirectory

  init() throws {
    scratch = try ScratchDirectory()
    _ = try scratch.write("padded.yaml", Self.padded)
  }

  /// M1 loses messages only if the leader is isolated.
  private static let padded = """
    name: padded
    summary: The leader is isolated between irrelevant faults.
    queues: 1
    workload: {name: queue, set: {publish-interval: 100ms}}
    tail: 3s
    steps:
      - {at: 1s, fault: reset-clients, target: n2}
      - {at: 2s, fault: isolate, target: leader}
      - {at: 9s, fault: heal}
      - {at: 11s, fault: reset-clients, target: n3}
      - {at: 12s, fault: pause, target: n2}
      - {at: 13s, fault: resume, target: n2}
    """

  private func stoat(_ line: some StringProtocol) async throws -> CommandResult {
    try await StoatProgram.run(line.split(separator: " ").map { String($0) }, in: scratch.path)
  }

  private func text(of name: String) throws -> String {
    try #require(LocalHost().readText(scratch.file(name)))
  }

  private static let compare = "compare --system simulated --kinds quorum --scenario padded.yaml"

  @Test func aPlantedBugShrinksToAScenarioThatFails() async throws {
    let failing = try await stoat(Self.compare + " --seed 1 --no-control --plant-bug M1")
    try #require(failing.ending == .exited(1), "\(failing.output)\(failing.errors)")

    _ = try scratch.write("bug.md", "mine")
    let refusals = ["", " --force --finding nonsense", " --jobs 0"]
    for options in refusals {
      let refused = try await stoat("shrink runs/latest --output bug.yaml" + options)
      #expect(refused.ending == .exited(64), "\(options): \(refused.errors)")
    }
    #expect(try text(of: "bug.md") == "mine")

    let shrunk = try await stoat(
      "shrink runs/latest --output bug.yaml --force --budget 2m --jobs 1")
    try #require(shrunk.ending == .exited(0), "\(shrunk.output)\(shrunk.errors)")
    let scenario = try text(of: "bug.yaml")
    #expect(scenario.contains("isolate"))
    #expect(scenario.ranges(of: "fault:").count <= 4, "\(scenario)")
    let printed = try #require(shrunk.output.split(separator: "Reproduce:  stoat ").last)
    let command = try #require(printed.split(separator: "\n").first)
    let report = try text(of: "bug.md")
    #expect(report.contains(command) && report.contains("3 of 3"), "\(report)")
    let again = try await stoat(command)
    #expect(again.ending == .exited(1), "\(again.output)\(again.errors)")
  }

  @Test func aGeneratedRunShrinksToTheBehavioursThatItsFailureNeeds() async throws {
    let options =
      " --no-control --plant-bug letter-forgotten --workload generated --queues 2"
      + " --set at-least-once-dead-letters=1 --set discards=200 --set multiple-acks=500"
    let failing = try await stoat(Self.compare + options)
    try #require(failing.ending == .exited(1), "\(failing.output)\(failing.errors)")
    let shrunk = try await stoat("shrink runs/latest --output bug.yaml --budget 2m --jobs 1")
    try #require(shrunk.ending == .exited(0), "\(shrunk.output)\(shrunk.errors)")
    let lines = shrunk.output.split(separator: "\n").filter { $0.hasPrefix("Behaviours") }
    #expect(lines.count == 1 && lines.joined().split(separator: ";").count <= 3, "\(lines)")
    for report in try [lines.joined(), text(of: "bug.md")] {
      #expect(report.contains("dead-letters at least once"))
    }
  }

  @Test func aRunWithoutAFindingIsRefused() async throws {
    _ = try await stoat(Self.compare + " --seed 1 --no-control")
    let refused = try await stoat("shrink runs/latest --output bug.yaml")
    #expect(refused.ending == .exited(64))
    #expect(refused.errors.contains("no finding"), "\(refused.errors)")
  }
}
