import Hosts
import Program
import TestNeeds
import TestSupport
import Testing

/// No command passes with a stuck client or an unaccounted message, and old passes are marked.
@Suite(.needs(.processes)) struct InconclusivePassTests {
  private static let fixtures = ProjectFiles.root + "/Tests/Fixtures/"
  private static let run = "--system simulated --kinds quorum --seed 1 --scenario s.yaml"
  private static let corrected = "rules that have since been corrected"
  private let scratch: ScratchDirectory

  init() throws { scratch = try ScratchDirectory() }

  @Test func theLoadWaitsForAStuckPublisher() async throws {
    try scratch.writeScenario(
      "traffic: {rate: 30}", "tail: 2s",
      "steps: [{at: 4s, fault: memory-alarm, target: n1}, {after: 2s, fault: heal}]")
    let stuck = "compare \(Self.run) --check-liveness --plant-bug stays-blocked"
    let text = try await scratch.expectRun(stuck, exits: 1)
    #expect(text.contains("Publishers on healthy nodes got no confirms in quorum queues;"))
    let honest = try await scratch.expectRun("compare \(Self.run)", exits: 0)
    #expect(honest.contains("lost none of 240 confirmed"), "a healthy run is not extended")
  }

  /// At 20 messages a second, the partition's backlog ends within the deadline.
  @Test(arguments: ["--rate 10", "--rate 20", "--rate 30 --auto-ack", "--rate 100 --prefetch 0"])
  func aStarvedConsumerNeedsNoBacklog(traffic: String) async throws {
    try scratch.writeScenario(
      "steps: [{at: 5s, fault: isolate, target: n3}, {after: 14s, fault: heal}]")
    let run = "compare \(Self.run) --no-control --check-liveness \(traffic)"
    let text = try await scratch.expectRun(run + " --plant-bug stays-suspended", exits: 1)
    #expect(text.contains("violated progress"))
    #expect(try await !scratch.expectRun(run, exits: 0).contains("violated progress"))
  }

  /// Progress is still owed under a short delay. Under the others the stall cannot be judged.
  @Test(arguments: [
    ("slow-links, target: n2, conditions: {delay: 20ms}", 1), ("memory-alarm, target: n1", 2),
    ("slow-disk, target: n2, sync-delay: 5ms", 2),
  ])
  func aLastFaultThatStaysInForceHidesNoStuckConsumer(fault: String, code: Int) async throws {
    try scratch.writeScenario(
      "traffic: {rate: 30}",
      "steps: [{at: 5s, fault: isolate, target: n3}, {after: 12s, fault: heal},",
      "  {after: 15s, fault: \(fault)}]")
    let run = "compare \(Self.run) --no-control --check-liveness"
    let text = try await scratch.expectRun(run + " --plant-bug stays-suspended", exits: .init(code))
    #expect(text.contains(code == 1 ? "was starved" : "client of quorum queues had not recovered"))
    try await scratch.expectRun(run, exits: 0)
  }

  @Test func aNodeThatIsGoneHidesNoStuckPublisherOfASmallerGroup() async throws {
    try scratch.writeScenario(
      "nodes: 5", "traffic: {rate: 20}", "steps: [{at: 2s, fault: kill-forever, target: n5},",
      "  {after: 8s, fault: memory-alarm, target: n1}, {after: 2s, fault: heal}]")
    let run = "compare \(Self.run) --no-control --check-liveness --group-size 3"
    try await scratch.expectRun(run + " --plant-bug stays-blocked", exits: 1)
    try await scratch.expectRun(run, exits: 0)
  }

  @Test func aDamagedDiskAndALaterFaultExcuseNothingLongAfterBoth() async throws {
    try scratch.writeScenario(
      "traffic: {rate: 2}", "tail: 70s",
      "steps: [{at: 5s, fault: disk-full, target: n3}, {after: 1s, fault: heal},",
      "  {at: 28s, fault: isolate, target: leader}, {after: 14s, fault: heal}]")
    let run = "compare \(Self.run) --no-control --check-liveness --workload single-active-consumer"
    let text = try await scratch.expectRun(run + " --plant-bug two-active", exits: 1)
    #expect(text.contains("violated single-active"))
    try await scratch.expectRun(run, exits: 0)
  }

  @Test func anUnreadMirroredQueueOfALostNodeIsUnknown() async throws {
    try scratch.writeScenario("tail: 30s", "steps: [{at: 15s, fault: kill-forever, target: n3}]")
    let options = "--kinds mirrored --rate 5 --workload routing --set route-interval=1s --seed 2"
    try await scratch.expectRun(
      "compare --system simulated --no-control --scenario s.yaml \(options)", exits: 2)
  }

  @Test func unaccountedMessagesAreInconclusiveInEveryCommand() async throws {
    try scratch.writeScenario(
      "queue-args: {x-message-ttl: 1000}", "traffic: {rate: 30, consumers: 0}", "tail: 4s",
      "steps: [{at: 4s, fault: isolate, target: n1}, {after: 7s, fault: heal}]")
    let options = "--kinds quorum --plant-bug M1 --scenario s.yaml"
    let text = try await scratch.expectRun("simulate --seeds 2 \(options)", exits: 2)
    #expect(text.contains("unaccounted in 2 seeds"))
    try await scratch.expectRun("assess --system simulated -q \(options)", exits: 2)
  }

  @Test func aSimulationWithoutAConclusiveSeedIsInconclusive() async throws {
    try scratch.writeScenario(
      "steps: [{when: leader change of quorum, within: 5s, fault: restart, target: n1}]")
    try await scratch.expectRun("simulate --kinds quorum --seeds 2 --scenario s.yaml", exits: 2)
  }

  @Test(arguments: ["set", "set-full"]) func aSetNeedsItsFinalRead(model: String) async throws {
    func write(finalRead: String) throws {
      let calls = [
        ("add", ":ok :value 1", "1"), ("read", ":ok :value #{1}", "nil"),
        ("add", ":ok :value 2", "2"), ("read", finalRead, "nil"),
      ]
      let lines = calls.map { function, result, argument in
        "{:process 0 :f :\(function) :type :invoke :value \(argument)}\n"
          + "{:process 0 :f :\(function) :type \(result)}\n"
      }
      try scratch.write("h.edn", lines.joined())
    }
    try write(finalRead: ":info :value nil")
    let text = try await scratch.expectRun("check --model \(model) h.edn", exits: 2)
    #expect(text.contains("1 acknowledged add was never read"))
    let late =
      "{:process 1 :f :add :type :invoke :value 3}\n{:process 1 :f :add :type :ok :value 3}"
    try scratch.write("late.edn", Paths.text(of: scratch.file("h.edn")) + late)
    try await scratch.expectRun("check --model \(model) late.edn", exits: 2)
    try write(finalRead: ":ok :value #{1 2}")
    try await scratch.expectRun("check --model \(model) h.edn", exits: 0)
  }

  @Test func oneResetConnectionVerifiesTheFault() async throws {
    let options = "--kinds quorum --producers 1 --consumers 1 --rate 20 --seed 1"
    try await scratch.expectRun(
      "compare --system simulated --scenario reset-clients \(options)", exits: 0)
  }

  @Test func anHonestRoutingRunWithAPartitionIsConclusive() async throws {
    let options = "--kinds quorum --workload routing --rate 10 --no-control --seed 1"
    try await scratch.expectRun(
      "compare --system simulated --scenario split-brain \(options)", exits: 0)
  }

  @Test func verifyEndsWithAChangedVerdict() async throws {
    let text = try await scratch.expectRun(
      "verify \(Self.fixtures)8cb222e7/letters.tar.gz", exits: 0)
    #expect(text.hasSuffix("verified, but today's rules change the verdict from valid to invalid"))
  }

  @Test func onlyAReportUnderEarlierRulesHasAWarning() async throws {
    let old = try await scratch.expectRun("report \(Self.fixtures)rules-3.tar.gz", exits: 0)
    #expect(old.contains(Self.corrected))
    let new = try await scratch.expectRun("report \(Self.fixtures)rules-4/run.tar.gz", exits: 0)
    #expect(new.contains(Self.corrected) && new.contains("undecided routed copies"))
    let current = try await scratch.expectRun("report \(Self.fixtures)rules-7.tar.gz", exits: 0)
    #expect(!current.contains(Self.corrected))
    let check = try await scratch.expectRun("verify \(Self.fixtures)rules-4/run.tar.gz", exits: 0)
    #expect(check.hasSuffix("verified"))
  }

  @Test(arguments: ["8cb222e7", "rules-4"])
  func aNightUnderEarlierRulesHasAWarning(fixture: String) async throws {
    try await scratch.unpack(fixture + "/nightly.tar.gz")
    let text = try await scratch.expectRun("nightly --store store --rebuild", exits: 0)
    let dashboard = try Paths.text(of: scratch.file("store/index.html"))
    #expect(text.contains(Self.corrected) && dashboard.contains(Self.corrected))
  }

  @Test func aNightUnderCurrentRulesHasNoWarning() async throws {
    let options = "system: simulated, kinds: quorum, scenario: kill-leader, rate: 10"
    try scratch.write("n.yaml", "seeds: [1]\noptions: {\(options)}")
    let text = try await scratch.expectRun("nightly n.yaml --store store", exits: 0)
    let dashboard = try Paths.text(of: scratch.file("store/index.html"))
    #expect(!text.contains(Self.corrected) && !dashboard.contains(Self.corrected))
  }
}
