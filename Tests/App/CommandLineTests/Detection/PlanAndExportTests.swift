import Hosts
import TestNeeds
import TestSupport
import Testing

/// A history is judged by what its plan requires and allows, wherever it is copied.
@Suite(.needs(.processes)) struct PlanAndExportTests {
  private static let simulate = "compare --system simulated --seed 1 --no-control -q --scenario"
  private static let fixtures = ProjectFiles.root + "/Tests/Fixtures/"
  private let scratch: ScratchDirectory

  init() throws { scratch = try ScratchDirectory() }

  private func simulate(_ lines: String..., options: String = "", exits code: Int32) async throws {
    let scenario = ["name: s", "summary: A test.", "net-tick: 2s"] + lines
    try scratch.write("s.yaml", scenario.joined(separator: "\n"))
    try await expectRun("\(Self.simulate) s.yaml \(options)", exits: code)
  }

  /// Returns the output.
  @discardableResult
  private func expectRun(
    _ line: String, exits code: Int32 = 0, at place: SourceLocation = #_sourceLocation
  ) async throws -> String {
    let words = line.split(separator: " ").map(String.init)
    let result = try await StoatProgram.run(words, in: scratch.path, timeout: .seconds(180))
    let text = result.output + result.errors
    #expect(result.ending == .exited(code), "\(line)\n\(text)", sourceLocation: place)
    return text
  }

  private func read(_ file: String) throws -> String {
    try #require(LocalHost().readText(scratch.file(file)), "\(file)")
  }

  @Test func thePlanBesideAHistoryAddsItsRequirements() async throws {
    // The load is too short to test the requirement.
    try await simulate(
      "load: 3s", "steps: []", options: "--kinds quorum --require bounded-unavailability", exits: 2)
    try await expectRun("check runs/latest/history.stoat", exits: 2)
    try await expectRun("export runs/latest copy.jsonl")
    try await expectRun("check copy.jsonl", exits: 2)
  }

  @Test func anExportOmitsAPlanThatChangesNoVerdict() async throws {
    try await simulate("load: 3s", "steps: []", options: "--kinds quorum", exits: 0)
    try await expectRun("export runs/latest copy.jsonl")
    #expect(try read("copy.jsonl").hasPrefix(#"{"stoat":"history","version":2,"#))
    try await expectRun("check copy.jsonl")
  }

  @Test(arguments: ["queue-churn", "routing"])
  func anEDNExportDoesNotVouchForTheQueuesThatItOmits(workload: String) async throws {
    try await simulate(
      "load: 8s", "steps: []", options: "--kinds quorum --workload \(workload)", exits: 0)
    for (file, code) in [("copy.jsonl", 0), ("copy.edn", 2)] as [(String, Int32)] {
      try await expectRun("export runs/latest \(file)")
      try await expectRun("check \(file)", exits: code)
    }
  }

  @Test func unaccountedMessagesAreNotShownAsDropped() async throws {
    try scratch.write(
      "s.yaml",
      """
      name: s
      summary: The planted bug loses messages that could have been dead letters.
      net-tick: 2s
      traffic: {rate: 20}
      tail: 1s
      steps: [{at: 3s, fault: isolate, target: n1}, {after: 6s, fault: heal}]
      """)
    let text = try await expectRun(
      "\(Self.simulate) s.yaml --kinds quorum --workload dead-letter --set at-least-once=0 "
        + "--plant-bug M1", exits: 2)
    #expect(
      text.contains(#/unaccounted +[1-9]/#) && text.contains(#/dropped by policy +(0|none)\n/#))
  }

  @Test(
    arguments: [
      ("--kinds quorum --queue-arg x-max-length=5", "[]", 0),
      ("--kinds quorum --queue-arg x-message-ttl=200", "[]", 0),
      ("--kinds classic --transient", "[{at: 3s, fault: restart, target: n1}]", 0),
      (
        "--kinds quorum --auto-ack",
        "[{at: 2s, fault: cut-clients, target: n1}, {after: 1s, fault: reset-clients, target: n1}, "
          + "{after: 1s, fault: heal}]", 2
      ),
    ] as [(String, String, Int32)])
  func noExportOfAllowedDropsIsInvalid(options: String, steps: String, code: Int32) async throws {
    try await simulate(
      "traffic: {rate: 60, consumers: 1}", "load: 6s", "steps: \(steps)", options: options,
      exits: code)
    try await expectRun("export runs/latest copy.jsonl")
    try await expectRun("export copy.jsonl again.jsonl")
    try await expectRun("check again.jsonl", exits: code)
    try await expectRun("export again.jsonl copy.edn")
    try await expectRun("check copy.edn", exits: 2)
    try await expectRun("export copy.edn imported.jsonl")
    try await expectRun("check imported.jsonl", exits: 2)
  }

  /// The planted bug loses messages long before they could expire.
  @Test func aLossStaysVisibleInExportsAndBesideAMetExpectation() async throws {
    try await simulate(
      "traffic: {rate: 30}", "tail: 1s", "queue-args: {x-message-ttl: 3600000}",
      "steps: [{at: 3s, fault: isolate, target: n1}, {after: 5s, fault: heal}]",
      options: "--kinds quorum --plant-bug M1 --expect quorum:confirmed>0", exits: 0)
    #expect(try read("runs/latest/junit.xml").contains(#"<failure type="violated""#))
    for (file, code) in [("copy.jsonl", 1), ("copy.edn", 2)] as [(String, Int32)] {
      try await expectRun("export runs/latest \(file)")
      try await expectRun("check \(file)", exits: code)
    }
    try scratch.write(
      "other.jsonl", read("copy.jsonl").replacing(#""s""#, with: #""t""#, maxReplacements: 1))
    try await expectRun("check other.jsonl", exits: 65)
  }

  /// The release's exports do not record the length limit, so its drops count as losses.
  @Test(
    arguments: [
      ("8cb222e7/exports.tar.gz", 1, 1), ("exports-3.tar.gz", 0, 2),
      ("42de577c/exports.tar.gz", 0, 2),
    ] as [(String, Int32, Int32)])
  func storedExportsOpen(archive: String, jsonl: Int32, edn: Int32) async throws {
    try await scratch.unpack(archive)
    try await expectRun("check export.jsonl", exits: jsonl)
    try await expectRun("check export.edn", exits: edn)
  }

  @Test func theNightAndTheAssessmentOf8cb222e7Verify() async throws {
    try await scratch.unpack("8cb222e7/nightly.tar.gz")
    try await expectRun("verify store/nights/first")
    try await scratch.unpack("8cb222e7/assessment.tar.gz")
    try await expectRun("verify 2026-12-29-104334-assessment-1")
  }

  @Test func aSkippedFaultLeavesOnlyAKnownBugUntested() async throws {
    let options = "--kinds quorum --rate 10"
    let text = try await expectRun("\(Self.simulate) cut-while-resuming \(options)", exits: 2)
    #expect(text.contains("skipped"))
    try await expectRun("check runs/latest", exits: 2)
    let library = try await expectRun("scenarios cut-while-resuming")
    try scratch.write("own.yaml", library.replacing("summary: ", with: "summary: Mine. "))
    try await expectRun("\(Self.simulate) own.yaml \(options)")
  }

  @Test func theNameOfAScenarioDoesNotChangeItsPlan() async throws {
    var plans: [String] = []
    for name in ["slow-publisher", "cut-while-resuming", "mine"] {
      try scratch.write(
        "s.yaml",
        """
        name: \(name)
        summary: A test.
        tail: 3s
        steps:
          - {when: leader change of quorum, within: 4m, fault: restart, target: n1, optional: true}
        """)
      plans.append(try await expectRun("plan --scenario s.yaml").replacing(name, with: "NAME"))
    }
    #expect(Set(plans).count == 1)
  }

  @Test func aStoredPlanWithAConsumerTimeoutClaimsExclusiveHold() async throws {
    let text = try await expectRun(
      "check \(Self.fixtures)8cb222e7/two-holders/history.jsonl", exits: 1)
    #expect(text.contains("exclusive-hold"))
  }
}
