import Broker
import Raft

/// What would survive a power loss of a member's host.
struct DurableMemberState {
  var term: Term
  var vote: MemberID?
  var holds: (EntryID) -> Bool
}

/// Checks each step of one Raft member against the rules of figure 2 of the Raft paper, using only
/// what the member has received and done since it started. A step takes time linear in its size.
struct MemberChecker {
  /// What the member has received in one term.
  private struct Received {
    /// The candidates whose logs were at least as up to date as its own when they asked.
    var upToDate: [MemberID] = []
    var votes: [MemberID] = []
    /// As the leader: up to where each follower has acknowledged the log.
    var acknowledged: [MemberID: LogIndex] = [:]
    /// As a follower: up to where its log is known to be the leader's.
    var matched = LogIndex.zero
    var leaderCommit = LogIndex.zero
  }

  let id: MemberID
  private(set) var promises: MemberPromises
  private var log: WrittenLog
  // The state before the step that is being checked.
  private var term: Term
  private var isLeader = false
  private var committed: LogIndex
  /// Past terms are kept because a reply may wait for the disk until after its term.
  private var received: [Term: Received] = [:]

  /// A member that starts from `state`, having made `promises` before.
  init(_ id: MemberID, recovered state: RaftState<[UInt8]>, promises: MemberPromises) throws(Breach)
  {
    var log = WrittenLog(after: state.snapshot)
    for entry in state.entries { log.append(entry) }
    try promises.check(
      term: state.term, vote: state.vote, log: log, snapshot: state.snapshot.last.index)
    self.id = id
    self.promises = promises
    self.log = log
    term = state.term
    committed = state.snapshot.last.index
  }

  mutating func check(_ step: MemberStep, disk: () -> DurableMemberState) throws(Breach) {
    try Invariant.monotonicState.require(
      step.term >= term, else: "went from term \(term.number) to \(step.term.number)")
    try Invariant.monotonicState.require(
      step.committed >= committed,
      else: "lowered its commit index from \(committed.number) to \(step.committed.number)")
    if let message = step.message, message.to == id, message.term == step.term {
      note(message, in: step)
    }
    for case .write(_, let write) in step.actions {
      switch write {
      case .vote: break
      case .entries(let first, let entries): try checkWrite(entries, from: first, in: step)
      case .snapshot(let snapshot): try checkWrite(snapshot, in: step)
      }
    }
    let rule: Invariant = step.role == .leader ? .leaderAppendOnly : .followerLog
    try rule.require(
      step.last == log.last,
      else: "its log ends at \(step.last.label), but its writes end at \(log.last.label)")
    try Invariant.membershipChange.require(
      step.membership == nil || step.membership == log.membership(at: log.last.index),
      else: "uses another membership than the last one in its log")
    if let message = step.message, message.to == id, message.term == step.term,
      case .voteRequest(let request) = message.body, request.kind != .preVote,
      (request.last.term, request.last.index) >= (log.last.term, log.last.index)
    {
      received[step.term, default: Received()].upToDate.append(message.from)
    }
    if step.role == .leader, !isLeader || step.term != term { try checkElection(in: step.term) }
    try checkCommits(in: step)
    for case .send(let message) in step.actions { try checkSend(message, in: step, disk: disk) }
    (term, isLeader, committed) = (step.term, step.role == .leader, step.committed)
  }

  /// Notes a message of the member's term, before the writes that it causes.
  private mutating func note(_ message: RaftMessage<[UInt8]>, in step: MemberStep) {
    switch message.body {
    case .vote(let vote):
      guard vote.isGranted, !vote.isPreVote, vote.askedIn == step.term else { return }
      received[step.term, default: Received()].votes.append(message.from)
    case .appended(let reply):
      guard case .matches(let index) = reply.result else { return }
      let known = received[step.term]?.acknowledged[message.from] ?? .zero
      received[step.term, default: Received()].acknowledged[message.from] = max(known, index)
    case .append(let append):
      let matches = append.previous.index < committed || log.contains(append.previous)
      let end = append.previous.index + append.entries.count
      follow(matched: matches ? end : .zero, committed: append.committed, in: step.term)
    case .snapshotPart(let part):
      guard part.isLast || part.last.index <= committed else { return }
      follow(matched: part.last.index, committed: part.last.index, in: step.term)
    case .voteRequest, .snapshotReceived, .standForElection: break
    }
  }

