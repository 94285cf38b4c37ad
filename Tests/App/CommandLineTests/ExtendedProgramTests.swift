import Hosts
import TestNeeds
import TestSupport
import Testing

/// `prompt-stoat`, the program of Examples/PromptDelivery, as its user runs it.
@Suite(.needs(.processes, gate: .extended)) struct ExtendedProgramTests {
  private static let burst = "compare --workload burst --require prompt-delivery --no-control -q"

  /// Only the kill matters: it comes while most of the second burst is still queued.
  private static let deadLeader = """
    name: dead-leader
    summary: The leader is down for longer than a message may wait.
    tail: 2s
    steps:
      - {at: 1s, fault: reset-clients, target: n2}
      - {at: 3200ms, fault: kill, target: leader}
      - {after: 4s, fault: start, target: step 1}
    """

  private let scratch: ScratchDirectory

  init() throws {
    scratch = try ScratchDirectory()
  }

  /// Runs a command and requires its exit code.
  @discardableResult
  private func expectExit(_ code: Int32, _ line: String) async throws -> String {
    let result = try await LocalHost().run(
      Command(
        StoatProgram.path("prompt-stoat"), line.split(separator: " ").map { String($0) },
        environment: ["PATH": "/usr/bin:/bin", "HOME": scratch.path],
        workingDirectory: scratch.path),
      timeout: .seconds(300))
    try #require(result.ending == .exited(code), "\(line): \(result.output)\(result.errors)")
    return result.output
  }

  private func text(of name: String) throws -> String {
    try #require(LocalHost().readText(scratch.file(name)))
  }

  @Test(arguments: [
    ("workloads", "burst-interval"), ("guarantees", "prompt-delivery"),
    ("check", "prompt-delivery"),
  ])
  func helpListsTheAdditions(command: String, name: String) async throws {
    let extended = try await expectExit(0, "help \(command) --all")
    let stock = try await StoatProgram.run(["help", command, "--all"]).output
    #expect(extended.contains(name) && !stock.contains(name))
  }

  @Test func theEmbeddedBrokerKeepsUpWithoutFaults() async throws {
    try await expectExit(
      0,
      Self.burst + " --system embedded --scenario none --kinds quorum --load 4s --set hold=1ms"
        + " --expect verdict")
    #expect(try text(of: "runs/latest/plan.json").contains("\"prompt-delivery\""))
    try await expectExit(0, "check --checker prompt-delivery runs/latest")
    try await expectExit(0, "verify runs/latest")
  }

  @Test(arguments: [("violated", Int32(0)), ("held", Int32(1))])
  func slowConsumersViolateIt(expected: String, code: Int32) async throws {
    try await expectExit(
      code,
      Self.burst + " --system simulated --scenario none --kinds quorum --load 5s --set hold=200ms"
        + " --expect quorum:prompt-delivery=\(expected)")
    let report = try text(of: "runs/latest/report.md")
    #expect(report.contains("prompt-delivery"), "\(report)")
  }

  @Test func aViolationShrinksToAScenarioThatFails() async throws {
    try scratch.write("dead.yaml", Self.deadLeader)
    try await expectExit(1, Self.burst + " --system simulated --scenario dead.yaml --kinds classic")
    let output = try await expectExit(
      0, "shrink runs/latest --finding prompt-delivery --output bug.yaml --budget 5s --jobs 1")
    let scenario = try text(of: "bug.yaml")
    #expect(scenario.contains("burst") && scenario.contains("prompt-delivery"), "\(scenario)")
    #expect(scenario.ranges(of: "fault:").count < 3, "\(scenario)")
    let printed = output.split(separator: "\n").last { $0.hasPrefix("Reproduce:") }
    let command = try #require(printed)
    let arguments = command.split(separator: " ").dropFirst(2).joined(separator: " ")
    try await expectExit(1, arguments)
  }

  @Test func aNightReportsTheViolationAsAFinding() async throws {
    try scratch.write(
      "nightly.yaml",
      """
      seeds: 1
      options:
        system: simulated
        scenario: none
        kinds: quorum
        load: 5s
        no-control: true
        workload: burst
        set: {hold: 200ms}
        require: prompt-delivery

      """)
    try await expectExit(1, "nightly nightly.yaml --store nights --jobs 2 -q")
    let summary = try text(of: "nights/latest/summary.json").filter { !$0.isWhitespace }
    #expect(summary.contains("\"guarantee\":\"prompt-delivery\""), "\(summary)")
  }
}
