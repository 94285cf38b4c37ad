import Environment
import Harness
import Judging
import Operations

/// A sign of `resent-settlement`: a failure delayed a consumer's cancel, and deliveries came with
/// the answer to its next consume. If they were for the former subscription, the channel takes the
/// first ones of the new subscription for duplicates.
enum LateDeliveries {
  private static let delay = Duration.milliseconds(200)
  private static let nearness = Duration.milliseconds(20)

  static func occur(in queue: QueueID, _ events: [TimedEvent], under failures: FaultEffects) -> Bool
  {
    var clients: [SessionID: ClientID] = [:]
    var calls: [OperationID: (call: Invocation, at: Instant)] = [:]
    var delayed: Set<ClientID> = []
    var resubscribed: [ClientID: Instant] = [:]
    for timed in events {
      switch timed.event {
      case .sessionOpened(let opening):
        clients[opening.session] = opening.client
        delayed.remove(opening.client)
      case .invoked(let call) where call.queue == queue: calls[call.operation] = (call, timed.at)
      case .completed(let operation, .ok):
        guard let (call, since) = calls.removeValue(forKey: operation) else { continue }
        if call.action == .cancel, since + delay <= timed.at,
          failures.occur(from: since, to: timed.at)
        {
          delayed.insert(call.client)
        } else if case .consume = call.action, delayed.remove(call.client) != nil {
          resubscribed[call.client] = timed.at
        }
      case .delivered(let delivery) where delivery.queue == queue:
        let answer = clients[delivery.receipt.session].flatMap { resubscribed[$0] }
        if let answer, timed.at <= answer + nearness { return true }
      default: break
      }
    }
    return false
  }
}
