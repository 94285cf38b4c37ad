package import Environment

/// What is asked of a leader. Each answers at once; what follows comes out of the next `flush`.
extension RaftNode {
  /// Puts a command at the end of the log; `size` is what it counts for in the bounds.
  ///
  /// The answer tells the command from all others: it is done when an entry is applied at its index
  /// that has its term, and will never be done when one of another term is applied there.
  package mutating func propose(
    _ command: Command, size: Int
  ) throws(RaftRejection) -> EntryID {
    try checkLeads()
    guard log.lastIndex - committed < settings.maximumUncommittedEntries,
      log.bytes(after: committed, upTo: log.lastIndex) < settings.maximumUncommittedBytes
    else { throw .isOverloaded }
    log.append(LogEntry(term: term, size: size, content: .command(command)))
    return EntryID(term: term, index: log.lastIndex)
  }

  /// Adds or removes one member. The change is in force at once, and done when it is applied.
  ///
  /// A new member should be a learner first, until `progress` shows that it has the log: a voter
  /// that has nothing yet can hold up what needs it for a majority.
  package mutating func change(
    _ change: MembershipChange, at now: Instant
  ) throws(RaftRejection) -> EntryID {
    try checkLeads()
    // Without an entry of its own term a leader may not know of a change that is committed.
    guard memberships.latestIndex <= committed, committed >= leadership.first else {
      throw .isChanging
    }
    guard let membership = memberships.latest.changed(by: change) else { throw .isPointless }
    append(LogEntry(term: term, content: .membership(membership)))
    leadership.count(membership, leader: id, last: log.lastIndex - 1, at: now)
    return log.last
  }

  /// Lets `member` lead as soon as it has the whole log. Until then, or until an election timeout
  /// has passed, nothing is proposed (dissertation, 3.10).
  package mutating func transferLeadership(
    to member: MemberID, at now: Instant
  ) throws(RaftRejection) {
    try checkLeads()
    guard member != id, memberships.latest.voters.contains(member) else { throw .isPointless }
    leadership.successor = Leadership.Successor(
      id: member, deadline: now + settings.electionTimeout)
  }

  /// Asks for votes at once if no leader is known: for the first member of a new group, so that
  /// nobody waits for the first leader as long as for a lost one.
  package mutating func stand(at now: Instant, into actions: inout [RaftAction<Command>]) {
    guard role == .follower, leader == nil else { return }
    seekVotes(at: now, into: &actions)
    flush(at: now, into: &actions)
  }

  /// Up to where each member has the log on disk, as far as this leader knows; empty elsewhere.
  package var progress: [(member: MemberID, index: LogIndex)] {
    role == .leader ? leadership.members.map { ($0.id, $0.match) } : []
  }

  private func checkLeads() throws(RaftRejection) {
    guard role == .leader else { throw .notLeader(leader) }
    if leadership.successor != nil { throw .isHandingOver }
  }
}
