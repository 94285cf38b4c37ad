import Raft

/// What a member has told others. It binds the member across restarts.
struct MemberPromises {
  private var highestTerm = Term.zero
  private var votes: [Term: MemberID] = [:]
  /// The last entry that it has acknowledged in `highestTerm`.
  private var acknowledged: EntryID?

  mutating func vote(for candidate: MemberID, in term: Term) throws(Breach) {
    let earlier = votes.updateValue(candidate, forKey: term) ?? candidate
    try Invariant.singleVote.require(
      earlier == candidate, else: "voted for two candidates in term \(term.number)")
    advance(to: term)
  }

  mutating func acknowledge(_ entry: EntryID, in term: Term) {
    advance(to: term)
    if term == highestTerm { acknowledged = max(acknowledged ?? entry, entry) }
  }

  private mutating func advance(to term: Term) {
    guard term > highestTerm else { return }
    highestTerm = term
    acknowledged = nil
  }

  /// Checks the state that the member has recovered from its disk.
  func check(term: Term, vote: MemberID?, log: WrittenLog, snapshot: LogIndex) throws(Breach) {
    try Invariant.monotonicState.require(
      term >= highestTerm,
      else: "restarted in term \(term.number) after term \(highestTerm.number)")
    try Invariant.singleVote.require(
      votes[term] == nil || votes[term] == vote,
      else: "restarted without its vote of term \(term.number)")
    // The leader of a later term may have replaced the entry.
    guard term == highestTerm, let acknowledged else { return }
    try Invariant.durableBeforeSend.require(
      acknowledged.index <= snapshot || log.contains(acknowledged),
      else: "restarted without entry \(acknowledged.index.number), which it had acknowledged")
  }
}
