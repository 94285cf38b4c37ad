@testable import Execution
@testable import Planning
import Environment
import Harness
import Hosts
import NIOCore
import NIOPosix
import Operations
import Running
import Store
import Locks
import SystemControl
import Systems
import TestClusters
import TestNeeds
import TestSupport
import Testing
import Workloads

/// Every fault that three nodes can have, on a real cluster under load: done ones are proved,
/// pretended ones are noticed.
@Suite(.needs(.rabbitMQ), .serialized) struct FaultCatalogueTests {
  private static let n2 = FaultTarget.node(NodeID(2))
  private static let n3 = FaultTarget.node(NodeID(3))
  private static let everywhere = Mirroring(
    replicas: 0, syncMode: .manual, promoteOnFailure: .always)
  private static let slow = LinkConditions(delay: .milliseconds(50), jitter: .milliseconds(20))
  private static let narrow = LinkConditions(
    bandwidth: 50_000, stallEvery: .seconds(1), stallFor: .milliseconds(200))

  /// Faults, each with its delay in seconds after the previous one.
  typealias Faults = [(after: Int, fault: Fault)]

  /// One run each, on the same cluster. Each ends with a boot: a run waits for its last fault and
  /// for a healthy cluster, so no schedule has to guess how long a boot takes.
  private static let runs: [Faults] =
    [firstRun, [(2, .killHost(n3)), (8, .start(n3))], [(2, .restart(n3))]]
    + Repetitions.choose(short: [], full: kills)

  /// In the gates, `CompareClusterTests` has the real kill.
  private static let kills: [Faults] = [
    [(2, .kill(n3)), (3, .start(n3))], [(2, .kill(.all)), (3, .start(.all))],
  ]

  /// Partitions are shorter than the net-tick, so that the cluster stays connected.
  private static let firstRun: Faults = [
    (3, .resetClients(n2)),
    (2, .slowLinks(n3, slow)), (1, .partition(.isolate(n3))), (2, .heal(FaultID(2))),
    (2, .heal(FaultID(1))),
    (2, .slowLinks(n2, narrow)), (4, .heal(nil)),
    (2, .cutClients(n2)), (3, .heal(nil)),
    (2, .partition(.oneWay(n3, onlyStream: true))), (2, .heal(nil)),
    (3, .partition(.oneWay(n3, onlyStream: false))), (2, .heal(nil)),
    (3, .partition(.bridge(.node(NodeID(1))))), (2, .heal(nil)),
    (2, .pause(n3)), (2, .resume(n3)),
    (3, .setMirroring(everywhere)), (3, .synchronise),
    (6, .transferLeader(.mirrored, n2)), (2, .transferLeader(.quorum, n2)),
    (4, .stop(n3)), (8, .start(.sameAs(FaultID(21)))),
  ]

  static func plan(_ name: String, _ steps: [FaultStep], load: Duration) -> TestPlan {
    let mirroring = Mirroring(replicas: 2, syncMode: .manual, promoteOnFailure: .always)
    let cluster = TestCluster.plan(nodes: 3)
    // Only the faults are checked, so the backlog may stay in the queues.
    var deadlines = PlanOptions().deadlines
    deadlines.drain = .seconds(1)
    // Light traffic saves CPU time, but a new mirror is unsynchronised only behind a backlog.
    var settings = WorkloadSettings(defaultsOf: QueueWorkload.parameters)
    if !steps.contains(where: { $0.fault.kind == .synchronise }) {
      settings["publish-interval-ns"] = 100_000_000
    }
    return TestPlan(
      name: name, seed: 5, cluster: cluster, leader: NodeID(1),
      queues: QueueKind.defaults.enumerated().map { index, kind in
        QueuePlan(
          id: QueueID(UInt32(index)), name: "\(name).\(kind.rawValue)", kind: kind,
          mirroring: mirroring, groupSize: 0, required: [])
      },
      workload: WorkloadPlan(name: "queue", settings: settings),
      schedule: FaultSchedule(name: name, steps: steps), load: load,
      deadlines: deadlines, criteria: PlanOptions().criteria)
  }

  static func steps(of faults: Faults) -> [FaultStep] {
    var at = Duration.zero
    return faults.enumerated().map { index, next in
      at += .seconds(next.after)
      return FaultStep(id: FaultID(UInt32(index)), at: at, fault: next.fault)
    }
  }

  /// The last thing that was seen of each fault of a run on `system`.
  static func run(
    _ plan: TestPlan, on system: any SystemControl.System, in scratch: ScratchDirectory
  ) async throws -> [FaultEvent] {
    let directory = RunDirectory(existing: scratch.path)
    let last = Lock<[FaultID: FaultEvent]>([:])
    let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
    do {
      let stage = RunStage(
        plan: plan, directory: directory, machine: LocalHost(),
        surroundings: Surroundings(of: LocalHost(), directory: scratch.path))
      _ = try await stage.execute(on: system, loop: group.next()) { signal in
        guard case .event(let timed) = signal, case .fault(let fault) = timed.event else { return }
        last.withLock { $0[fault.fault] = fault }
      }
    } catch {
      try await group.shutdownGracefully()
      throw error
    }
    try await group.shutdownGracefully()
    return last.withLock { last in plan.schedule.steps.compactMap { last[$0.id] } }
  }

  @Test func doneFaultsAreProvedAndPretendedOnesNoticed() async throws {
    try await TestCluster.run(nodes: 3) { cluster in
      try await Self.expectPretendedOnesNoticed(cluster.system)
      for (index, faults) in Self.runs.enumerated() {
        try await Self.expectDoneOnesProved(faults, name: "done-\(index + 1)", on: cluster.system)
      }
    }
  }

  /// All at once: nothing happens anyway.
  private static func expectPretendedOnesNoticed(_ system: RabbitMQSystem) async throws {
    let faults: Faults = (runs + Repetitions.choose(short: kills, full: [])).flatMap { $0 }
    let steps = Self.steps(of: faults).map {
      FaultStep(id: $0.id, at: .seconds(2), fault: $0.fault)
    }
    var plan = Self.plan("pretended", steps, load: .seconds(5))
    // The injector looks for evidence for 2 to 12 net-ticks of the plan; the nodes keep theirs.
    plan.cluster.netTick = .seconds(1)
    let events = try await run(plan, on: DoNothingSystem(real: system), in: ScratchDirectory())
    #expect(events.count == steps.count)
    for event in events {
      // A heal that has nothing to heal says so, and a cut of a link that is cut otherwise; all
      // others found no effect.
      let mayFail = event.name == "heal" || event.detail.contains("in another way")
      let isNoticed = event.stage == .unproved || mayFail && event.stage == .failed
      #expect(isNoticed, "\(event.name) \(event.stage): \(event.detail)")
    }
  }

  private static func expectDoneOnesProved(
    _ faults: Faults, name: String, on system: RabbitMQSystem
  ) async throws {
    let steps = Self.steps(of: faults)
    let load = (steps.last?.trigger.latest ?? .zero) + .seconds(5)
    let events = try await run(plan(name, steps, load: load), on: system, in: ScratchDirectory())
    #expect(events.count == steps.count)
    for event in events {
      #expect(event.stage == .proved, "\(event.name) \(event.stage): \(event.detail)")
      print("\(name), fault \(event.fault) \(event.name): \(event.detail)")
    }
  }
}
