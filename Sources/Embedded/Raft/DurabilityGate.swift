/// Counts a member's writes.
package struct WriteNumber: Hashable, Comparable, Sendable {
  /// How many writes there were up to this one since the member started.
  package let number: Int

  /// The write `number`.
  package init(_ number: Int) {
    self.number = number
  }

  /// In the order of the writes.
  package static func < (lhs: WriteNumber, rhs: WriteNumber) -> Bool {
    lhs.number < rhs.number
  }
}

/// The one place that knows what is on disk: a promise leaves it only when every write that was
/// asked for before the promise has been reported as durable.
///
/// Votes, answers to a leader, and requests for votes are promises. So is what a member promises to
/// itself: its own vote, and its own copy of the entries that it sends as the leader; these come
/// back to it in the same way, and no majority counts a member that has not written yet.
struct DurabilityGate<Command: Sendable & Equatable>: Sendable {
  typealias Message = RaftMessage<Command>

  /// Messages to others that wait at once. More are dropped, as a network would.
  static var maximumHeld: Int { 4_096 }

  private let planted: PlantedRaftBugs
  private var issued = WriteNumber(0)
  private var durable = WriteNumber(0)
  private var held: [(after: WriteNumber, message: Message)] = []

  init(planted: PlantedRaftBugs) {
    self.planted = planted
  }

  mutating func write(_ write: RaftWrite<Command>, into actions: inout [RaftAction<Command>]) {
    if case .vote = write, planted.contains(.voteNotPersisted) { return }
    issued = WriteNumber(issued.number + 1)
    actions.append(.write(issued, write))
  }

  /// Keeps `message` until all writes so far are durable; `released()` gives it back then.
  mutating func hold(_ message: Message) {
    if held.count >= Self.maximumHeld, message.to != message.from { return }
    var last = issued
    if case .appended = message.body, planted.contains(.answerBeforePersisted) { last = durable }
    held.append((last, message))
  }

  mutating func persisted(upTo number: WriteNumber) {
    durable = max(durable, min(number, issued))
  }

  /// The promises that may be given now, in the order in which they were made.
  mutating func released() -> [Message] {
    guard let first = held.first, first.after <= durable else { return [] }
    let count = held.firstIndex { $0.after > durable } ?? held.count
    let messages = held[..<count].map { $0.message }
    held.removeFirst(count)
    return messages
  }
}
