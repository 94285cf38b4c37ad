import Environment
import Harness
import Judging
import Operations

/// The signs of `deliveries-from-snapshot`: a message came twice. In between, the replica on the
/// node of its first receiver had restarted or installed a snapshot.
struct ReplayedDeliveries {
  private struct Hold {
    let since: Instant
    let owner: SessionOpening
    let isOfGet: Bool
  }

  /// A channel may pass on a delivery after its replica has restarted, and the clocks may differ.
  private static let margin = Duration.milliseconds(250)

  /// One session received them twice, and had subscribed again in between.
  private(set) var repeated: Set<MessageID> = []
  /// Their channel had no consumer for them, as after a `basic.get` or a cancel, and so requeued
  /// them.
  private(set) var requeued: Set<MessageID> = []

  init(of queue: QueueID, in events: [TimedEvent], replays: [(node: NodeID, at: Instant)]) {
    var owners: [SessionID: SessionOpening] = [:]
    var subscriptions: [ClientID: Instant] = [:]
    var cancels: [ClientID: Instant] = [:]
    var gets: Set<OperationID> = []
    var holds: [MessageID: [Hold]] = [:]
    for timed in events {
      var isOfGet = false
      switch timed.event {
      case .sessionOpened(let opening): owners[opening.session] = opening
      case .invoked(let call) where call.queue == queue:
        switch call.action {
        case .consume: subscriptions[call.client] = timed.at
        case .cancel: cancels[call.client] = timed.at
        case .get: gets.insert(call.operation)
        default: break
        }
      case .completed(let operation, _) where gets.remove(operation) != nil: isOfGet = true
      case .delivered(let delivered) where delivered.queue == queue: break
      default: continue
      }
      guard let receipt = timed.event.anyReceipt, let owner = owners[receipt.session] else {
        continue
      }
      for hold in holds[receipt.message] ?? [] {
        let between = hold.since.earlier(by: Self.margin)...timed.at + Self.margin
        guard replays.contains(where: { $0.node == hold.owner.node && between.contains($0.at) })
        else { continue }
        let client = hold.owner.client
        if hold.owner.session == owner.session, subscriptions[client] ?? .always >= hold.since {
          repeated.insert(receipt.message)
        } else if hold.isOfGet || cancels[client] ?? .always >= hold.since {
          requeued.insert(receipt.message)
        }
      }
      holds[receipt.message, default: []].append(
        Hold(since: timed.at, owner: owner, isOfGet: isOfGet))
    }
  }
}
