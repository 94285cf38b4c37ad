package import Operations

/// Shows the checkers a message that moved between queues as if it had stayed in the first.
///
/// Only the delivery that ended its way remains, and none if it is missing. So a retry is neither a
/// duplicate nor a drop, and the account has one place for each confirm.
package struct FoldedHistory: Sendable {
  /// By message: its first queue, and the number of the receipt that remains.
  private var moved: [MessageID: (queue: QueueID, receipt: UInt32?)] = [:]
  private var hidden: Set<DeliveryTag> = []
  private var receipts: UInt32 = 0

  package var isNeeded: Bool { !moved.isEmpty }

  mutating func fold(_ trail: MessageTrail, isConsumed: Bool) {
    moved[trail.id] = (trail.queue, isConsumed ? trail.ackedReceipt : nil)
  }

  /// Takes the next events; it must get all, from the first on.
  package mutating func fold(_ events: Span<TimedEvent>) -> [TimedEvent] {
    var folded: [TimedEvent] = []
    folded.reserveCapacity(events.count)
    for index in events.indices {
      let timed = events[index]
      switch timed.event {
      case .delivered(let delivery):
        if !replace(delivery.receipt, timed, in: &folded) { folded.append(timed) }
      case .completed(let operation, .ok(.message(let receipt))):
        let isReplaced = replace(receipt, timed, in: &folded)
        folded.append(
          isReplaced ? TimedEvent(at: timed.at, .completed(operation, .ok(.empty))) : timed)
      case .settled(let settlement):
        let tag = DeliveryTag(session: settlement.session, number: settlement.tag)
        if hidden.remove(tag) == nil { folded.append(timed) }
      default: folded.append(timed)
      }
    }
    return folded
  }

  /// Returns false for a message that has not moved.
  private mutating func replace(
    _ receipt: Receipt, _ timed: TimedEvent, in folded: inout [TimedEvent]
  )
    -> Bool
  {
    receipts += 1
    guard let (queue, kept) = moved[receipt.message] else { return false }
    if kept == receipts {
      folded.append(TimedEvent(at: timed.at, .delivered(Delivery(queue: queue, receipt: receipt))))
    } else {
      hidden.insert(DeliveryTag(session: receipt.session, number: receipt.tag))
    }
    return true
  }
}
