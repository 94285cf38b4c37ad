import Broker
import Execution
import Planning
import Harness
import Judging
import Operations
import Scenarios
import Simulator
import TestNeeds
import TestSupport
import Testing

/// Whole simulated runs with mirrored queues.
@Suite struct MirroredSeedTests {
  /// Each bug is found by this seed at the latest.
  static let bounds: [(bug: String, lastSeed: UInt64)] = [
    ("M12", 80), ("M13", 3), ("M14", 3), ("M15", 9),
  ]

  private func trial(_ plan: TestPlan, planted: PlantedBugs = []) throws -> SeedTrial {
    var settings = SimulationSettings(plan)
    settings.planted = planted
    return try SeedTrial(plan, settings: settings)
  }

  private func drawnPlan(_ seed: UInt64, kinds: [QueueKind] = [.mirrored]) -> TestPlan {
    var options = PlanOptions()
    options.kinds = kinds
    return options.simulatedPlan(seed: seed, drawsFaults: true)
  }

  @Test(.needs(.time, gate: .extended), arguments: 0..<3 as Range<UInt64>) func honestSeedsPass(
    part: UInt64
  ) throws {
    for seed in (part * 12 + 1)...(part * 12 + Repetitions.choose(short: 4, full: 12)) {
      let result = try trial(drawnPlan(seed, kinds: [.mirrored, .quorum]))
      #expect(result.complaints == [], "seed \(seed)")
      #expect(result.confirmed > 0, "seed \(seed)")
    }
  }

  @Test(.needs(.time, gate: .extended), arguments: bounds) func aPlantedBugIsFound(
    bug: String, lastSeed: UInt64
  )
    throws
  {
    let finder = try #require(Complaint.Finder(ofPlanted: bug))
    let planted = try #require(PlantedBugs.named.first { $0.name == bug }?.bug)
    let found = try (1...lastSeed).first { seed in
      try trial(drawnPlan(seed), planted: planted).complaints.contains { $0.finder == finder }
    }
    let seed = try #require(found)
    #expect(try trial(drawnPlan(seed)).complaints == [])
  }

  @Test(
    .needs(.time, gate: .extended),
    arguments: [
      ("losing", LossCause.splitBrain), ("late-mirror", LossCause.unsynchronisedPromotion),
    ])
  func aScenarioLosesForItsCause(name: String, cause: LossCause) throws {
    var options = try PlanOptions(ScenarioFile.find(name))
    options.kinds = [.mirrored]
    let result = try trial(options.plan())
    #expect(result.complaints == [])
    #expect(result.attributedLosses.first?.cause == cause.description)
    let attributed = result.attributedLosses.reduce(0) { $0 + $1.messages }
    #expect(attributed == result.samples.first?.losses.lost)
  }

  @Test func seedsVaryWhatOptionsLeaveOpen() {
    let plans = (1...60 as ClosedRange<UInt64>).map { drawnPlan($0) }
    #expect(Set(plans.map(\.cluster.partitionHandling)).count == 3)
    #expect(Set(plans.map { $0.queues[0].mirroring.replicas }) == [0, 2])
    var options = PlanOptions()
    var choice = ReplicationChoice()
    choice.syncMode = .manual
    options.set(choice)
    for seed in 1...20 as ClosedRange<UInt64> {
      let plan = options.simulatedPlan(seed: seed, drawsFaults: true, keepsPartitionHandling: true)
      #expect(plan.cluster.partitionHandling == .ignore)
      #expect(plan.queues[0].mirroring.syncMode == .manual)
    }
  }

  @Test(.needs(.time, gate: .extended)) func aComparisonRunsAllPoliciesRepeatably() throws {
    var options = PlanOptions()
    options.comparePolicies()
    let plan = options.simulatedPlan(seed: 1, drawsFaults: true)
    let (first, second) = (try trial(plan), try trial(plan))
    #expect(first.complaints == [])
    #expect(first.digest == second.digest)
    #expect(
      first.samples.map(\.label) == [
        "classic", "mirrored all, automatic", "mirrored 2, automatic", "mirrored all, manual",
        "mirrored all, manual, when-synced", "quorum",
      ])
  }
}
