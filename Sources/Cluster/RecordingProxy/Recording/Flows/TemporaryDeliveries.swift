import DequeModule
import Operations

/// The unacked deliveries of one channel from queues that are not followed. They count for their
/// flows once they are acked.
struct TemporaryDeliveries {
  private struct Unacked: UnackedDelivery {
    let tag: UInt64
    let destinations: [Flow.Destination]
    let subscription: SessionID?
  }

  private static let maxUnacked = 100_000

  private var unacked: Deque<Unacked> = []

  mutating func receive(
    _ tag: UInt64, for destinations: [Flow.Destination], on subscription: SessionID?
  ) {
    if unacked.count == Self.maxUnacked { unacked.removeFirst() }
    unacked.append(Unacked(tag: tag, destinations: destinations, subscription: subscription))
  }

  mutating func settle(
    _ tag: UInt64, multiple: Bool, as kind: SettlementKind, by program: Int, _ run: inout Recording
  ) {
    let settled = unacked.settled(by: tag, multiple: multiple)
    for delivery in unacked[settled] where kind == .ack {
      for destination in delivery.destinations {
        run.count(.consuming(from: destination), of: program, on: delivery.subscription)
      }
    }
    unacked.removeSubrange(settled)
  }
}
