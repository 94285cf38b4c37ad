import Applications
import Environment
import Harness
import Operations

/// Finds the deliveries that one program holds or rejects for ever, while it acks others.
struct UnsettledDeliveries {
  private struct Held {
    let queue: QueueID
    let since: Instant
    let isRedelivered: Bool
  }

  private struct Rejections {
    let queue: QueueID
    var pace = Pace()
    var isRequeued = true
  }

  private static let maxRejected = 10_000

  private var held: [DeliveryTag: Held] = [:]
  private var rejected: [MessageID: Rejections] = [:]
  /// By queue: the receipt of the newest delivery that it has acked.
  private var newestAcked: [QueueID: Instant] = [:]
  private var longestHold = Duration.zero
  /// Whether it kept deliveries for later before any fault, as for a scheduled task.
  private var parksDeliveries = false

  mutating func receive(
    _ key: DeliveryTag, from queue: QueueID, isRedelivered: Bool, at now: Instant
  ) {
    held[key] = Held(queue: queue, since: now, isRedelivered: isRedelivered)
  }

  mutating func settle(
    _ key: DeliveryTag, _ message: MessageID?, as kind: SettlementKind, at now: Instant
  ) {
    guard let delivery = held.removeValue(forKey: key) else { return }
    longestHold = max(longestHold, now - delivery.since)
    if kind == .ack {
      newestAcked[delivery.queue] = max(newestAcked[delivery.queue] ?? .zero, delivery.since)
    } else if let message {
      if rejected.count >= Self.maxRejected { rejected = rejected.filter { $1.pace.count > 1 } }
      guard rejected.count < Self.maxRejected || rejected[message] != nil else { return }
      rejected[message, default: Rejections(queue: delivery.queue)].pace.add(at: now)
      rejected[message]?.isRequeued = kind != .discard
    }
  }

  /// Any program has acked it.
  mutating func forget(_ message: MessageID) {
    if !rejected.isEmpty { rejected[message] = nil }
  }

  /// The delivery went back to its queue with its channel.
  mutating func abandon(_ key: DeliveryTag) { held[key] = nil }

  func holdsAny(from queue: QueueID) -> Bool { held.values.contains { $0.queue == queue } }

  mutating func noteFirstFault(at now: Instant) {
    parksDeliveries = !overtaken(before: now.earlier(by: .seconds(1))).isEmpty
  }

  /// The deliveries that it has held since before an instant, although it has acked later ones.
  private func overtaken(before instant: Instant) -> [Held] {
    held.values.filter { $0.since < min(instant, newestAcked[$0.queue] ?? .zero) }
  }

  func trouble(at now: Instant, name: (QueueID) -> String) -> ProgramWatch.Trouble? {
    let patience = max(ProgramWatch.ackPatience, longestHold * 2)
    let old = overtaken(before: now.earlier(by: patience))
    if let oldest = old.min(by: { $0.since < $1.since }) {
      // It may be a long or a scheduled task.
      let isCertain = !parksDeliveries && old.contains(where: \.isRedelivered)
      return ProgramWatch.Trouble(
        kind: isCertain ? .neverConsumedAgain : .unknownRecovery,
        since: oldest.since,
        text: "it has held \(old.count) of the deliveries from \(name(oldest.queue)) since "
          + "\(oldest.since.inSeconds), while it acked later ones", grace: longestHold * 3,
        cause: .missingAcks)
    }
    let loops = rejected.values.filter {
      $0.pace.isSustained && now - $0.pace.last < $0.pace.patience
        && $0.pace.last - $0.pace.first > ProgramWatch.ackPatience / 2
    }
    guard let oldest = loops.min(by: { $0.pace.first < $1.pace.first }) else { return nil }
    // A retry queue may give up after some attempts.
    return ProgramWatch.Trouble(
      kind: oldest.isRequeued ? .neverConsumedAgain : .unknownRecovery, since: oldest.pace.first,
      text: "it has rejected the same message from \(name(oldest.queue)) \(oldest.pace.count) "
        + "times since \(oldest.pace.first.inSeconds), and never acked it", cause: .missingAcks)
  }
}
