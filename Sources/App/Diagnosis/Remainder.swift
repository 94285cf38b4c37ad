import Operations

/// What a failed drain has left in a queue.
struct Remainder {
  /// The confirmed messages that no consumer has finished.
  let candidates: [MessageID]
  /// Those that a delivery limit can have dropped, because they were delivered.
  var droppable: Set<MessageID> = []
  /// How many messages the queue still held; nil if that is not known.
  var count: Int?

  /// Another queue can have delivered the same message, which does not count towards this limit.
  mutating func allowForDeliveryLimit(of queue: QueueID, in events: [TimedEvent]) {
    for timed in events {
      guard case .delivered(let delivery) = timed.event, delivery.queue == queue else { continue }
      droppable.insert(delivery.receipt.message)
    }
  }

  /// Whether these messages can be all that was left.
  func consists(of messages: Set<MessageID>) -> Bool {
    let found = candidates.count(where: messages.contains)
    return found > 0 && found >= min(candidates.count, count ?? .max)
      && candidates.allSatisfy { messages.contains($0) || droppable.contains($0) }
  }
}
