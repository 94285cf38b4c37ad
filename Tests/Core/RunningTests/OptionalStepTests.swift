import Simulator
import Environment
import Harness
import Operations
import SystemControl
import TestNeeds
import Testing
import VirtualWorld

@testable import Running

/// Optional steps, the repair and bursts on a scripted cluster.
@Suite struct OptionalStepTests {
  private static let n1 = RunSamples.n1
  private static let n2 = RunSamples.n2

  /// A plan of optional steps, two seconds apart.
  private static func plan(_ faults: [Fault], kinds: [QueueKind] = [.quorum]) -> TestPlan {
    var steps: [FaultStep] = []
    for (place, fault) in faults.enumerated() {
      let trigger = Trigger.at(.seconds(2 * place + 2))
      steps.append(
        FaultStep(id: FaultID(UInt32(place)), trigger: trigger, fault: fault, isOptional: true))
    }
    return RunSamples.plan(steps: steps, kinds: kinds, load: .seconds(15))
  }

  static let endingInSkip: [[Fault]] = [
    [.start(n2)],
    [.resume(.random)],
    [.heal(nil)],
    [.kill(n2), .pause(n2)],
    [.transferLeader(.quorum, n1)],
    [.start(n2), .kill(.sameAs(FaultID(0)))],
    [.partition(.isolate(n2)), .partition(.oneWay(n2, onlyStream: true))],
    [.kill(n1), .killForever(n2)],
  ]

  @Test(.needs(.time), arguments: endingInSkip) func aStepThatDoesNotApplyIsSkipped(faults: [Fault])
    throws
  {
    let history = try VirtualRun(Self.plan(faults)).run().history
    let changes = history.changes(of: UInt32(faults.count - 1))
    #expect(changes.map(\.event.stage) == [.skipped])
    #expect(changes.first?.event.detail.isEmpty == false)
  }

  @Test func randomPrefersANodeOnWhichTheFaultApplies() throws {
    let history = try VirtualRun(Self.plan([.kill(Self.n2), .start(.random)])).run().history
    #expect(history.stages(of: 1) == [.began, .proved])
    #expect(history.changes(of: 1).last?.event.nodes == [NodeID(2)])
    #expect(history.stages(of: 2).isEmpty, "nothing is left to repair")
  }

  static let repairs: [(Fault, FaultKind)] = [
    (.kill(n2), .start), (.pause(n2), .resume), (.cutClients(n2), .heal),
  ]

  @Test(arguments: repairs) func whatIsLeftBrokenIsRepaired(fault: Fault, repair: FaultKind) throws
  {
    let history = try VirtualRun(Self.plan([fault])).run().history
    #expect(history.stages(of: 1) == [.began, .proved])
    #expect(history.changes(of: 1).first?.event.name == repair.rawValue)
    #expect(history.told(.drained).count == 1)
  }

  @Test func aTriggerThatNeverFiresIsASkip() throws {
    var plan = Self.plan([.kill(Self.n2)])
    plan.schedule.steps[0].trigger = .on(.leaderChange(.quorum), delay: .zero, bound: .seconds(3))
    #expect(try VirtualRun(plan).run().history.stages(of: 0) == [.skipped])
  }

  @Test func aTriggerCountsOnlyOnceItIsArmed() {
    var schedule = Self.plan([.kill(Self.n1), .kill(Self.n2)]).schedule
    schedule.steps[1].trigger = .on(.milestone(.electionWon), delay: .zero, bound: .seconds(9))
    schedule.steps[1].armedFrom = .step(FaultID(0))
    let election = Event.broker(BrokerEvent(kind: .electionWon, node: NodeID(3)))
    let kill = FaultEvent(fault: FaultID(0), name: "kill", stage: .began, nodes: [], detail: "")
    var book = TriggerMatcher(schedule, queues: [])
    var woken: [[FaultID]] = []
    for event in [Event.phase(.load), election, .fault(kill), election] {
      woken.append(book.observe(event))
    }
    #expect(woken == [[], [], [], [FaultID(1)]])
  }

  @Test func burstsAddPublishesAroundAStepOnly() throws {
    var plan = Self.plan([.resetClients(Self.n2)])
    plan.workload.settings["publish-interval-ns"] = 1_000_000_000
    plan.traffic.bursts = Bursts()
    let history = try VirtualRun(plan).run().history
    let start = try #require(history.began(.load))
    func publishes(from: Int, to: Int) -> Int {
      let window = Duration.milliseconds(from)..<Duration.milliseconds(to)
      return history.events.count { timed in
        guard case .invoked(let invocation) = timed.event, case .publish = invocation.action else {
          return false
        }
        return window.contains(timed.at - start)
      }
    }
    #expect(publishes(from: 1_900, to: 2_000) >= 18)
    #expect(publishes(from: 2_000, to: 2_200) >= 36)
    #expect(publishes(from: 5_000, to: 10_000) == 15)
    #expect(try VirtualRun(plan).run().history == history)
  }

  @Test func theLoadGoesOnUntilTheMinimumIsConfirmed() throws {
    var plan = Self.plan([.heal(nil)])
    plan.workload.settings["publish-interval-ns"] = 5_000_000_000
    plan.criteria.minimumConfirmed = 100
    #expect((100..<130).contains(try VirtualRun(plan).run().history.confirmed))
  }

  @Test(arguments: FaultKind.allCases.filter { $0.form.parameter == nil })
  func everyKindHasAnAction(kind: FaultKind) throws {
    let run = VirtualRun(RunSamples.plan())
    let cluster = FaultedCluster(
      system: run.system, clock: VirtualClock(run.executor), queues: [], seed: 1,
      verificationTimeout: .zero, report: { _ in })
    let step = ActiveStep(
      id: FaultID(0), fault: try #require(kind.form.fault(.all, nil)), cluster: cluster,
      state: FaultState(FaultSchedule(name: "none", steps: [])))
    let down = ClusterSnapshot.Node(id: NodeID(1), process: .down)
    let obstacle = step.action.requirement.obstacle(on: down)
    if kind.isCrash || kind == .start { #expect((obstacle == nil) == (kind == .start)) }
  }

  static let destructions: [(QueueKind, [UInt32], Bool)] = [
    (.quorum, [1, 2, 3], true), (.quorum, [1, 2], false), (.mirrored, [1, 2], true),
    (.mirrored, [1], false), (.plain, [1], false), (.plain, [2], true),
  ]

  @Test(arguments: destructions)
  func aWipeNeedsOtherNodesThatCarryTheQueue(kind: QueueKind, holders: [UInt32], applies: Bool) {
    let plan = Self.plan([], kinds: [kind])
    let replicas = holders.map {
      ReplicaState(node: NodeID($0), online: true, synchronised: true, depth: nil)
    }
    let state = QueueState(
      name: kind.rawValue, leader: replicas.first?.node, replicas: replicas, ready: nil,
      unacknowledged: nil)
    let cluster = ClusterSnapshot(
      nodes: plan.nodes.map { ClusterSnapshot.Node(id: $0) },
      queues: [ClusterSnapshot.Queue(plan: plan.queues[0], state: state)])
    #expect((cluster.obstacle(toLosing: [NodeID(1)]) == nil) == applies)
  }
}
