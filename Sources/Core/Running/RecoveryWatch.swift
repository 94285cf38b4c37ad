import Environment
import Harness
import Locks
import Operations

/// Watches a history as it is recorded, to tell when waiting any longer shows nothing new.
///
/// It uses the deadlines of the liveness checkers, so that they can judge a wait that ended early.
final class RecoveryWatch: Sendable {
  private struct State {
    var condition: ClusterCondition
    var lastSessionLoss = Instant.zero
    var deliveries = 0
    var lastDelivery = Instant.zero
  }

  /// A broker may take two heartbeats to requeue the messages of a lost connection. This is longer
  /// than the `no-orphans` checker waits for that.
  private static let requeueTime = Duration.seconds(50)
  /// How long a drain may stand still in a cluster that stays partitioned.
  private static let partitionedDrainLimit = Duration.seconds(10)

  private let plan: LivenessPlan
  private let state: Lock<State>

  init(_ plan: TestPlan) {
    let liveness = LivenessPlan(plan)
    self.plan = liveness
    state = Lock(State(condition: ClusterCondition(liveness, nodes: plan.nodes)))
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

  /// Why the load has not yet tested `progress`; nil once it has.
  func pendingObservation(at now: Instant) -> String? {
    let condition = state.withLock { $0.condition }
    guard condition.isPolled else { return nil }
    if let node = condition.absentNode { return "\(node) serves no clients yet" }
    let needed = plan.progressDeadline + LivenessPlan.margin
    if now - condition.lastChange >= needed { return nil }
    return "testing progress needs \(needed.written) of load in a stable cluster"
  }

  /// Whether running nodes have stayed partitioned beyond the deadline.
  func staysPartitioned(at now: Instant) -> Bool {
    guard let start = state.withLock({ $0.condition.partitionStart }) else { return false }
    return now - start >= plan.partitionDeadline + LivenessPlan.margin
  }

  /// The diagnosis of a drain that is not going to finish; nil while it may. The nodes have given
  /// the same counts since `unchangedSince`, and `isStuck` says that these show messages in a
  /// healthy cluster.
  func stalledDrain(unchangedSince: Instant, isStuck: Bool, at now: Instant) -> String? {
    let current = state.withLock { $0 }
    let idle = now - max(unchangedSince, current.lastDelivery)
    if staysPartitioned(at: now) {
      return idle >= Self.partitionedDrainLimit ? Self.diagnosis(Self.partitionedDrainLimit) : nil
    }
    // At-least-once dead-lettering retries only every few minutes.
    guard isStuck, !plan.queues.contains(where: \.options.deadLettersSurely) else { return nil }
    let expiry = plan.queues.compactMap(\.dropPolicy.messageTTL).max() ?? .zero
    let limit = plan.progressDeadline + LivenessPlan.margin + expiry
    let lastLoss = max(current.lastSessionLoss, current.condition.lastChange)
    return idle >= limit && now - lastLoss >= Self.requeueTime ? Self.diagnosis(limit) : nil
  }

  private static func diagnosis(_ limit: Duration) -> String {
    "the drain made no progress for \(limit.written)"
  }
}

/// Compares the polls of a drain, to find out whether it has stopped.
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
      unchangedSince: unchangedSince, isStuck: health.isWell && found.showsMessagesLeft, at: now)
  }
}
