import Environment
import Harness
import Operations

/// A confirmed message that is gone without an ack; instants in nanoseconds.
struct MissingMessage: Sendable {
  var message: MessageID
  var invokedAt: Int64
  var confirmedAt: Int64
  /// When its queues had been confirmed empty.
  var goneAt: Int64
  /// The queue to which it was published, then the dead-letter queues behind it.
  var path: [Int]
}

/// The rules by which one queue may have lost a message, each O(log n) per message.
///
/// The length limit is in `Backlog`.
///
/// A message that no client received is *passed over* when one published after its confirm is
/// received, or the queue is confirmed empty. While a mirrored queue may have two masters, only
/// later messages of the same publisher count. A passed-over message had left the queue, unless
/// `UnseenDeliveries` allows that it was in flight. A missing message is explained by:
///
/// - a TTL, if that fits between its publish and being passed over, or else the confirmation of
///   emptiness; the tolerance is 1% plus 2 ms, or 1 s during a failure.
/// - a byte limit, as by a length limit, with every body counted at the plan's largest size (plus
///   256 bytes in quorum queues).
/// - a delivery limit, if it was not passed over and its deliveries plus the possibly unseen ones
///   exceed the limit: one per lost consumer, unanswered get, fault or observed failure. For a
///   witnessed drop, a failure counts once per consumer.
/// - automatic acks, if a consumer that had received no later message lost its session, and the
///   publish was at most two net ticks after that (at least 30 s with `cut-clients`). Outside
///   quorum queues, a node or link failure counts like a lost session. An unanswered get explains
///   one message.
/// - being transient, if a node stopped between its publish and being passed over, or may have
///   stopped in a partition under a handling other than `ignore`. For a classic queue only its own
///   node counts.
///
/// Each limit is the lowest of argument, policy and operator policy. Of a dead-letter chain only
/// the last queue drops by policy; one that receives at-most-once dead letters is judged as with
/// `drop-head`. Requeued messages and those of a chain are never passed over. A message that a
/// second master dropped may count as lost, unless the witness received it.
struct QueueDrops: Sendable {
  /// A broker needs up to three heartbeat intervals to give up a silent client.
  static let heartbeatTimeout = Duration.seconds(30)

  let allowance: QueueAllowance
  let exposure: QueueExposure
  let unseen: UnseenDeliveries
  let hazards: DropHazards
  /// After this instant the cluster was healthy again; `.max` if that was not observed.
  let settledAt: Int64
  private let place: Int
  /// How long after an interruption the broker may still act on it.
  private let grace: Int64
  private let receipts: FirstReceipts
  private let receiptsByPublisher: [ClientID: FirstReceipts]
  /// The times of all interruptions, in order.
  private let interruptions: [Int64]
  /// The same, but with a failure that interrupts several consumers only once.
  private let failures: [Int64]
  private let witnessed: Set<MessageID>
  /// The horizons of interruptions that lose unacked messages, in order, and the latest such
  /// interruption up to each.
  private let horizons: [Int64]
  private let latestInterruptions: [Int64]

  init(
    _ allowance: QueueAllowance, of place: Int, kind: QueueKind, in log: DropLog,
    rules: Rules
  ) {
    let exposure = log.queues[place]
    let detection = allowance.detectionTime.nanoseconds
    self.allowance = allowance
    self.exposure = exposure
    self.place = place
    let grace = max(detection, log.wereClientsCut ? Self.heartbeatTimeout.nanoseconds : 0)
    self.grace = grace
    unseen = UnseenDeliveries(exposure, in: log, grace: grace)
    settledAt = log.faults.recovery(under: log.effects).map { $0 + grace } ?? Int64.max
    let scope = EffectScope(
      type: kind, queue: allowance.queue, nodes: kind == .plain ? exposure.leaders : [], peers: [])
    hazards = log.faults.hazards(for: allowance, in: scope, of: log, grace: grace)
    let canSplit = !hazards.splits.incidents.isEmpty

    let received = exposure.traces.filter { $0.deliveries > 0 }
      .sorted { $0.invokedAt < $1.invokedAt }
    var all = FirstReceipts()
    var byPublisher: [ClientID: FirstReceipts] = [:]
    for trace in received {
      let (from, to) = (trace.invokedAt, trace.firstReceivedAt)
      all.append(from, receivedAt: to)
      if canSplit { byPublisher[trace.publisher, default: .init()].append(from, receivedAt: to) }
    }
    receipts = all
    receiptsByPublisher = byPublisher
    interruptions = exposure.interruptions.map(\.at).sorted()
    let shared = Set(exposure.interruptions.filter { !$0.endsSession }.map(\.at)).sorted()
    let distinct = exposure.interruptions.filter(\.endsSession).map(\.at) + shared
    failures = rules.countsDeliveryLimits ? distinct.sorted() : interruptions
    witnessed = log.witnessed

    // A quorum queue settles an automatic ack only once the consumer's channel has the message.
    let losing = exposure.interruptions.filter { $0.endsSession || kind != .quorum }
      .sorted { $0.horizon < $1.horizon }
    let isLate = log.disturbance.cameUnplanned
    horizons = losing.map { isLate ? Int64.min : $0.horizon }
    latestInterruptions = runningMaxima(losing.map(\.at))

  }

