import DequeModule

/// How many records a journal has taken since it was opened: what waits for a record to be
/// durable waits for its mark.
package struct JournalMark: Hashable, Comparable, Sendable {
  /// The number of records.
  package var count: UInt64

  /// What was in the journal when it was opened. It is durable after the first sync, not before.
  package static let recovered = JournalMark(count: 0)

  /// In the order of the journal.
  package static func < (lhs: JournalMark, rhs: JournalMark) -> Bool { lhs.count < rhs.count }
}

/// Actions that must not be seen outside before what they tell of is on disk.
///
/// This is the one place where a node keeps its promises back: confirms, votes and answers to
/// appends all go through it.
package struct Durable<Action: Sendable>: Sendable {
  private var waiting: Deque<(mark: JournalMark, action: Action)> = []

  /// Nothing waits.
  package init() {}

  /// How many actions wait.
  package var count: Int { waiting.count }

  /// Keeps an action back until the records up to `mark` are durable. Actions leave in the order
  /// in which they came, so that none overtakes another.
  package mutating func hold(_ action: Action, until mark: JournalMark) {
    waiting.append((mark, action))
  }

  /// Lets go what waits for no more than `durable`; nil stands for nothing at all.
  package mutating func release(upTo durable: JournalMark?, into actions: inout [Action]) {
    guard let durable else { return }
    while let first = waiting.first, first.mark <= durable {
      actions.append(first.action)
      waiting.removeFirst()
    }
  }
}
