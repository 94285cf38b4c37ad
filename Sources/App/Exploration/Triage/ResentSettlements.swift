import Environment
import Harness
import Judging
import Operations

/// The sign of `resent-settlement`: a consumer cancelled, and subscribed again while a failure kept
/// the queue from answering. Its channel then sends the old subscription's settlements again.
struct ResentSettlements {
  /// The time in which the channel learns of the new leader, and sends them.
  private static let resending = Duration.seconds(1)

  /// What such a consumer received until then.
  private(set) var messages: Set<MessageID> = []

  init(of queue: QueueID, in events: [TimedEvent], under failures: FaultEffects) {
    var owners: [SessionID: ClientID] = [:]
    var cancelled: Set<ClientID> = []
    var consumes: [OperationID: (client: ClientID, at: Instant)] = [:]
    var exposedUntil: [ClientID: Instant] = [:]
    for timed in events {
      switch timed.event {
      case .sessionOpened(let opening):
        owners[opening.session] = opening.client
        cancelled.remove(opening.client)
        exposedUntil[opening.client] = nil
      case .invoked(let call) where call.queue == queue:
        if call.action == .cancel { cancelled.insert(call.client) }
        if case .consume = call.action, cancelled.contains(call.client) {
          consumes[call.operation] = (call.client, timed.at)
        }
      case .completed(let operation, .ok):
        guard let (client, since) = consumes.removeValue(forKey: operation) else { continue }
        // A failure that began earlier did not affect a consume that was answered soon.
        let isSlow = timed.at - since >= Self.resending
        guard
          failures.during(from: since, to: timed.at).contains(where: { isSlow || $0.from >= since })
        else { continue }
        exposedUntil[client] = timed.at + Self.resending
      case .delivered(let delivery) where delivery.queue == queue:
        guard let client = owners[delivery.receipt.session], let end = exposedUntil[client],
          timed.at <= end
        else { continue }
        messages.insert(delivery.receipt.message)
      default: break
      }
    }
  }
}
