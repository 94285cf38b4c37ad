import Coverage
import Environment
import Harness
import Judging
import Operations
import Report
import TestNeeds
import TestSupport
import Testing

@testable import Evidence
@testable import Execution
@testable import Planning
@testable import Program
@testable import RunFiles
@testable import Simulator

/// The `simulator` section, the trial and the run directory.
@Suite struct SimulatorEnvironmentTests {
  private static let steps = [
    FaultStep(id: FaultID(0), at: .seconds(5), fault: .killHost(.node(NodeID(3)))),
    FaultStep(id: FaultID(1), at: .seconds(6), fault: .start(.sameAs(FaultID(0)))),
  ]

  private static func plan(_ settings: [(SimulatorSetting, Int)]) -> TestPlan {
    var plan = SimulationSamples.plan(steps, load: .seconds(9))
    for index in plan.queues.indices {
      plan.queues[index].requirements = .usual(of: plan.queues[index].kind, isFaulted: true)
    }
    var options = SimulatorOptions.generated
    for (setting, value) in settings { options[setting] = value }
    plan.simulator = options
    return plan
  }

  @Test(arguments: 1...20 as ClosedRange<UInt64>)
  func drawnSettingsSurvivePlanJSON(seed: UInt64) throws {
    var generator = SeededGenerator(seed: seed)
    var plan = SimulationSamples.plan()
    plan.simulator = SimulatorOptions.drawn(nodes: 3, using: &generator)
    #expect(try TestPlan(parsing: plan.canonicalText) == plan)
  }

  @Test(.needs(.time)) func aRenamedPlanKeepsItsCluster() throws {
    var options = PlanOptions()
    options.kinds = [.quorum]
    options.load = .seconds(3)
    let drawn = options.simulatedPlan(seed: 4, drawsFaults: true)
    var renamed = drawn
    renamed.simulator = drawn.resolvedSimulator
    renamed.schedule.name = "renamed"
    #expect(try SimulatedRun(renamed).run().digest == SimulatedRun(drawn).run().digest)
  }

  @Test(
    .needs(.time),
    arguments: [
      (SimulatorSetting.delayedMessages, 100, SituationName.delayedPeerMessage),
      (SimulatorSetting.duplicatedMessages, 200, SituationName.duplicatePeerMessage),
      (SimulatorSetting.clockResets, 1, SituationName.clockReset),
    ])
  func aDisturbanceOccursAndIsSurvived(
    setting: SimulatorSetting, value: Int, situation: SituationName
  ) throws {
    let trial = try SimulatedTrial(Self.plan([(setting, value)]))
    #expect(trial.found.findings == [])
    #expect(trial.situations[situation] > 0)
  }

  @Test(arguments: [
    (QueueKind.mirrored, PartitionHandling.ignore, 1, false),
    (QueueKind.mirrored, PartitionHandling.ignore, 0, true),
    (QueueKind.mirrored, PartitionHandling.autoheal, 1, true),
    (QueueKind.quorum, PartitionHandling.ignore, 1, true),
  ])
  func strictRunsMuteLeadersOnlyWherePartitionsEnd(
    kind: QueueKind, handling: PartitionHandling, strict: Int, mutes: Bool
  ) {
    var plan = Self.plan([(.muteLeaders, 1), (.strict, strict)])
    plan.cluster.partitionHandling = handling
    for index in plan.queues.indices { plan.queues[index].kind = kind }
    #expect(SimulationSettings(plan).mutesElected == mutes)
  }

  @Test(.needs(.time)) func smallLimitsAndTheBackgroundClientAreSurvived() throws {
    let plan = Self.plan([
      (.backgroundInterval, 50), (.catalogueSnapshotEntries, 4), (.proposalLimit, 8),
      (.clockDrift, 50), (.stalledMessages, 4), (.diskRollback, 3),
    ])
    let trial = try SimulatedTrial(plan)
    #expect(trial.found.findings == [])
    let undisturbed = try SimulatedTrial(Self.plan([]))
    #expect(trial.situations != undisturbed.situations)
  }

  @Test(arguments: [-100, -1, 0, 7, 100] as [Int64])
  func aTickIsNeverEarlyOnTheNodesClock(drift: Int64) {
    let clock = NodeClock(origin: Instant(nanoseconds: 5_000), drift: drift)
    for count: Int64 in [0, 1, 999, 1_000_003, 600_000_000_001] {
      let reading = Instant(nanoseconds: count)
      #expect(clock.local(clock.time(of: reading)) >= reading)
    }
  }

  @Test func aDiskIsLostOnlyWhereEveryQueueSurvivesIt() {
    var plan = Self.plan([(.diskLoser, 3)])
    #expect(SimulationSettings(plan).diskLoser == NodeID(3))
    plan.queues[1].groupSize = 2
    #expect(SimulationSettings(plan).diskLoser == nil)
    #expect(SimulationSettings(Self.plan([(.diskLoser, 1)])).diskLoser == nil)
  }

  @Test func aStrictRunDoesNotClaimPrefetchUnderFaults() throws {
    let spec = RunSpec(plan: Self.plan([]), system: SystemSpec(.simulated)).adaptedToSimulator
    let queue = try #require(spec.plan.queues.first { $0.kind == .quorum })
    #expect(queue.claimed.contains(.noOrphans))
    #expect(!queue.claimed.contains(.prefetch))
  }

  @Test(.needs(.time)) func aStoredRunHasTheTrialsViolationAndVerifies() async throws {
    let scratch = try ScratchDirectory()
    var system = SystemSpec(.simulated)
    system.plantedBugs = ["M2"]
    let spec = RunSpec(plan: Self.plan([]), system: system)
    let signatures = try SimulatedTrial(spec).found.findings.map(\.signature)
    #expect(signatures.contains { Invariant(rawValue: $0.guarantee) != nil })

    let runner = RunPool(runsDirectory: scratch.path).workers[0]
    let outcome = try await runner.run(RunRequest(spec, reproduce: "stoat replay"))
    #expect(outcome.exitCode == 1)
    let directory = outcome.result.run.identity.directory
    let checked = try CheckedHistory(ofDirectory: directory).result
    let stored = RunFindings(checked, for: .test(isExpectationExplicit: false))
    #expect(stored.findings.map(\.signature) == signatures)
    #expect(try RunVerification(of: directory).isGood == true)
    #expect(try Paths.text(of: directory + "/timeline.txt").contains("VIOLATION"))

    let again = try await runner.run(RunRequest(spec, reproduce: "stoat replay"))
    #expect(again.result.run.identity.historyDigest == outcome.result.run.identity.historyDigest)
  }
}
