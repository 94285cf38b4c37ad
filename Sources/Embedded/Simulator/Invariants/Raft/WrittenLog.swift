import Raft

/// The terms and memberships of a member's log, rebuilt from its writes.
struct WrittenLog {
  private var base: EntryID
  private var terms: [Term] = []
  private var memberships: [(index: LogIndex, membership: Membership)]

  init(after snapshot: RaftSnapshot) {
    base = snapshot.last
    memberships = [(snapshot.last.index, snapshot.membership)]
  }

  var last: EntryID { EntryID(term: terms.last ?? base.term, index: base.index + terms.count) }
  var voters: [MemberID] { memberships.last?.membership.voters ?? [] }
  /// The index of the latest membership change.
  var lastChange: LogIndex { memberships.last?.index ?? .zero }

  func term(at index: LogIndex) -> Term? {
    let offset: Int = index - base.index
    if offset == 0 { return base.term }
    return offset > 0 && offset <= terms.count ? terms[offset - 1] : nil
  }

  func contains(_ entry: EntryID) -> Bool { term(at: entry.index) == entry.term }

  func membership(at index: LogIndex) -> Membership? {
    memberships.last { $0.index <= index }?.membership
  }

  mutating func append(_ entry: LogEntry<[UInt8]>) {
    terms.append(entry.term)
    guard case .membership(let membership) = entry.content else { return }
    let index = last.index
    memberships.append((index, membership))
  }

  /// Removes the entry at `index` and all later ones.
  mutating func truncate(from index: LogIndex) {
    while !terms.isEmpty, last.index >= index { terms.removeLast() }
    memberships.removeAll { $0.index >= index }
  }
}
