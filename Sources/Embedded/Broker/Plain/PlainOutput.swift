import Environment

/// What follows from commands to plain queues: what may be done at once, what is to be written, and
/// what has to wait until that is durable.
package struct PlainOutput: Hashable, Sendable {
  /// To be done at once.
  package var effects: [QueueEffect] = []
  /// For the journal, in order.
  package private(set) var records: [JournalRecord] = []
  /// To be done when the records are durable.
  package private(set) var held: [QueueEffect] = []
  /// For the mirrors of a master, in order.
  var changes: [MasterChange] = []

  /// Nothing.
  package init() {}

  /// Gives the records to the journal, and keeps what waits for them in `durable`. `effects` stay.
  package mutating func write(
    to journal: inout Journal, holding durable: inout Durable<QueueEffect>
  ) {
    var mark = journal.last
    for record in records { mark = journal.append(record) }
    for effect in held { durable.hold(effect, until: mark) }
    records.removeAll(keepingCapacity: true)
    held.removeAll(keepingCapacity: true)
  }

  mutating func record(_ message: QueuedMessage, of group: UInt32, then effect: QueueEffect) {
    let expiry = UInt64(bitPattern: message.expiry.nanoseconds)
    records.append(
      JournalRecord(
        group: group, .message(number: message.number), tag: expiry, payload: message.payload))
    held.append(effect)
  }

  /// That a message is no longer needed; neighbours become one record.
  mutating func forget(_ number: UInt64, of group: UInt32) {
    if let last = records.last, last.group == group, case .dropped(let numbers) = last.kind,
      numbers.upperBound + 1 == number
    {
      records[records.count - 1].kind = .dropped(numbers.lowerBound...number)
    } else {
      records.append(JournalRecord(group: group, .dropped(number...number)))
    }
  }
}
