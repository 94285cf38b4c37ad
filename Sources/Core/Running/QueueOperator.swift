import ClientLogic
import Environment
import Harness
import Locks
import Operations
import Record
import SystemControl

/// Purges, redeclares and reconfigures one queue during the load, as its `QueueUsage` says, and
/// records each action.
///
/// A partition may undo a change of the cluster's metadata, after which nobody knows which queue or
/// policy exists. So only purges are begun while a fault is in force.
struct QueueOperator: Sendable {
  private enum Duty: CaseIterable { case purge, redeclare, changePolicy }

  private final class LoadEnd: Sendable {
    let isReached = Lock(false)
  }

  /// The life of a policy.
  private static let policyActions: [OperatorAction] = [.removePolicy, .setPolicy, .changePolicy]
  /// A queue may go on applying a removed limit for some seconds. Only a longer absence is judged.
  private static let policyAbsence = Duration.seconds(6)
  /// How long after the last change of the cluster its metadata may be changed.
  private static let settlingTime = Duration.seconds(3)

  private let executor: RunExecutor
  private let pool: any OperatedClientPool
  private let recovery: RecoveryWatch
  private let queue: QueuePlan
  private let usage: QueueUsage
  private var draws: SeededGenerator
  private var began = Instant.zero
  private var actions = 0
  private var policyChanges = 0

  private var plan: TestPlan { executor.plan }
  private var clock: any RunClock { executor.clock }

  /// Nil if no operator acts on the queue.
  init?(
    of queue: QueuePlan, in executor: RunExecutor, pool: any ClientPool, recovery: RecoveryWatch
  ) {
    guard let usage = queue.usage, usage.isEmptied || usage.policyInterval > .zero,
      let pool = pool as? any OperatedClientPool
    else { return nil }
    (self.executor, self.pool, self.recovery) = (executor, pool, recovery)
    (self.queue, self.usage) = (queue, usage)
    let group = executor.plan.group(of: queue.id).id
    draws = SeededGenerator(seed: executor.plan.seed, stream: 0x6F70_6572, index: UInt64(group))
  }

  /// Runs `load` with the operators beside it. They finish the action that they have begun.
  static func running<Result>(
    _ operators: [QueueOperator], during load: () async throws -> Result
  ) async throws -> Result {
    if operators.isEmpty { return try await load() }
    let end = LoadEnd()
    return try await withThrowingTaskGroup(of: Void.self) { group in
      for worker in operators {
        group.addTask {
          var worker = worker
          try await worker.run(until: end)
        }
      }
      let result = try await load()
      end.isReached.withLock { $0 = true }
      try await group.waitForAll()
      return result
    }
  }

  private mutating func run(until end: LoadEnd) async throws {
    began = clock.now()
    var due: [(duty: Duty, at: Instant)] = []
    for duty in Duty.allCases where interval(of: duty) > .zero { due.append((duty, next(duty))) }
    while !end.isReached.withLock({ $0 }),
      let place = due.indices.min(by: { due[$0].at < due[$1].at })
    {
      let (duty, at) = due[place]
      guard at <= clock.now() else {
        try await clock.sleep(for: min(at - clock.now(), RunExecutor.pollInterval))
        continue
      }
      switch duty {
      case .purge: try await send(.purge, .purge(OperationID(0), queue: queue.name))
      // A new queue restarts the deadlines of `progress`, which an extended load is there to test.
      case .redeclare where isCalm && clock.now() - began < plan.load: try await redeclare()
      case .changePolicy where isCalm: await changePolicy()
      case .redeclare, .changePolicy: break
      }
      due[place].at = next(duty)
    }
  }

  private func interval(of duty: Duty) -> Duration {
    switch duty {
    case .purge: usage.purgeInterval
    case .redeclare: usage.redeclareInterval
    case .changePolicy: usage.policyInterval
    }
  }

