import Broker
import BrokerAdapter
import Coverage
import Execution
import Planning
import Harness
import Operations
import Simulator
import TestNeeds
import Testing
import Workloads

@Suite struct ReachCounterTests {
  /// A quorum queue whose first leader is killed under load.
  private func failover(seed: UInt64) -> TestPlan {
    var options = PlanOptions()
    options.seed = seed
    options.kinds = [.quorum]
    options.set(WorkloadSettings.Entry("publish-interval-ns", 20_000_000))
    let first = FaultTarget.node(NodeID(1))
    let faults: [(second: Int, fault: Fault)] = [
      (second: 2, fault: .kill(first)), (second: 5, fault: .start(first)),
    ]
    return options.faultedPlan(faults, seconds: 8)
  }

  @Test func everyTransitionIsInTheCatalogue() {
    let listed = SituationCatalogue.entries(on: .simulated).map(\.situation)
    for transition in Transition.allCases {
      #expect(listed.contains(SituationName(transition)), "\(transition)")
    }
  }

  @Test(.needs(.time)) func countersOutliveTheProcessesThatCountedThem() throws {
    let situations = try SimulatedRun(failover(seed: 1)).run().situations
    #expect(situations[.electionWon] >= 2)
    #expect(situations[SituationName("fault:kill@leader")] == 1)
    #expect(situations[.rolledBackDisk] == 0)
  }

  @Test func aLeaderThatTruncatesItsLogIsFound() throws {
    let bug = try #require(PlantedBugs.named.first { $0.name == "leader-truncates" }?.bug)
    let finder = Complaint.Finder(ofPlanted: "leader-truncates")
    let plan = failover(seed: 1)
    var settings = SimulationSettings(plan)
    settings.planted = bug
    settings.checksSteps = true
    #expect(try SeedTrial(plan, settings: settings).complaints.contains { $0.finder == finder })
  }
}
