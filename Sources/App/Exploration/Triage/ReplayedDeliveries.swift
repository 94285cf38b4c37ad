import Environment
import Harness
import Judging
import Operations

/// A sign of `deliveries-from-snapshot`: a session received a message twice.
/// In between, it had subscribed again, and its node's replica had restarted or installed a
/// snapshot.
struct ReplayedDeliveries {
  private struct Delivery: Hashable {
    let session: SessionID
    let message: MessageID
  }

  /// A channel may pass on a delivery after its replica has restarted, and the clocks may differ.
  private static let margin = Duration.milliseconds(250)

  private(set) var messages: Set<MessageID> = []

  init(of queue: QueueID, in events: [TimedEvent], replays: [(node: NodeID, at: Instant)]) {
    var owners: [SessionID: SessionOpening] = [:]
    var subscriptions: [ClientID: Instant] = [:]
    var firstReceipts: [Delivery: Instant] = [:]
    for timed in events {
      switch timed.event {
      case .sessionOpened(let opening): owners[opening.session] = opening
      case .invoked(let call) where call.queue == queue:
        if case .consume = call.action { subscriptions[call.client] = timed.at }
      case .delivered(let delivered) where delivered.queue == queue:
        let receipt = delivered.receipt
        let delivery = Delivery(session: receipt.session, message: receipt.message)
        guard let first = firstReceipts[delivery] else {
          firstReceipts[delivery] = timed.at
          continue
        }
        guard let owner = owners[receipt.session], subscriptions[owner.client] ?? .always >= first
        else { continue }
        let between = first.earlier(by: Self.margin)...timed.at + Self.margin
        if replays.contains(where: { $0.node == owner.node && between.contains($0.at) }) {
          messages.insert(receipt.message)
        }
      default: break
      }
    }
  }
}
