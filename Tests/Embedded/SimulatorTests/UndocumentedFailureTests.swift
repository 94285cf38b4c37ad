import Broker
import Harness
import Judging
import Operations
import Planning
import Simulator
import TestNeeds
import Testing

@testable import Execution

/// Bugs whose failures look like documented ones, and faults after which nothing is promised.
@Suite(.needs(.time)) struct UndocumentedFailureTests {
  private typealias Faults = [(second: Int, fault: Fault)]

  private static func node(_ number: UInt32) -> FaultTarget { .node(NodeID(number)) }

  /// Consumers are slower than publishers, so each master has a backlog to lose.
  private func run(
    _ faults: Faults, seconds: Int, kind: QueueKind = .mirrored,
    handling: PartitionHandling = .ignore, bug: String? = nil
  ) throws -> JudgedSimulation {
    var options = PlanOptions()
    options.kinds = [kind]
    options.cluster.partitionHandling = handling
    options.set(WorkloadSettings.Entry("publish-interval-ns", 200_000_000))
    options.set(WorkloadSettings.Entry("hold-ns", 400_000_000))
    var system = SystemSpec(.simulated)
    system.plantedBugs = bug.map { [$0] } ?? []
    let spec = RunSpec(plan: options.faultedPlan(faults, seconds: seconds), system: system)
    return try JudgedSimulation(spec.adaptedToSimulator)
  }

  private func failures(of run: JudgedSimulation) -> Set<String> {
    Set(run.findings.findings.filter { !$0.isExpected }.map(\.signature.guarantee))
  }

  /// Both mirrors are killed and then the master, which has confirmed alone and returns last.
  private static let staleMirrors: Faults = [
    (3, .kill(node(2))), (3, .kill(node(3))), (6, .kill(node(1))), (7, .start(node(2))),
    (7, .start(node(3))), (13, .start(node(1))),
  ]
  private static let isolatedMaster: Faults = [
    (3, .partition(.isolate(node(1)))), (14, .heal(nil)),
  ]

  @Test(arguments: ["early-recovery", "no-pause"])
  func aLossThatOnlyABugCausesFailsEveryCommand(bug: String) throws {
    let pauses = bug == "no-pause"
    let faults = pauses ? Self.isolatedMaster : Self.staleMirrors
    let handling: PartitionHandling = pauses ? .pauseMinority : .ignore
    let honest = try run(faults, seconds: 18, handling: handling)
    #expect(honest.result.run.losses(of: .mirrored)?.total == 0)
    #expect(honest.findings.verdict == .valid)

    let planted = try run(faults, seconds: 18, handling: handling, bug: bug)
    #expect(try #require(planted.result.run.losses(of: .mirrored)).total > 0)
    let finder = try #require(Complaint.Finder(ofPlanted: bug))
    #expect(failures(of: planted) == [finder.name, SimulatorViolation.unexplainedLoss])
    #expect(RunFindings(planted.result, for: .assessment).verdict == .invalid)
    for terms in ["mirrored:lost>0", "mirrored:invalid", "run:invalid"] {
      var result = planted.result
      let expectation = try Expectation(parsing: terms)
      result.expectation = expectation
      #expect(!expectation.accounts(for: result), "\(terms)")
      let found = RunFindings(result, for: .test(isExpectationExplicit: true))
      #expect(found.verdict == .invalid, "\(terms)")
    }
  }

  /// The plans do not claim `progress`, but a queue answers for an outage that outlasts its fault.
  @Test(arguments: [QueueKind.mirrored, .quorum], [true, false])
  func aPublisherThatStaysBlockedFails(kind: QueueKind, isHealed: Bool) throws {
    let faults: Faults = [(3, .memoryAlarm(Self.node(1)))] + (isHealed ? [(5, .heal(nil))] : [])
    #expect(failures(of: try run(faults, seconds: 8, kind: kind)) == [])
    let planted = try run(faults, seconds: 8, kind: kind, bug: "stays-blocked")
    #expect(failures(of: planted) == [isHealed ? "progress" : SimulatorViolation.blockedPublisher])
  }

  /// The wipe ends the stall, so only the history before it shows the bug.
  @Test func aLaterWipeHidesNoBlockedPublisher() throws {
    let faults: Faults = [
      (3, .memoryAlarm(Self.node(1))), (5, .heal(nil)), (30, .wipe(Self.node(1))),
      (31, .start(Self.node(1))),
    ]
    #expect(failures(of: try run(faults, seconds: 34, kind: .quorum)) == [])
    let planted = try run(faults, seconds: 34, kind: .quorum, bug: "stays-blocked")
    #expect(failures(of: planted) == ["progress"])
  }

  /// The plans of releases excuse a node whose order a restarted home has dropped.
  @Test func aPlanOfAReleaseStillFindsABlockedPublisher() throws {
    var options = PlanOptions()
    options.kinds = [.plain, .quorum]
    let faults: Faults = [
      (1, .kill(Self.node(2))), (2, .start(Self.node(2))), (8, .memoryAlarm(Self.node(1))),
      (10, .heal(nil)),
    ]
    var plan = options.faultedPlan(faults, seconds: 13)
    plan.generatorVersion = 2
    var settings = SimulationSettings(plan)
    settings.planted = try PlantedBugs(names: ["stays-blocked"])
    let planted = try JudgedSimulation(plan, settings: settings)
    #expect(failures(of: planted).contains(SimulatorViolation.blockedPublisher))
  }

  /// In this seed a publish reaches a classic queue's node before it has replayed its metadata.
  @Test(arguments: [false, true]) func aRestartedHomeBlocksNoChannel(repeatsRelease: Bool) throws {
    var options = PlanOptions()
    options.kinds = [.plain, .quorum]
    var plan = options.simulatedPlan(seed: 23, drawsFaults: true)
    plan.simulator = plan.resolvedSimulator
    if !repeatsRelease { plan.schedule.name = "restart" }
    let run = try JudgedSimulation(plan, settings: SimulationSettings(plan))
    #expect(failures(of: run) == [])
    let hasTimeout = run.history.events.contains { timed in
      if case .completed(_, .info(.timeout)) = timed.event { true } else { false }
    }
    #expect(hasTimeout == repeatsRelease)
  }

  @Test func theSlowestRecoveryIncludesTheBlockedNodes() throws {
    let faults: Faults = [(3, .memoryAlarm(Self.node(1))), (5, .heal(nil))]
    let result = try run(faults, seconds: 8, kind: .quorum, bug: "stays-blocked").result.run
    #expect(result.queueTypes.map { $0.recovery(in: result) } == [.unfinished])
  }

  private static let hopeless: [Faults] = [
    [(3, .wipe(node(2))), (3, .wipe(node(3))), (5, .start(node(2))), (5, .start(node(3)))],
    [(3, .kill(node(2)))],
    [(3, .partition(.isolate(node(2))))],
  ]

  @Test(arguments: [QueueKind.mirrored, .quorum], hopeless.indices)
  func aClusterThatCannotRecoverIsInconclusive(kind: QueueKind, scenario: Int) throws {
    let honest = try run(Self.hopeless[scenario], seconds: 7, kind: kind)
    #expect(failures(of: honest) == [])
    #expect(honest.judged.verdict == .unknown)
  }
}
