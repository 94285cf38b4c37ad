import Environment
import Harness
import Operations

extension RecordBuilder {
  /// Makes a queue owe the publishes without confirms that preceded an orderly close.
  ///
  /// The broker answers a close once the channel has handed its messages to their queues. Nothing
  /// says when they are stored, so a disturbance soon afterwards may still lose them, and a full
  /// queue rejects them silently.
  mutating func promiseClosedPublishes() {
    if closedPublishes.isEmpty { return }
    let effects = record.faults.effects
    let hazards = record.header.queues.map {
      effects.only(.disturbances, in: EffectScope(consumersOf: $0))
    }
    let drain = record.timeline.last { $0.event.event == .phase(.drain) }?.event.at ?? .never
    for message in closedPublishes.map({ record.messages[Int($0)] }) {
      let id = record.queues[Int(message.queue)].id
      let closedAt = Instant(nanoseconds: message.endedAt)
      guard record.criteria.allowance(of: id)?.policy.rejectsPublishes != true,
        !hazards[Int(message.queue)].occur(
          from: Instant(nanoseconds: message.invokedAt), to: closedAt + FaultEffects.transit)
      else { continue }
      let enqueuedBy = max(closedAt, min(closedAt + .seconds(1), drain))
      record.lateConfirms.append(
        LateConfirm(message: message.message, queue: id, at: enqueuedBy, isClose: true))
    }
  }
}
