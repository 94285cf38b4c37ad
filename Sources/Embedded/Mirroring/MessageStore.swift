import Environment
import DequeModule

/// The messages of a mirror or a stopped replica, ready and unacknowledged alike, by number.
struct MessageStore: Sendable {
  private(set) var messages: Deque<MirroredMessage> = []
  private(set) var bytes = 0

  init(_ messages: [MirroredMessage] = []) {
    self.messages = Deque(messages)
    bytes = messages.reduce(0) { $0 + $1.payload.count }
  }

  var count: Int { messages.count }

  /// Adds a message in place of any with the same number.
  mutating func insert(_ message: MirroredMessage) {
    if let last = messages.last, last.number >= message.number {
      _ = remove(message.number...message.number)
      let index = messages.firstPlace { $0.number < message.number }
      messages.insert(message, at: index)
    } else {
      messages.append(message)
    }
    bytes += message.payload.count
  }

  /// Removes a range of numbers. Cheap near the head, where consumers acknowledge.
  mutating func remove(_ numbers: ClosedRange<UInt64>) -> (count: Int, hasPersistent: Bool) {
    let start = messages.firstPlace { $0.number < numbers.lowerBound }
    var end = start
    var hasPersistent = false
    while end < messages.count, messages[end].number <= numbers.upperBound {
      bytes -= messages[end].payload.count
      hasPersistent = hasPersistent || messages[end].isPersistent
      end += 1
    }
    messages.removeSubrange(start..<end)
    return (end - start, hasPersistent)
  }

  mutating func removeAll() -> [MirroredMessage] {
    defer { self = MessageStore() }
    return Array(messages)
  }

  /// The messages outside `ranges`, which are in ascending order.
  func messages(outside ranges: [ClosedRange<UInt64>]) -> [MirroredMessage] {
    Array(messages).filter { message in
      let index = ranges.firstPlace { $0.upperBound < message.number }
      return index == ranges.count || !ranges[index].contains(message.number)
    }
  }
}

extension [ClosedRange<UInt64>] {
  /// Appends a number, extending the last range if it is adjacent.
  package mutating func appendNumber(_ number: UInt64) {
    if let last, last.upperBound + 1 == number {
      self[count - 1] = last.lowerBound...number
    } else {
      append(number...number)
    }
  }
}