  private mutating func follow(matched: LogIndex, committed: LogIndex, in term: Term) {
    var known = received[term] ?? Received()
    known.matched = max(known.matched, matched)
    known.leaderCommit = max(known.leaderCommit, committed)
    received[term] = known
  }

  private func isMajority(_ agrees: (MemberID) -> Bool) -> Bool {
    let voters = log.voters
    let count = voters.count(where: { $0 == id || agrees($0) })
    return 2 * count > voters.count
  }

  private func checkElection(in term: Term) throws(Breach) {
    let votes = received[term]?.votes ?? []
    try Invariant.electionRule.require(
      isMajority({ votes.contains($0) }),
      else: "became the leader of term \(term.number) without the votes of a majority")
  }

  // MARK: - Writes

  private mutating func checkWrite(
    _ entries: [LogEntry<[UInt8]>], from first: LogIndex, in step: MemberStep
  ) throws(Breach) {
    if first <= log.last.index {
      try Invariant.leaderAppendOnly.require(
        step.role != .leader, else: "replaced entry \(first.number) of its log as the leader")
      try Invariant.followerLog.require(
        first > committed, else: "truncated committed entry \(first.number)")
      try Invariant.followerLog.require(
        entries.first?.term != log.term(at: first),
        else: "truncated entry \(first.number), which matches the leader's")
      try Invariant.followerLog.require(
        first <= (received[step.term]?.matched ?? .zero),
        else: "truncated entry \(first.number) without a matching append from the leader")
      log.truncate(from: first)
    }
    try Invariant.followerLog.require(
      first == log.last.index + 1, else: "left a gap before entry \(first.number)")
    for entry in entries {
      try Invariant.monotonicState.require(
        entry.term >= log.last.term && entry.term <= step.term,
        else: "appended an entry of term \(entry.term.number) after \(log.last.label)")
      if isLeader, entry.term == term, case .membership(let membership) = entry.content {
        try checkChange(to: membership)
      }
      log.append(entry)
    }
  }

  private func checkChange(to membership: Membership) throws(Breach) {
    try Invariant.membershipChange.require(
      log.lastChange <= committed,
      else: "began a membership change before entry \(log.lastChange.number) was committed")
    try Invariant.membershipChange.require(
      log.term(at: committed) == term,
      else: "began a membership change before it committed an entry of term \(term.number)")
    let changed = Set(log.voters).symmetricDifference(membership.voters).count
    try Invariant.membershipChange.require(
      changed <= 1, else: "changed \(changed) voters at once")
  }

  private mutating func checkWrite(_ snapshot: RaftSnapshot, in step: MemberStep) throws(Breach) {
    try Invariant.applyOrder.require(
      snapshot.last.index <= step.committed,
      else: "wrote a snapshot of uncommitted \(snapshot.last.label)")
    if log.contains(snapshot.last) {
      try Invariant.membershipChange.require(
        log.membership(at: snapshot.last.index) == snapshot.membership,
        else: "wrote a snapshot of \(snapshot.last.label) with the wrong membership")
      return
    }
    var isFromLeader = false
    if case .snapshotPart(let part)? = step.message?.body {
      isFromLeader = part.last == snapshot.last && part.membership == snapshot.membership
    }
    try Invariant.applyOrder.require(
      isFromLeader, else: "wrote a snapshot of \(snapshot.last.label), which is not in its log")
    log = WrittenLog(after: snapshot)
  }

