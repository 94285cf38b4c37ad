import Environment

/// A dead letter that has to reach all its queues before its own forgets it.
struct PendingLetter: Sendable {
  var sequence: UInt64
  var queue: UInt32
  var number: UInt64
  /// Whether all its queues have it. It stays here until its own has forgotten it, which takes an
  /// agreement: else it would be sent again meanwhile.
  var hasArrived = false
}

/// The dead letters that a node is publishing.
///
/// An at-least-once dead letter stays in its quorum queue until every target confirms it. An
/// at-most-once one waits in memory for a leaderless quorum target, and is dropped if its own node
/// or a classic target's is down. Cycles without a rejection are dropped.
struct DeadLetters: Sendable {
  /// At-least-once dead letters, each of them once.
  private(set) var pending: [PendingLetter] = []
  /// Dropped messages that wait until the node is ready and knows their dead-letter exchange.
  private var unrouted: [(message: QueuedMessage, queue: UInt32)] = []

  /// When the next dead letter may be logged.
  var nextLogLine = Instant(nanoseconds: .min)

  var unroutedBytes: Int { unrouted.reduce(0) { $0 + $1.message.payload.count } }

  mutating func addUnrouted(_ message: QueuedMessage, from queue: UInt32) {
    unrouted.append((message: message, queue: queue))
  }

  mutating func takeUnrouted() -> [(message: QueuedMessage, queue: UInt32)] {
    defer { unrouted = [] }
    return unrouted
  }

  func isPending(_ number: UInt64, of queue: UInt32) -> Bool {
    pending.contains { $0.queue == queue && $0.number == number }
  }

  mutating func add(_ letter: PendingLetter) {
    precondition(letter.sequence > (pending.last?.sequence ?? 0), "sequences must increase")
    pending.append(letter)
  }

  /// Records the outcome of a publish, and returns the letter if it has arrived. A rejected letter
  /// is forgotten, so that it is forwarded again.
  mutating func settle(_ sequence: UInt64, isAccepted: Bool) -> PendingLetter? {
    guard let place = pending.firstIndex(where: { $0.sequence == sequence }) else { return nil }
    guard isAccepted else {
      pending.remove(at: place)
      return nil
    }
    pending[place].hasArrived = true
    return pending[place]
  }

  mutating func removeArrived(where isDone: (PendingLetter) -> Bool) {
    pending.removeAll { $0.hasArrived && isDone($0) }
  }
}
