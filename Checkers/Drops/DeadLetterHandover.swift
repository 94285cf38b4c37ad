import Environment
import Harness
import Operations

/// Decides which missing messages at-most-once dead-lettering explains; instants in nanoseconds.
///
/// The broker publishes such a dead letter without waiting for a confirm, so a node failure can
/// lose it. That explains only a message that left its queue as a dead letter while nodes may have
/// been failing. A consumer's discard is evidence of that. A TTL or a limit is not: the failure may
/// as well have lost the message before it was due.
struct DeadLetterHandover {
  /// How long a dead letter may take to reach the disk of its queue while nothing fails.
  private static let transit: Int64 = 5_000_000_000

  /// The limits at which the queue dead-letters.
  let source: QueueAllowance
  let log: DropLog

  func explain(_ missing: MissingMessage, discardedAt: Int64?) -> ExemptionCount? {
    guard !log.nodeDisturbance.isNone else { return nil }
    let settledAt = log.recoveredAt.map { $0 + source.detectionTime.nanoseconds } ?? .max
    if let discardedAt {
      guard log.nodeDisturbance.from <= discardedAt + Self.transit, discardedAt <= settledAt else {
        return nil
      }
      return ExemptionCount(.deadLetterHandover, count: 1, hasEvidence: true)
    }
    guard missing.invokedAt <= settledAt, canBeDeadLettered(missing) else { return nil }
    return ExemptionCount(.deadLetterHandover, count: 1, hasEvidence: false)
  }

  private func canBeDeadLettered(_ missing: MissingMessage) -> Bool {
    let stay = Duration.nanoseconds(missing.goneAt - missing.invokedAt)
    if source.canExpire(within: stay, isDisturbed: true) { return true }
    let exposure = log.queues[missing.path[0]]
    if source.policy.dropsHead, exposure.traces.count > (source.capacity ?? .max) { return true }
    guard let limit = source.policy.deliveryLimit else { return false }
    let seen = exposure.places[missing.message].map { exposure.traces[$0].deliveries } ?? 0
    return seen + exposure.interruptions.count + exposure.unansweredDequeues.count > limit
  }
}
