import Environment
import Harness
import Judging
import Operations

/// The sign of `resent-settlement`: a consumer cancelled, and subscribed again while a failure or a
/// change of leader kept the queue from answering. Its channel then sends the old subscription's
/// settlements again.
struct ResentSettlements {
  /// The time in which the channel learns of the new leader, and sends them.
  private static let resending = Duration.seconds(1)

  /// What such a consumer received until then, and what was acked meanwhile without a delivery.
  private(set) var messages: Set<MessageID> = []

  /// `acks` has the times at which the queue removed undelivered messages as acked.
  init(
    of queue: QueueID, in events: [TimedEvent], under failures: FaultEffects,
    acks: [(message: MessageID, at: Instant)] = []
  ) {
    var owners: [SessionID: ClientID] = [:]
    var cancelled: Set<ClientID> = []
    var cancels: [OperationID: (client: ClientID, at: Instant)] = [:]
    var cancelWaits: [ClientID: ClosedRange<Instant>] = [:]
    var consumes: [OperationID: (client: ClientID, at: Instant)] = [:]
    var exposedUntil: [ClientID: Instant] = [:]
    for timed in events {
      switch timed.event {
      case .sessionOpened(let opening):
        owners[opening.session] = opening.client
        cancelled.remove(opening.client)
        exposedUntil[opening.client] = nil
      case .invoked(let call) where call.queue == queue:
        if call.action == .cancel {
          cancelled.insert(call.client)
          cancels[call.operation] = (call.client, timed.at)
        }
        if case .consume = call.action, cancelled.contains(call.client) {
          // A channel that waits for the answer to a cancel does not notice the new leader.
          let wait = cancelWaits[call.client].flatMap {
            timed.at <= $0.upperBound + Self.resending ? $0 : nil
          }
          consumes[call.operation] = (call.client, wait?.lowerBound ?? timed.at)
        }
      case .completed(let operation, .ok):
        if let (client, since) = cancels.removeValue(forKey: operation) {
          cancelWaits[client] = since...timed.at
        }
        guard let (client, since) = consumes.removeValue(forKey: operation) else { continue }
        // A failure that began long before did not affect a consume that was answered soon.
        let isSlow = timed.at - since >= Self.resending
        let meanwhile = failures.during(from: since, to: timed.at)
        guard meanwhile.contains(where: { isSlow || $0.from + Self.resending >= since }) else {
          continue
        }
        let exposure = since...timed.at + Self.resending
        exposedUntil[client] = exposure.upperBound
        messages.formUnion(acks.filter { exposure.contains($0.at) }.map(\.message))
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
