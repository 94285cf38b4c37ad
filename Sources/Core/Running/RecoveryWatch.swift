import ClientLogic
import Environment
import Harness
import Locks
import Operations
import Record

/// Watches a history as it is recorded, to tell when waiting any longer shows nothing new.
///
/// It uses the deadlines of the liveness checkers, so that they can judge a wait that ended early.
final class RecoveryWatch: Sendable {
  private struct State {
    var condition: ClusterCondition
    var lastSessionLoss = Instant.zero
    /// When the run undid faults by itself, which the history does not record.
    var lastUndo = Instant.zero
    var deliveries = 0
    var lastDelivery = Instant.zero
  }

  /// How long a drain may make no progress in a cluster that stays partitioned.
  private static let partitionedDrainLimit = Duration.seconds(10)

  private let plan: LivenessPlan
  /// How long a drain may make no progress in a healthy cluster.
  private let healthyDrainLimit: Duration
  /// The queues for which a drain waits until its deadline.
  private let queuesWithSlowTimers: [QueueID]
  private let state: Lock<State>

  init(_ plan: TestPlan) {
    let liveness = LivenessPlan(plan)
    self.plan = liveness
    let expiry: Duration = plan.queues.compactMap(\.dropPolicy.messageTTL).max() ?? .zero
    healthyDrainLimit =
      liveness.progressDeadline + LivenessPlan.margin + expiry + liveness.processingTime
    queuesWithSlowTimers = Self.queuesWithSlowTimers(in: plan)
    state = Lock(State(condition: ClusterCondition(liveness, nodes: plan.nodes)))
  }

  /// The queues in which a timer of the broker may move messages after a long pause: a consumer
  /// timeout that the user set, or the retry of at-least-once dead-lettering.
  private static func queuesWithSlowTimers(in plan: TestPlan) -> [QueueID] {
    let configuration = plan.cluster.configuration
    let clusterKeys: [String] =
      configuration.settings.map(\.key) + configuration.advanced.map(\.key)
    return zip(plan.queues, plan.queueDescriptions).compactMap { queue, description in
      var keys = clusterKeys
      for settings in [queue.options.arguments, queue.policy, queue.operatorPolicy] {
        keys += settings.entries.map(\.key)
      }
      let hasTimeout = keys.contains { key in
        (key.hasPrefix("consumer") || key.hasPrefix("x-consumer")) && key.hasSuffix("timeout")
      }
      return hasTimeout || queue.options.deadLettersSurely ? description.id : nil
    }
  }

  /// Restarts the deadlines, because the run has just undone the faults that were still in force.
  func noteUndo(at now: Instant) {
    state.withLock { $0.lastUndo = now }
  }

  func observe(_ event: TimedEvent) {
    switch event.event {
    case .fault, .broker, .phase: state.withLock { $0.condition.observe(event) }
    case .sessionLost: state.withLock { $0.lastSessionLoss = event.at }
    default: break
    }
  }

  /// Notes deliveries from a snapshot, which keeps a lock off the path of every message.
  func observe(_ snapshot: Snapshot) {
    let deliveries: Int = snapshot.progress.queues.reduce(0) { $0 + $1.delivered }
    let now = snapshot.now
    state.withLock { state in
      if deliveries != state.deliveries { state.lastDelivery = now }
      state.deliveries = deliveries
    }
  }

  var condition: ClusterCondition { state.withLock { $0.condition } }

  /// Why the load has not yet tested `progress`; nil once it has.
  func pendingObservation(at now: Instant) -> String? {
    let condition = condition
    guard condition.isPolled else { return nil }
    if let node = condition.absentNode { return "\(node) serves no clients yet" }
    let needed = condition.progressDeadline + LivenessPlan.margin
    if now - condition.lastChange >= needed { return nil }
    return "testing progress needs \(needed.written) of load in a stable cluster"
  }

  /// Until when a publish that is past its deadline may still be confirmed.
  var lateConfirmDeadline: Deadline {
    let lastChange = state.withLock { max($0.condition.lastChange, $0.lastUndo) }
    return Deadline(after: plan.lateConfirmDeadline, from: lastChange)
  }

  /// Whether running nodes have stayed partitioned beyond the deadline.
  func staysPartitioned(at now: Instant) -> Bool {
    let current = state.withLock { $0 }
    guard let start = current.condition.partitionStart else { return false }
    return now - max(start, current.lastUndo) >= plan.partitionDeadline + LivenessPlan.margin
  }

  /// The diagnosis of a drain that is not going to finish; nil while it may. The nodes have given
  /// the counts in `found` since `unchangedSince`.
  func stalledDrain(
    _ found: Emptiness, isHealthy: Bool, unchangedSince: Instant, at now: Instant
  ) -> String? {
    let current = state.withLock { $0 }
    let idle = now - max(unchangedSince, current.lastDelivery)
    if staysPartitioned(at: now) {
      return idle >= Self.partitionedDrainLimit ? Self.diagnosis(Self.partitionedDrainLimit) : nil
    }
    guard isHealthy, found.showsMessagesLeft, queuesWithSlowTimers.allSatisfy(found.isVerified)
    else { return nil }
    let limit = healthyDrainLimit
    let lastLoss = max(current.lastSessionLoss, current.condition.lastChange, current.lastUndo)
    return idle >= limit && now - lastLoss >= plan.requeueDeadline ? Self.diagnosis(limit) : nil
  }

  private static func diagnosis(_ limit: Duration) -> String {
    "the drain made no progress for \(Duration.seconds(limit.components.seconds).written)"
  }
}

/// Compares the polls of a drain, to find out whether it has stopped.
///
/// A drain ends early once nothing was delivered and no count changed for 4 net ticks + 18 s (plus
/// any TTL and processing time), and no session was lost and the cluster did not change for 4 net
/// ticks + 60 s. In a cluster that stays partitioned it ends after 10 s without change. A healthy
/// cluster waits for the deadline if a queue has at-least-once dead-lettering or the user's own
/// consumer timeout.
struct DrainStall {
  /// A harness that was itself suspended has waited long, but has not polled often.
  private static let fewestPolls = 5

  private let watch: RecoveryWatch
  private var counts: Emptiness?
  private var unchangedSince = Instant.zero
  private var polls = 0

  init(_ watch: RecoveryWatch) {
    self.watch = watch
  }

  /// Takes the next poll, and returns the diagnosis once the drain has stopped.
  mutating func observe(_ found: Emptiness, _ health: ClusterHealth, at now: Instant) -> String? {
    if found != counts {
      counts = found
      unchangedSince = now
      polls = 0
    }
    polls += 1
    guard polls >= Self.fewestPolls else { return nil }
    return watch.stalledDrain(
      found, isHealthy: health.isWell, unchangedSince: unchangedSince, at: now)
  }
}