  // MARK: - Commits

  private func checkCommits(in step: MemberStep) throws(Breach) {
    var applied = committed
    for action in step.actions {
      if case .restore(let snapshot) = action {
        try Invariant.applyOrder.require(
          snapshot.last.index > applied,
          else: "restored \(snapshot.last.label) after applying entry \(applied.number)")
        applied = snapshot.last.index
      } else if case .apply(let first, let entries) = action {
        try Invariant.applyOrder.require(
          first == applied + 1, else: "applied entry \(first.number) after \(applied.number)")
        applied = applied + entries.count
      }
    }
    try Invariant.applyOrder.require(
      applied == step.committed && applied <= log.last.index,
      else: "applied up to entry \(applied.number) with commit index \(step.committed.number)")
    guard applied > committed else { return }
    let known = received[step.term] ?? Received()
    // A leader that commits its own removal steps down in the same step.
    guard isLeader, step.term == term else {
      try Invariant.commitRule.require(
        applied <= known.matched && applied <= known.leaderCommit,
        else: "committed entry \(applied.number), but matched the leader up to "
          + "\(known.matched.number) and saw it commit up to \(known.leaderCommit.number)")
      return
    }
    try Invariant.commitRule.require(
      log.term(at: applied) == term,
      else: "committed entry \(applied.number) of an earlier term by counting replicas")
    let index = applied
    try Invariant.commitRule.require(
      isMajority({ (known.acknowledged[$0] ?? .zero) >= index }),
      else: "committed entry \(index.number) before a majority had acknowledged it")
  }

  // MARK: - Messages

  private mutating func checkSend(
    _ message: RaftMessage<[UInt8]>, in step: MemberStep, disk: () -> DurableMemberState
  ) throws(Breach) {
    switch message.body {
    case .voteRequest(let request):
      if request.kind != .preVote { try checkVote(for: id, in: message.term, disk: disk()) }
    case .vote(let vote):
      guard vote.isGranted, !vote.isPreVote else { return }
      try Invariant.electionRule.require(
        received[vote.askedIn]?.upToDate.contains(message.to) == true,
        else: "voted in term \(vote.askedIn.number) for a candidate with an outdated log or term")
      try checkVote(for: message.to, in: vote.askedIn, disk: disk())
    case .appended(let reply):
      guard case .matches(let index) = reply.result else { return }
      try Invariant.followerLog.require(
        index <= (received[message.term]?.matched ?? .zero),
        else: "acknowledged entry \(index.number) without matching the leader's log")
      guard message.term == step.term, let term = log.term(at: index) else { return }
      let entry = EntryID(term: term, index: index)
      try checkAcknowledgement(of: entry, in: message.term, disk: disk())
    case .append(let append):
      try Invariant.commitRule.require(
        append.committed <= step.committed,
        else: "announced entry \(append.committed.number) as committed before it was")
    case .snapshotPart, .snapshotReceived, .standForElection: break
    }
  }

  private mutating func checkVote(
    for candidate: MemberID, in term: Term, disk: DurableMemberState
  ) throws(Breach) {
    try promises.vote(for: candidate, in: term)
    try Invariant.durableBeforeSend.require(
      disk.term > term || (disk.term == term && disk.vote == candidate),
      else: "sent its vote of term \(term.number) before it was durable")
  }

  private mutating func checkAcknowledgement(
    of entry: EntryID, in term: Term, disk: DurableMemberState
  ) throws(Breach) {
    promises.acknowledge(entry, in: term)
    try Invariant.durableBeforeSend.require(
      disk.term >= term, else: "replied in term \(term.number) before that term was durable")
    try Invariant.durableBeforeSend.require(
      disk.term > term || disk.holds(entry),
      else: "acknowledged \(entry.label) before it was durable")
  }
}

extension EntryID {
  fileprivate var label: String { "entry \(index.number) (term \(term.number))" }
}
