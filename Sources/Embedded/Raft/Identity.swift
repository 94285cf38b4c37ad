/// One replica of one group.
///
/// A replica that lost what it had written, or went back to an older disk, comes again under a new
/// number: nobody counts the votes and answers of the new one until it is added, and nobody answers
/// to the old number any more.
package struct MemberID: Hashable, Comparable, Sendable {
  /// The number, given once and never again in this group.
  package let number: UInt64

  /// The member `number`.
  package init(_ number: UInt64) {
    self.number = number
  }

  /// By number.
  package static func < (lhs: MemberID, rhs: MemberID) -> Bool {
    lhs.number < rhs.number
  }
}

/// A time with at most one leader.
package struct Term: Hashable, Comparable, Sendable {
  /// The count of terms before this one.
  package let number: Int

  /// Before any election.
  package static let zero = Term(0)

  /// The term `number`.
  package init(_ number: Int) {
    self.number = number
  }

  /// Earlier terms first.
  package static func < (lhs: Term, rhs: Term) -> Bool {
    lhs.number < rhs.number
  }

  var next: Term { Term(number + 1) }
}

/// The place of an entry in the log; the first entry has 1.
package struct LogIndex: Hashable, Comparable, Sendable {
  /// The count of entries up to this one.
  package let number: Int

  /// Before the first entry.
  package static let zero = LogIndex(0)

  /// The place `number`.
  package init(_ number: Int) {
    self.number = number
  }

  /// Earlier places first.
  package static func < (lhs: LogIndex, rhs: LogIndex) -> Bool {
    lhs.number < rhs.number
  }

  /// The place `count` entries later.
  package static func + (index: LogIndex, count: Int) -> LogIndex {
    LogIndex(index.number + count)
  }

  /// The place `count` entries earlier.
  package static func - (index: LogIndex, count: Int) -> LogIndex {
    LogIndex(index.number - count)
  }

  /// How many entries lie after `rhs` up to `lhs`.
  package static func - (lhs: LogIndex, rhs: LogIndex) -> Int {
    lhs.number - rhs.number
  }
}

/// What tells an entry from every other: two entries with the same id are the same, and so is all
/// that stands before them (the log matching property).
package struct EntryID: Hashable, Comparable, Sendable {
  /// The term whose leader made the entry.
  package let term: Term
  /// Its place.
  package let index: LogIndex

  /// Before the first entry.
  package static let zero = EntryID(term: .zero, index: .zero)

  /// The entry that the leader of `term` put at `index`.
  package init(term: Term, index: LogIndex) {
    self.term = term
    self.index = index
  }

  /// The order of §5.4.1: of two logs, the one whose last entry is greater is more up to date.
  package static func < (lhs: EntryID, rhs: EntryID) -> Bool {
    (lhs.term, lhs.index) < (rhs.term, rhs.index)
  }
}
