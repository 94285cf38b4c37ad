import Environment
import Harness
import Judging
import Operations

/// A sign of `lost-deliveries`: a consumer cancelled before a later delivery could reveal those
/// that its channel had missed in a failure. They stay with the cancelled consumer.
struct SilentSubscriptions {
  /// Those that were published between a consumer's last message and the answer to such a cancel.
  private(set) var messages: Set<MessageID> = []

  /// `isExposed` selects the nodes that have no replica.
  init(
    of queue: QueueID, in events: [TimedEvent], under failures: FaultEffects,
    isExposed: (NodeID) -> Bool
  ) {
    var owners: [SessionID: ClientID] = [:]
    var nodes: [ClientID: NodeID] = [:]
    var published: [MessageID: Instant] = [:]
    var last: [ClientID: (at: Instant, publishedAt: Instant)] = [:]
    // When the newest message was published that the queue has delivered.
    var newest = Instant.zero
    var cancels: [OperationID: ClientID] = [:]
    for timed in events {
      switch timed.event {
      case .sessionOpened(let opening):
        (owners[opening.session], nodes[opening.client]) = (opening.client, opening.node)
      case .invoked(let call) where call.queue == queue:
        if case .publish(let message) = call.action { published[message] = timed.at }
        if case .consume = call.action { last[call.client] = (timed.at, newest) }
        if call.action == .cancel, nodes[call.client].map(isExposed) == true {
          cancels[call.operation] = call.client
        }
      case .delivered(let delivery) where delivery.queue == queue:
        guard let client = owners[delivery.receipt.session] else { continue }
        let publishedAt = published[delivery.receipt.message] ?? .zero
        (last[client], newest) = ((timed.at, publishedAt), max(newest, publishedAt))
      case .completed(let operation, .ok):
        guard let client = cancels.removeValue(forKey: operation), let since = last[client],
          failures.occur(from: since.at, to: timed.at)
        else { continue }
        // Publishers on different nodes overtake each other.
        let start = since.publishedAt.earlier(by: .seconds(1))
        messages.formUnion(published.lazy.filter { $0.value >= start }.map(\.key))
      default: break
      }
    }
  }
}
