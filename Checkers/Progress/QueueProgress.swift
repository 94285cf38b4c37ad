import Environment
import Harness
import Operations
import Record

/// The traffic of one queue, and the evidence that messages are waiting in it.
///
/// The difference between confirms and deliveries is no such evidence by itself: it includes
/// messages that were lost or dropped.
struct QueueProgress: Sendable {
  /// So many messages cannot all have gone to consumers whose connections are dead.
  private static let fewestUndelivered = 10
  /// So many messages may be dispatched before their confirm is recorded.
  private static let unconfirmedMargin = 50

  let plan: QueuePlan
  let deliversToOneConsumer: Bool
  private let canDrop: Bool
  /// Whether its consumers take turns even without a backlog.
  private let takesTurns: Bool
  /// The nodes whose clients it has to serve.
  var healthyNodes: [NodeID] = []
  /// Those, and the nodes whose clients it may be able to serve.
  var reachableNodes: [NodeID] = []
  var consumers = 0
  /// Such a consumer can be assigned the whole backlog long before it receives it.
  var hasUnlimitedConsumer = false
  /// Whether a consumer held a message at the last sample.
  var isHeld = false
  /// When it last delivered to a subscriber.
  var lastPush = Instant.zero
  /// Whether it was under load for a whole deadline since the last fault.
  var isTested = false
  private(set) var confirmed = 0
  private(set) var deliveries = 0
  private var firstDeliveries = 0
  private var lastDelivery = Instant.zero
  private var backlogSince: Instant?
  /// Confirmed messages that were published after the last delivery.
  private var undelivered = 0
  private var undeliveredSince: Instant?
  /// If a queue with behaviours can drop them, or an operator remove them: when the first of them
  /// was published, and the latest few.
  private var droppable: (first: Instant, latest: [Instant])?
  /// The purges and deletes that have not begun yet, and the end of the last one that has.
  private var removals: ArraySlice<OperatorRecord>
  private var emptiedAt = Instant.always

  init(_ plan: QueuePlan, operations: [OperatorRecord], rules: Rules) {
    self.plan = plan
    removals = operations.filter { [.purge, .delete].contains($0.action) }[...]
    deliversToOneConsumer = plan.deliversToOneConsumer
    takesTurns = rules.findsStalledClients && plan.kind != .stream && !plan.deliversToOneConsumer
    let policy = plan.dropPolicy
    canDrop =
      policy.messageTTL != nil || (plan.usage == nil ? policy.hasLengthLimit : policy.dropsHead)
  }

  var backlog: Int { confirmed - firstDeliveries }

  /// What an idle consumer could have received. Every reader of a stream is owed every message.
  var offers: Int { plan.kind == .stream ? confirmed : deliveries }

  mutating func confirm(publishedAt: Instant, at now: Instant, calmSince: Instant) {
    confirmed += 1
    guard publishedAt > lastDelivery, publishedAt >= calmSince else { return }
    forgetRemoved(at: now)
    if !canDrop, publishedAt > emptiedAt { countUndelivered(at: now) }
    guard let usage = plan.usage, canDrop || usage.isEmptied else { return }
    let (first, latest) = droppable ?? (publishedAt, [])
    droppable = (first, latest.suffix(Self.fewestUndelivered - 1) + [publishedAt])
  }

  /// A nack at the length limit shows that the undelivered messages are still ready.
  mutating func reject(at now: Instant) {
    forgetRemoved(at: now)
    if plan.usage != nil, undelivered > 0 { countUndelivered(at: now) }
  }

  /// A purge or a delete may take every message that was published before its answer.
  private mutating func forgetRemoved(at now: Instant) {
    while let removal = removals.first, removal.invokedAt.instant <= now {
      removals.removeFirst()
      (undelivered, undeliveredSince, emptiedAt) = (0, nil, removal.endedAt.instant)
    }
  }

  private mutating func countUndelivered(at now: Instant) {
    undelivered += 1
    if undelivered == Self.fewestUndelivered { undeliveredSince = now }
  }

  mutating func deliver(_ hold: Hold, at now: Instant) {
    deliveries += 1
    if !hold.isFlagged { firstDeliveries += 1 }
    lastDelivery = now
    restartClock()
  }

  /// The nodes counted ready messages, which have been there since the last delivery.
  mutating func countReady() {
    // The count of a stream is what its slowest readers lack.
    if plan.kind != .stream { undeliveredSince = lastDelivery }
  }

  mutating func restartClock() {
    undelivered = 0
    undeliveredSince = nil
    droppable = nil
  }

  mutating func sample(at now: Instant) {
    forgetRemoved(at: now)
    backlogSince = backlog > 0 ? backlogSince ?? now : nil
  }

  /// How many messages it has certainly dispatched to others since a consumer became idle. The
  /// backlog of that time may have been assigned already.
  private func dispatched(since idle: ConsumerProgress.Idleness) -> Int {
    takesTurns ? deliveries - idle.deliveries - max(0, idle.backlog) : 0
  }

  /// Whether an idle consumer has missed a few turns, which may be too few for a violation.
  func hasPassedOver(_ idle: ConsumerProgress.Idleness) -> Bool {
    dispatched(since: idle) >= 3 * consumers + 10
  }

  /// How a consumer that has been idle is starved, and since when; nil if it is not.
  func starvation(
    of idle: ConsumerProgress.Idleness, at now: Instant, deadline: Duration
  ) -> (symptom: LivenessSymptom, start: Instant)? {
    if let undeliveredSince {
      let start = max(idle.since, undeliveredSince)
      if now - start >= deadline { return (.noDeliveries, start) }
    }
    // No limit drops a message that an idle consumer can take.
    if let (first, latest) = droppable, latest.count == Self.fewestUndelivered {
      let start = max(idle.since, first)
      if latest[0] - start >= deadline { return (.noDeliveries, start) }
    }
    if plan.kind == .stream {
      let isStarved = confirmed - idle.deliveries >= 100 && now - idle.since >= deadline
      return isStarved ? (.starvedConsumer, idle.since) : nil
    }
    // Round-robin dispatch cannot pass over a consumer that often.
    let turns = max(100, 10 * consumers)
    if now - idle.since >= deadline, dispatched(since: idle) >= turns + Self.unconfirmedMargin {
      return (.starvedConsumer, idle.since)
    }
    guard !deliversToOneConsumer, !hasUnlimitedConsumer, let backlogSince,
      deliveries - idle.deliveries >= turns
    else { return nil }
    let start = max(idle.since, backlogSince)
    return now - start >= deadline ? (.starvedConsumer, start) : nil
  }
}
