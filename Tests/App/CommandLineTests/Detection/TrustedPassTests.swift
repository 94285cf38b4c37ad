import Harness
import Program
import Hosts
import TestNeeds
import TestSupport
import Testing

/// A pass needs a test, acceptance is narrow, and an honest broker does not fail.
@Suite(.needs(.processes)) struct TrustedPassTests {
  private static let simulate =
    "compare --system simulated --kinds quorum --seed 1 --scenario s.yaml"
  private static let partition = "{at: 3s, fault: isolate, target: n1}, {after: 5s, fault: heal}"
  private static let noFault =
    "steps: [{when: leader change of quorum, within: 5s, fault: restart, target: n1}]"
  private let scratch: ScratchDirectory

  init() throws { scratch = try ScratchDirectory() }

  @Test func aNightWhoseFaultNeverStartedIsInconclusiveAndCanBeRebuilt() async throws {
    try scratch.writeScenario(Self.noFault)
    let options = "system: simulated, kinds: quorum, scenario: s.yaml, expect: 'quorum:confirmed>9'"
    try scratch.write("n.yaml", "seeds: [1]\noptions: {\(options)}")
    #expect(
      try await scratch.expectRun("nightly n.yaml --night a", exits: 2).contains(
        "1 inconclusive run"))
    let records = "nightly/nights/a/records/"
    let names = LocalHost().directoryEntries(scratch.file(records))
    let record = records + (try #require(names.first { !$0.hasPrefix("canary") }))
    try scratch.write(record, "{")
    _ = try await StoatProgram.run(["nightly", "--rebuild"], in: scratch.path)
    #expect(try Paths.text(of: scratch.file(record)).contains("\"finished\""))
  }

  @Test func anAcceptedFindingOfASearchHidesNoOther() async throws {
    let options = "system: simulated, kinds: quorum, plant-bug: [M1, M20], runs: 1, seed: 10"
    let accepted = "accepted: [{queue-type: quorum, guarantee: at-least-once, reason: Known.}]"
    try scratch.write("n.yaml", "explore: {budget: 1m, options: {\(options)}}\n\(accepted)")
    let text = try await scratch.expectRun("nightly n.yaml -q", exits: 1)
    #expect(text.contains("quorum confirm-protocol") && text.contains("quorum at-least-once"))
  }

  @Test func anAcceptedStallDoesNotHideALoss() async throws {
    try scratch.writeScenario("traffic: {auto-ack: true}", "tail: 1s", "steps: [\(Self.partition)]")
    let options = "system: simulated, kinds: quorum, scenario: s.yaml, plant-bug: [M1, M11]"
    let accepted = "accepted: [{guarantee: eventual-drain, reason: Known.}]"
    try scratch.write("n.yaml", "seeds: [1]\noptions: {\(options)}\n\(accepted)")
    #expect(
      try await scratch.expectRun("nightly n.yaml -q", exits: 2).contains(
        "at-least-once is unknown"))
  }

  @Test func anAssessmentWithoutAFaultSaysSoFirst() async throws {
    let assess = "assess --system simulated --kinds quorum -q "
    let text = try await scratch.expectRun(
      assess + "--load 3s --scenario uncommitted-tail --budget 25s", exits: 2)
    #expect(text.contains("No fault was tested. The assessment is incomplete: 1 scenario did not"))
    #expect(text.contains("(uncommitted-tail)") && text.contains("m --resume"))
    #expect(try await scratch.expectRun(assess + "--budget 1s", exits: 2).contains("not RabbitMQ"))
  }

  @Test func twoConfirmsAreNoPass() async throws {
    try scratch.writeScenario(
      "simulator: {sparse: 1}", "traffic: {rate: 0.2, producers: 1}", "load: 8s", "steps: []")
    #expect(
      try await scratch.expectRun(Self.simulate, exits: 2).contains("The run is inconclusive"))
  }

  @Test(arguments: ["p99", "end-to-end-p99"]) func aLatencyLimitCountsUnsentPublishes(
    figure: String
  ) async throws {
    try scratch.writeScenario(
      "steps: [{at: 5s, fault: kill, target: all}, {after: 5s, fault: start, target: all}]")
    try await scratch.expectRun(Self.simulate + " --expect quorum:\(figure)<10m", exits: 1)
    try await scratch.expectRun(Self.simulate + " --expect quorum:p50<1s", exits: 0)
  }

  @Test(arguments: [("10s", 0), ("1s", 2)] as [(String, Int32)])
  func aDrainGoesOnWhileTheBacklogShrinks(deadline: String, code: Int32) async throws {
    try scratch.writeScenario(
      "simulator: {latency-ms: 20}", "traffic: {consumers: 1, prefetch: 1}",
      "deadlines: {drain: \(deadline)}", "load: 5s", "steps: []")
    try await scratch.expectRun(Self.simulate, exits: code)
  }

  @Test func aHistoryIsCheckedWithThePlanBesideIt() async throws {
    try scratch.writeScenario(
      "queue-args: {x-max-length: 5}", "traffic: {consumers: 1}", "load: 3s", "steps: []")
    try await scratch.expectRun(Self.simulate, exits: 0)
    #expect(
      try await scratch.expectRun("check runs/latest/history.stoat", exits: 0).contains(
        "(length-limit)"))
    try await scratch.expectRun("verify runs/latest", exits: 0)
  }

  @Test func storedExemptionsAndWitnessesStillVerify() async throws {
    let fixture = ProjectFiles.root + "/Tests/Fixtures/rules-2.tar.gz"
    try await scratch.expectRun("verify " + fixture, exits: 0)
    let text = try await scratch.expectRun("check " + fixture, exits: 0)
    #expect(text.contains("messages dropped from a full queue") && text.contains("with 320"))
  }

  @Test func storedLateConfirmsStillVerify() async throws {
    let fixture = ProjectFiles.root + "/Tests/Fixtures/rules-3.tar.gz"
    try await scratch.expectRun("verify " + fixture, exits: 0)
    #expect(
      try await scratch.expectRun("check " + fixture, exits: 0).contains("after the timeout 19"))
  }

  @Test func lateConfirmsOfRoutedMessagesAreRecorded() async throws {
    try scratch.writeScenario(
      "workload: {name: routing, set: {route-interval: 2s, bind-interval: 1h}}",
      "traffic: {rate: 3, producers: 1, consumers: 1}", "tail: 3s",
      "steps: [{at: 4s, fault: memory-alarm, target: n2}, {after: 25s, fault: heal}]")
    let expectation = " --expect quorum:late-confirms>15 --net-tick 30s"
    #expect(
      try await scratch.expectRun(Self.simulate + expectation, exits: 0).contains("quorum: valid"))
  }

  @Test func aNodeThatNeverReturnsDoesNotBlockTheWitness() async throws {
    try scratch.writeScenario(
      "queue-args: {x-message-ttl: 1000, x-overflow: reject-publish, x-dead-letter-exchange: dlx,",
      "  x-dead-letter-strategy: at-least-once}", "tail: 6s",
      "steps: [{at: 3s, fault: kill-forever, target: n3}]")
    let text = try await scratch.expectRun(
      Self.simulate + " --expect quorum:unaccounted=0", exits: 0)
    #expect(text.contains("messages expired") && text.contains("quorum: valid"))
  }

  @Test func eachQueueOfAFanOutHasItsOwnWitness() async throws {
    try scratch.writeScenario(
      "workload: {name: fan-out, set: {hold: 500ms}}", "queue-args: {x-max-length: 5}", "load: 5s",
      "steps: []")
    #expect(
      try await scratch.expectRun(Self.simulate, exits: 0).contains(
        "messages dropped from a full queue"))
  }

  @Test func manyConsumersDoNotAddUpToADeliveryLimit() async throws {
    try scratch.writeScenario(
      "queue-args: {x-delivery-limit: 20}", "traffic: {consumers: 12, prefetch: 100}", "tail: 1s",
      "steps: [\(Self.partition)]")
    try await scratch.expectRun(Self.simulate + " --plant-bug M1", exits: 1)
  }

  @Test func aLaterWipeDoesNotExcuseALoss() async throws {
    try scratch.write("s.yaml", #require(MatrixRow(.destroyedReplicas)).yaml)
    try await scratch.expectRun(Self.simulate + " --plant-bug M1", exits: 1)
    try await scratch.expectRun("check --explain runs/latest", exits: 1)
  }

  @Test func theTailCountsFromTheLastStep() async throws {
    let last = "{when: step 0 proved, within: 5m, fault: restart, target: n2}"
    try scratch.writeScenario(
      "traffic: {rate: 30}", "tail: 6s", "steps: [{at: 2s, fault: restart, target: n3}, \(last)]")
    try await scratch.expectRun(Self.simulate + " --rate 5", exits: 0)
    let text = try await scratch.expectRun(
      Self.simulate + " --expect quorum:confirmed<600", exits: 0)
    #expect(text.contains("Verdict: valid") && text.contains("with 320 CONNECTION_FORCED"))
  }

  @Test(
    arguments: [
      (["add 1", "add 2"], 2), (["read []", "add 1"], 2), (["add 1", "read [1]"], 0),
      (["write [1 5]", "read [2 nil]"], 2), (["acquire [1 nil]", "acquire [2 nil]"], 2),
      (["acquire nil", "release nil"], 0), (["write 1", "cas [1 2]"], 0),
    ] as [([String], Int32)])
  func aModelNeedsAChangeThatIsObserved(calls: [String], code: Int32) async throws {
    let lines = calls.flatMap { call in
      let fields = call.replacing(" ", with: " :value ", maxReplacements: 1)
      return ["invoke", "ok"].map { "{:process 0 :type :\($0) :f :\(fields)}\n" }
    }
    try scratch.write("h.edn", lines.joined())
    try await scratch.expectRun("check h.edn", exits: code)
  }

  @Test(
    arguments: [("^(.*)*(.*)*[!#]$", 65), ("^(?!amq).*(orders|jobs).*$", 0)] as [(String, Int32)])
  func policyPatternsShareABudget(pattern: String, code: Int32) async throws {
    let policies = (0..<300).map {
      #"{"name": "p\#($0)", "pattern": "\#(pattern)", "definition": {}}"#
    }
    try scratch.write("d.json", #"{"policies": [\#(policies.joined(separator: ","))]}"#)
    #expect(
      try await scratch.expectRun("plan --definitions d.json", exits: code).contains("policy p0"))
  }

  @Test func settingsThatWouldLookLikeLossAreLeftOutOrRefused() async throws {
    let plan = try await scratch.expectRun(
      "plan --kinds quorum --policy delayed-retry-min=300000", exits: 0)
    #expect(plan.contains("delayed-retry-min") && !plan.contains("\"delayed-retry-min\": 300000"))
    let refusal = try await scratch.expectRun(
      "compare --rabbitmq 3.10.8 --kinds quorum --queue-arg delivery-limit=-1", exits: 64)
    #expect(refusal.contains("only in versions from 4.0"))
  }
}