  /// When a later message was received in place of one that no client ever received, or else when
  /// the queue was confirmed empty. The message had left the queue by then, unless it was delivered
  /// unseen. Nil for a message whose position in the queue is unknown.
  func passedOver(_ missing: MissingMessage) -> Int64? {
    guard missing.path == [place], allowance.keepsOrder, deliveries(of: missing) == 0 else {
      return nil
    }
    var receipt = receipts.first(publishedAfter: missing.confirmedAt)
    if let first = receipt, hazards.splits.occur(between: missing.invokedAt, and: first) {
      // Another publisher may have reached another master.
      let own = receiptsByPublisher[missing.message.client]
      receipt = own?.first(publishedAfter: missing.confirmedAt)
    }
    return min(receipt ?? missing.goneAt, missing.goneAt)
  }

  /// What other than the length limit explains a message. With `leftAt`, it was never delivered
  /// and had left the queue by then.
  func exemption(for missing: MissingMessage, leftAt: Int64?) -> Exemption? {
    if leftAt == nil, isOverDeliveryLimit(missing) { return .deliveryLimit }
    let until = leftAt ?? missing.goneAt
    let isDisturbed = hazards.clockDoubts.occur(between: missing.invokedAt, and: until)
    let stay = Duration.nanoseconds(until - missing.invokedAt)
    if allowance.canExpire(within: stay, isDisturbed: isDisturbed) {
      return .messageTTL
    }
    if leftAt == nil, canExceedDeliveryLimit(missing) { return .deliveryLimit }
    if allowance.isTransient, hazards.memoryLosses.occur(between: missing.invokedAt, and: until) {
      return .transientMessages
    }
    return leftAt == nil && automaticAckCanLose(missing) ? Exemption.automaticAcks : nil
  }

  /// The policy by which a second master may have dropped a message that the witness received.
  /// What filled or delayed that master's queue may be lost, so the other rules cannot tell.
  func dropBySecondMaster(of missing: MissingMessage) -> Exemption? {
    guard hazards.splits.occur(between: missing.invokedAt), witnessed.contains(missing.message)
    else { return nil }
    if allowance.policy.dropsHead { return .lengthLimit }
    return allowance.policy.messageTTL == nil ? nil : .messageTTL
  }

  /// Whether the history shows that a message was dropped, or that no correct queue could keep it.
  ///
  /// Without a witness, timing is evidence only if no node failed meanwhile, since a failure that
  /// loses messages also delays the others.
  func hasEvidence(for missing: MissingMessage, wasFull: Bool) -> Bool {
    if witnessed.contains(missing.message) || isOverDeliveryLimit(missing) { return true }
    let leftAt = passedOver(missing)
    if allowance.isTransient,
      hazards.certainStops.occur(
        between: missing.invokedAt, and: (leftAt ?? missing.goneAt) + grace)
    {
      return true
    }
    guard !exposure.hasWitness, let leftAt,
      !hazards.nodeFailures.occur(between: missing.invokedAt, and: leftAt)
    else { return false }
    return wasFull
      || allowance.canExpire(within: .nanoseconds(leftAt - missing.invokedAt), isDisturbed: false)
  }

  private func isOverDeliveryLimit(_ missing: MissingMessage) -> Bool {
    deliveries(of: missing) > (allowance.policy.deliveryLimit ?? .max)
  }

  private func canExceedDeliveryLimit(_ missing: MissingMessage) -> Bool {
    guard let limit = allowance.policy.deliveryLimit else { return false }
    let causes = witnessed.contains(missing.message) ? interruptions : failures
    let cutOff = causes.count - lowerBound(causes, missing.invokedAt - grace)
    return deliveries(of: missing) + cutOff + exposure.unansweredDequeues.count > limit
  }

  private func automaticAckCanLose(_ missing: MissingMessage) -> Bool {
    guard allowance.acknowledgesAutomatically else { return false }
    // When a dead letter entered this queue is unknown.
    let enteredBy = missing.path.first == place ? missing.confirmedAt : missing.goneAt
    let count = lowerBound(horizons, enteredBy + 1)
    return count > 0 && missing.invokedAt <= latestInterruptions[count - 1] + grace
  }

  private func deliveries(of missing: MissingMessage) -> Int {
    exposure.places[missing.message].map { exposure.traces[$0].deliveries } ?? 0
  }
}

extension FaultEffects {
  /// Whether one of them is possible between two instants in nanoseconds.
  func occur(between start: Int64, and end: Int64 = .max) -> Bool {
    occur(from: Instant(nanoseconds: start), to: Instant(nanoseconds: end))
  }
}
