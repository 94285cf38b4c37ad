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
  /// The limits at which the queue dead-letters.
  private let source: QueueAllowance
  private let log: DropLog
  /// What can lose or delay a dead letter on its way.
  private let hazards: (failures: FaultEffects, delays: FaultEffects)

  /// `ends` are the scopes of the queue and of its dead-letter queue.
  init(source: QueueAllowance, between ends: [EffectScope], log: DropLog) {
    self.source = source
    self.log = log
    // No link carries the dead letters between classic queues on one node.
    let homes = ends.contains(where: \.nodes.isEmpty) ? nil : ends.flatMap(\.nodes)
    let scopes = ends.map {
      EffectScope(type: $0.type, queue: $0.queue, nodes: $0.nodes, peers: homes)
    }
    hazards = log.faults.handover(from: source, between: scopes, of: log)
  }

  func explain(_ missing: MissingMessage, discardedAt: Int64?) -> ExemptionCount? {
    guard let discardedAt = discardedAt.map(Instant.init(nanoseconds:)) else {
      let mayBeLost = hazards.failures.occur(
        from: Instant(nanoseconds: missing.invokedAt), to: Instant(nanoseconds: missing.goneAt))
      guard mayBeLost, canBeDeadLettered(missing) else { return nil }
      return ExemptionCount(.deadLetterHandover, count: 1, hasEvidence: false)
    }
    let causes = hazards.failures.during(
      from: discardedAt, to: hazards.delays.arrival(ofSentAt: discardedAt))
    if causes.isEmpty { return nil }
    return ExemptionCount(
      .deadLetterHandover, count: 1, hasEvidence: causes.contains { $0.verified != nil })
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
