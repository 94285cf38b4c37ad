import DequeModule
import Operations

/// The unacked deliveries of one channel from queues that are not followed. They count for their
/// flows once they are acked.
struct TemporaryDeliveries {
  private struct Unacked: UnackedDelivery {
    let tag: UInt64
    let exchange: String
    let subscription: SessionID?
  }

  private static let maxUnacked = 100_000

  private var unacked: Deque<Unacked> = []

  mutating func receive(_ tag: UInt64, through exchange: String, on subscription: SessionID?) {
    if unacked.count == Self.maxUnacked { unacked.removeFirst() }
    unacked.append(Unacked(tag: tag, exchange: exchange, subscription: subscription))
  }

  mutating func settle(
    _ tag: UInt64, multiple: Bool, as kind: SettlementKind, by program: Int, _ run: inout Recording
  ) {
    let settled = unacked.settled(by: tag, multiple: multiple)
    for delivery in unacked[settled] where kind == .ack {
      let key = Flow.Key.consuming(from: .temporary(exchange: delivery.exchange))
      run.count(key, of: program, on: delivery.subscription)
    }
    unacked.removeSubrange(settled)
  }
}