  /// An action matters most while messages wait, so three in four are put off until consumers have
  /// nearly ended a stall. A policy is set at any time, so that it is in force by then.
  private mutating func next(_ duty: Duty) -> Instant {
    let (mean, stall) = (interval(of: duty).nanoseconds, usage.stall.nanoseconds)
    let due = clock.now() + .nanoseconds(draws.draw(in: mean / 2...mean + mean / 2))
    if duty == .changePolicy, nextPolicyAction == .setPolicy { return due + Self.policyAbsence }
    guard stall > 0, draws.index(of: 4) > 0 else { return due }
    let stallEnd = began + usage.stall * Int(((due - began).nanoseconds / (2 * stall) + 1) * 2)
    return max(due, stallEnd + .nanoseconds(-draws.draw(in: stall / 10...stall / 4)))
  }

  private var nextPolicyAction: OperatorAction {
    Self.policyActions[policyChanges % Self.policyActions.count]
  }

  private var isCalm: Bool {
    let condition = recovery.condition
    guard let lastFault = condition.faults.lastEvent else { return true }
    return !condition.faults.isActive && (condition.isWhole || !condition.isPolled)
      && clock.now() - lastFault >= Self.settlingTime
  }

  /// A delete without an answer may be half done, or still running. A declaration would then
  /// succeed for a queue that has no members, or that is about to go.
  private mutating func delete() async throws {
    let deadline = Deadline(after: plan.deadlines.recovery, from: clock.now())
    while try await send(.delete, .delete(OperationID(0), queue: queue.name)) != .ok,
      !deadline.hasPassed(at: clock.now())
    {
      try await clock.sleep(for: .seconds(1))
    }
  }

  /// Repeats the declaration until it succeeds. If a fault begins meanwhile, it must succeed
  /// afterwards: a node that is cut off may answer for the old queue.
  private mutating func redeclare() async throws {
    try await delete()
    try await clock.sleep(for: .milliseconds(draws.index(of: 2) * draws.index(of: 1_000)))
    var declared = executor.witnesses?.deadLettering(queue) ?? queue
    declared.groupSize = queue.replicas(among: plan.cluster.nodes)
    let target = queue.options.deadLetters.map { plan.queues[Int($0.rawValue)].name }
    let command = SessionCommand.declare(OperationID(0), queue: declared, deadLetters: target)
    let deadline = Deadline(after: plan.deadlines.recovery, from: clock.now())
    var node = plan.group(of: queue.id).leader
    while !deadline.hasPassed(at: clock.now()) {
      let wasCalm = isCalm
      if try await send(.declare, command, on: node) == .ok, wasCalm, isCalm { return }
      try await clock.sleep(for: .seconds(1))
      node = anyNode()
    }
  }

  private mutating func changePolicy() async {
    guard let system = executor.system as? any PolicyChanges else { return }
    let action = nextPolicyAction
    let node = plan.nodes[0]
    record(action, .invoke, on: node)
    do {
      try await system.replacePolicy(of: queue.after(action))
      record(action, .ok, on: node)
      policyChanges += 1
    } catch {
      record(action, .info, on: node)
    }
  }

  @discardableResult
  private mutating func send(
    _ action: OperatorAction, _ command: SessionCommand, on chosen: NodeID? = nil
  ) async throws -> ChurnOperation.Stage {
    let node = chosen ?? anyNode()
    record(action, .invoke, on: node)
    var (stage, removed): (ChurnOperation.Stage, Int?) = (.ok, nil)
    switch try await pool.perform(command, on: node, within: plan.deadlines.operation) {
    case .counted(let count, _): removed = count
    case .failed: stage = .fail
    case .indefinite: stage = .info
    default: break
    }
    record(action, stage, removed: removed, on: node)
    return stage
  }

  private mutating func anyNode() -> NodeID { plan.nodes[draws.index(of: plan.nodes.count)] }

  private mutating func record(
    _ action: OperatorAction, _ stage: ChurnOperation.Stage, removed: Int? = nil, on node: NodeID
  ) {
    pool.observe(
      .broker(
        BrokerEvent(action, number: actions, stage: stage, removed: removed, on: node, of: queue.id)
      ))
    if stage != .invoke { actions += 1 }
  }
}
