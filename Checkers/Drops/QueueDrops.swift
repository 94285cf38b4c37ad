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
/// docs/checkers.md explains why each rule is sound. The length limit is in `Backlog`.
struct QueueDrops: Sendable {
  /// A broker needs up to three heartbeat intervals to give up a silent client.
  private static let heartbeatTimeout = Duration.seconds(30)

  let allowance: QueueAllowance
  let exposure: QueueExposure
  private let place: Int
  private let isDisturbed: Bool
  /// How long after an interruption the broker may still act on it.
  private let grace: Int64
  /// No delivery that was sent before this instant went unseen.
  private let observedUntil: Int64
  /// The publishes of received messages, in order, and the first receipt from each one on.
  private let publishes: [Int64]
  private let firstReceipts: [Int64]
  /// The times of all interruptions, in order.
  private let interruptions: [Int64]
  /// The horizons of interruptions that lose unacked messages, in order, and the latest such
  /// interruption up to each.
  private let horizons: [Int64]
  private let latestInterruptions: [Int64]
  /// The last instant at which a message can have entered a node that then stopped.
  private let lastStop: Int64?

  init(_ allowance: QueueAllowance, of place: Int, kind: QueueKind, in log: DropLog) {
    let exposure = log.queues[place]
    let detection = allowance.detectionTime.nanoseconds
    self.allowance = allowance
    self.exposure = exposure
    self.place = place
    isDisturbed = !log.disturbance.isNone
    grace = max(detection, log.wereClientsCut ? Self.heartbeatTimeout.nanoseconds : 0)
    observedUntil = Self.observedUntil(exposure, log.disturbance)

    let received = exposure.traces.filter { $0.deliveries > 0 }
      .sorted { $0.invokedAt < $1.invokedAt }
    publishes = received.map(\.invokedAt)
    firstReceipts = Array(Self.running(received.reversed().map(\.firstReceivedAt), min).reversed())
    interruptions = exposure.interruptions.map(\.at).sorted()

    // A quorum queue settles an automatic ack only once the consumer's channel has the message.
    let losing = exposure.interruptions.filter { $0.endsSession || kind != .quorum }
      .sorted { $0.horizon < $1.horizon }
    let isLate = log.disturbance.cameUnplanned
    horizons = losing.map { isLate ? Int64.min : $0.horizon }
    latestInterruptions = Self.running(losing.map(\.at), max)

    let holders = kind == .plain ? exposure.leaders : []
    let stops = log.stops.filter { stop in
      if stop.isPartition { return allowance.partitionsStopNodes }
      return holders.isEmpty || stop.nodes.isEmpty || stop.nodes.contains { holders.contains($0) }
    }
    lastStop = stops.map { $0.at + ($0.isPartition ? detection : 0) }.max()
  }

  private static func running(_ values: [Int64], _ combine: (Int64, Int64) -> Int64) -> [Int64] {
    var results: [Int64] = []
    for value in values { results.append(combine(results.last ?? value, value)) }
    return results
  }

  private static func observedUntil(
    _ exposure: QueueExposure, _ disturbance: BrokerDisturbance
  ) -> Int64 {
    var until = min(disturbance.from, exposure.firstUnansweredDequeue)
    for subscription in exposure.subscriptions where subscription.isLost || !disturbance.isNone {
      until = min(until, max(subscription.startedAt, subscription.undisturbedHorizon))
    }
    return until
  }

  /// When a later message was received in place of one that was definitely never sent to anybody;
  /// nil if there is no such instant. The message had left the queue by then.
  func passedOver(_ missing: MissingMessage) -> Int64? {
    guard missing.path == [place], deliveries(of: missing) == 0 else { return nil }
    let next = lowerBound(publishes, missing.confirmedAt + 1)
    let receipt = next < firstReceipts.count ? firstReceipts[next] : Int64.max
    let leftAt = min(receipt, missing.goneAt)
    return leftAt < observedUntil ? leftAt : nil
  }

  /// Whether the message can have expired or exceeded the delivery limit.
  func canExpireOrExceedLimit(_ missing: MissingMessage) -> Bool {
    let leftAt = passedOver(missing)
    let stay = Duration.nanoseconds((leftAt ?? missing.goneAt) - missing.invokedAt)
    if allowance.canExpire(within: stay, isDisturbed: isDisturbed && leftAt == nil) { return true }
    guard let limit = allowance.policy.deliveryLimit, leftAt == nil else { return false }
    let unseen = interruptions.count - lowerBound(interruptions, missing.invokedAt - grace)
    return deliveries(of: missing) + unseen + exposure.unansweredDequeues > limit
  }

  /// Whether an automatic ack to a consumer or a transient publish can have lost the message.
  func clientsCanLose(_ missing: MissingMessage) -> Bool {
    guard passedOver(missing) == nil else { return false }
    if allowance.isTransient, let lastStop, missing.invokedAt <= lastStop { return true }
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
