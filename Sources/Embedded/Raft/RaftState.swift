/// A write to a member's disk. Writes take effect one after the other: what a crash leaves is the
/// state after some of them, from the first on.
package enum RaftWrite<Command: Sendable & Equatable>: Equatable, Sendable {
  /// The term, and whom the member voted for in it.
  case vote(Term, MemberID?)
  /// From `first` on the log is these entries. What stood there before is gone: to truncate and to
  /// append is one write, so that no crash comes between them.
  case entries(first: LogIndex, [LogEntry<Command>])
  /// A snapshot; the entries that it stands for are not needed any more.
  case snapshot(RaftSnapshot)

  /// The write that makes each of `voters` a member of a new group. All get the same, so that their
  /// logs begin alike.
  package static func founding(_ voters: [MemberID]) -> RaftWrite {
    let membership = Membership(voters: voters)
    return .entries(first: LogIndex(1), [LogEntry(term: .zero, content: .membership(membership))])
  }
}

/// What is on a member's disk, as the writes so far have made it.
///
/// Recovery reads the writes back and applies them to `init()`; a member that founded its group has
/// `RaftWrite.founding` as its first one, one that joins a group has nothing.
package struct RaftState<Command: Sendable & Equatable>: Equatable, Sendable {
  /// The latest term that the member has seen.
  package private(set) var term = Term.zero
  /// Whom it voted for in that term.
  package private(set) var vote: MemberID?
  /// What stands for the beginning of the log.
  package private(set) var snapshot = RaftSnapshot.empty
  private(set) var log = ReplicatedLog<Command>()

  /// An empty disk: a member that waits until a leader sends it something.
  package init() {}

  /// The last entry.
  package var last: EntryID { log.last }

  /// The entries after the snapshot.
  package var entries: [LogEntry<Command>] { log.entries }

  /// Whether the entry `id` is there, or in the snapshot.
  package func holds(_ id: EntryID) -> Bool {
    id.index <= snapshot.last.index || log.contains(id)
  }

  /// Does what `write` says.
  package mutating func apply(_ write: RaftWrite<Command>) {
    switch write {
    case .vote(let term, let vote):
      self.term = term
      self.vote = vote
    case .entries(let first, let entries):
      log.truncate(from: first)
      precondition(log.lastIndex + 1 == first, "a write was left out before this one")
      for entry in entries { log.append(entry) }
    case .snapshot(let snapshot):
      self.snapshot = snapshot
      log.replace(upTo: snapshot.last)
    }
  }
}
