import Environment
import Harness
import Operations

/// A sign of `forgotten-consumer`: a channel takes messages of the new queue without passing them
/// on, and they return with the `redelivered` flag when it closes.
struct ForgottenDeliveries {
  /// The messages that first arrived with that flag after such a channel had closed.
  private(set) var messages: Set<MessageID> = []

  init(of queue: QueueID, in events: [TimedEvent]) {
    var current: [ClientID: SessionID] = [:]
    var subscribed: Set<SessionID> = []
    // The sessions that were subscribed at a delete, and have been silent since.
    var forgotten: Set<SessionID> = []
    var (waiting, released) = (Set<MessageID>(), Set<MessageID>())
    for timed in events {
      switch timed.event {
      case .sessionOpened(let opening): current[opening.client] = opening.session
      case .sessionLost(let session, _):
        subscribed.remove(session)
        if forgotten.remove(session) != nil { released.formUnion(waiting) }
      case .invoked(let call) where call.queue == queue:
        if case .publish(let message) = call.action { waiting.insert(message) }
        guard let session = current[call.client] else { continue }
        if case .consume = call.action {
          subscribed.insert(session)
          forgotten.remove(session)
        }
        if call.action == .cancel { subscribed.remove(session) }
      case .broker(let seen) where seen.queue == queue:
        guard case .churn(let operation)? = seen.evidence, operation.byOperator?.action == .delete,
          operation.stage == .invoke
        else { continue }
        (forgotten, waiting) = (subscribed, [])
      default:
        guard let receipt = timed.event.anyReceipt else { continue }
        if waiting.remove(receipt.message) != nil { forgotten.remove(receipt.session) }
        if released.remove(receipt.message) != nil, receipt.redelivered {
          messages.insert(receipt.message)
        }
      }
    }
  }
}
