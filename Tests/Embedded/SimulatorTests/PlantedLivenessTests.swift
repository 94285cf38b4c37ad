import Broker
import Execution
import Planning
import Harness
import Operations
import Simulator
import TestNeeds
import Testing
import Workloads

/// The planted bugs that `cluster-recovers`, `progress` and `single-active` have to find.
@Suite(.needs(.time)) struct PlantedLivenessTests {
  private static func node(_ number: UInt32) -> FaultTarget { .node(NodeID(number)) }

  /// The node is cut off for about two net ticks.
  private static func isolation(of number: UInt32, at second: Int) -> [(second: Int, fault: Fault)]
  {
    [
      (second: second, fault: .partition(.isolate(node(number)))),
      (second: second + 11, fault: .heal(nil)),
    ]
  }

  private func makeOptions(hold: Int64 = 10_000_000) -> PlanOptions {
    var options = PlanOptions()
    options.kinds = [.quorum]
    options.set(WorkloadSettings.Entry("publish-interval-ns", 100_000_000))
    options.set(WorkloadSettings.Entry("hold-ns", hold))
    return options
  }

  /// Expects that `guarantee` finds the bug in one of a few seeds, which is valid without the bug.
  private func expectFound(
    _ bug: String, by guarantee: Guarantee, _ base: PlanOptions,
    _ faults: [(second: Int, fault: Fault)], seconds: Int
  ) throws {
    #expect(Complaint.Finder(ofPlanted: bug) == .guarantee(guarantee))
    let planted = try #require(PlantedBugs.named.first { $0.name == bug }?.bug)
    var options = base
    options.requirementChanges = [
      RequirementChange(kind: nil, guarantee: guarantee, isRequired: true)
    ]
    for seed in 1...5 as ClosedRange<UInt64> {
      options.seed = seed
      let plan = options.faultedPlan(faults, seconds: seconds)
      var settings = SimulationSettings(plan)
      settings.planted = planted
      let buggy = try SeedTrial(plan, settings: settings)
      guard buggy.complaints.contains(where: { $0.finder == .guarantee(guarantee) }) else {
        continue
      }
      #expect(buggy.verdict == .invalid)
      let correct = try SeedTrial(plan, settings: SimulationSettings(plan))
      #expect(correct.complaints == [])
      #expect(correct.verdict == .valid)
      return
    }
    Issue.record("\(guarantee.rawValue) did not find \(bug)")
  }

  @Test func aClusterThatStaysPartitioned() throws {
    var options = makeOptions()
    options.cluster.partitionHandling = .autoheal
    try expectFound(
      "no-rejoin", by: .clusterRecovers, options, Self.isolation(of: 3, at: 3), seconds: 20)
  }

  /// A silent host swallows the publishes that are sent until its failure is detected.
  @Test func publishesThatAreNeverResent() throws {
    let faults: [(second: Int, fault: Fault)] = [
      (second: 3, fault: .killHost(Self.node(1))), (second: 12, fault: .start(Self.node(1))),
    ]
    try expectFound("M10", by: .progress, makeOptions(), faults, seconds: 70)
  }

  /// Two of the three consumers cannot keep up, so a backlog grows beside the third.
  @Test func aConsumerThatStaysSuspended() throws {
    try expectFound(
      "stays-suspended", by: .progress, makeOptions(hold: 100_000_000),
      Self.isolation(of: 3, at: 3), seconds: 70)
  }

  @Test func twoActiveConsumersAfterAFailover() throws {
    var options = makeOptions()
    options.use(SingleActiveConsumerWorkload.self)
    options.set(WorkloadSettings.Entry("dropped-per-mille", 0))
    let faults = Self.isolation(of: 1, at: 3) + Self.isolation(of: 2, at: 22)
    try expectFound("two-active", by: .singleActive, options, faults, seconds: 45)
  }
}
