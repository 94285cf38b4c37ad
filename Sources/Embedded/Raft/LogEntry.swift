/// An entry of the replicated log.
///
/// It does not hold its place: entries come in runs whose first place is given, so that a gap in a
/// run cannot be written down.
package struct LogEntry<Command: Sendable & Equatable>: Equatable, Sendable {
  /// What an entry asks for.
  package enum Content: Equatable, Sendable {
    /// A command for the state machine.
    case command(Command)
    /// The first entry of a leader's term, which lets it commit what was there before (§8).
    case noOperation
    /// A membership, in force from the moment it is appended.
    case membership(Membership)
  }

  /// The term whose leader made the entry.
  package let term: Term
  /// How many bytes the command counts for in the bounds of flow control.
  package let size: Int
  /// What it asks for.
  package let content: Content

  /// An entry of `term`; `size` is what whoever proposed the command said.
  package init(term: Term, size: Int = 0, content: Content) {
    self.term = term
    self.size = size
    self.content = content
  }
}

/// The state machine's state after the entries up to one, which it stands for.
package struct RaftSnapshot: Equatable, Sendable {
  /// The last entry whose effect is in the state.
  package let last: EntryID
  /// The membership that was in force there.
  package let membership: Membership
  /// The state, in bytes that only the state machine reads.
  package let state: [UInt8]

  /// The state before the first entry.
  package static let empty = RaftSnapshot(last: .zero, membership: .unknown, state: [])

  /// The state after the entry `last`.
  package init(last: EntryID, membership: Membership, state: [UInt8]) {
    self.last = last
    self.membership = membership
    self.state = state
  }
}
