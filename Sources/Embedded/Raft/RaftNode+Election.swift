import Environment

extension RaftNode {
  /// Whether the member may become the leader: it votes, or did until a change that may yet be
  /// undone (dissertation, 4.2.2: it can be the only one with the longest log).
  var mayStand: Bool {
    if memberships.latest.voters.contains(id) { return true }
    let changed = memberships.latestIndex
    return changed > committed && memberships.membership(at: changed - 1).voters.contains(id)
  }

  /// Waits for a leader from now on, for a time that others hardly have too.
  mutating func restartClock(at now: Instant) {
    let timeout = settings.electionTimeout.nanoseconds
    quietSince = now
    isResting = false
    patience = .nanoseconds(timeout + generator.draw(in: 0...timeout))
  }

  /// How much longer than usual the leader may be silent.
  var rest: Duration { isResting ? settings.restInterval : .zero }

  /// Whether a leader was heard so lately that `candidate` can have no reason for an election. If
  /// it is the leader itself that stands, it leads no more.
  private func hearsLeader(besides candidate: MemberID, at now: Instant) -> Bool {
    if role == .leader { return true }
    return leader != nil && leader != candidate
      && now - quietSince < settings.electionTimeout + rest
  }

  /// Somebody doubts that there is a leader. If it rests it shows itself now, and if it does not
  /// this member will not wait for the end of the rest either.
  private mutating func endRest(at now: Instant) {
    leadership.wake(at: now, due: now)
    if isResting {
      isResting = false
      quietSince = now
    }
  }

  /// A member that does not hear the leader, or was removed, must not end the leader's term
  /// (§6). A pre-vote changes nothing at all.
  func isDisregarded(_ message: RaftMessage<Command>, at now: Instant) -> Bool {
    guard case .voteRequest(let request) = message.body else { return false }
    if request.kind == .preVote { return true }
    return request.kind == .election && hearsLeader(besides: message.from, at: now)
  }

  /// Goes on to a later term as a follower that has not voted.
  mutating func enter(_ term: Term, at now: Instant) {
    if role == .leader { resign(at: now) }
    self.term = term
    vote = nil
    isVoteWritten = false
    role = .follower
    leader = nil
    leaderCommit = nil
    incoming = nil
    isResting = false
  }

  /// Leads no more. What was proposed may still be committed by another leader.
  mutating func resign(at now: Instant) {
    leadership = Leadership(first: .zero, at: now)
    role = .follower
    leader = nil
    restartClock(at: now)
  }

  /// No leader was heard for long: asks whether others would vote for this member.
  mutating func seekVotes(at now: Instant, into actions: inout [RaftAction<Command>]) {
    restartClock(at: now)
    leader = nil
    role = .follower
    guard mayStand else { return }
    role = .preCandidate
    ask(for: .preVote, into: &actions)
  }

  /// Begins a term and asks for votes.
  mutating func stand(
    _ kind: VoteRequest.Kind, at now: Instant, into actions: inout [RaftAction<Command>]
  ) {
    enter(term.next, at: now)
    restartClock(at: now)
    role = .candidate
    vote = id
    ask(for: kind, into: &actions)
  }

  private mutating func ask(
    for kind: VoteRequest.Kind, into actions: inout [RaftAction<Command>]
  ) {
    votes = []
    let own = Vote(isPreVote: kind == .preVote, askedIn: term, isGranted: true)
    promise(.vote(own), to: id, into: &actions)
    let request = VoteRequest(kind: kind, last: log.last)
    for voter in memberships.latest.voters where voter != id {
      promise(.voteRequest(request), to: voter, into: &actions)
    }
  }

  /// Votes for whoever asks first in a term and has all that this member has (§5.2, §5.4.1).
  ///
  /// Also for a candidate that is no member in this log yet: the entry that adds it may have
  /// reached only those that would be outvoted without this vote (dissertation, 4.2.2).
  mutating func answer(
    _ request: VoteRequest, of message: RaftMessage<Command>, at now: Instant,
    into actions: inout [RaftAction<Command>]
  ) {
    let isPreVote = request.kind == .preVote
    let isFree =
      isPreVote
      ? message.term >= term
      : message.term == term
        && (vote == nil || vote == message.from || settings.planted.contains(.twoVotesInTerm))
    let isUpToDate = request.last >= log.last || settings.planted.contains(.logNotCompared)
    let isGranted =
      isFree && isUpToDate
      && (request.kind == .transfer || !hearsLeader(besides: message.from, at: now))
    endRest(at: now)
    if isGranted, !isPreVote {
      if vote != message.from { isVoteWritten = false }
      vote = message.from
      restartClock(at: now)
    }
    let answer = Vote(isPreVote: isPreVote, askedIn: message.term, isGranted: isGranted)
    promise(.vote(answer), to: message.from, into: &actions)
  }

  /// Counts a vote, the member's own among them, once it is durable.
  mutating func count(
    _ vote: Vote, of voter: MemberID, at now: Instant, into actions: inout [RaftAction<Command>]
  ) {
    guard vote.isGranted, vote.askedIn == term, !votes.contains(voter),
      role == (vote.isPreVote ? .preCandidate : .candidate),
      memberships.latest.voters.contains(voter)
    else { return }
    votes.append(voter)
    guard votes.count >= memberships.latest.majority else { return }
    if vote.isPreVote {
      stand(.election, at: now, into: &actions)
    } else {
      takeOffice(at: now)
    }
  }

  /// The term begins with an entry of its own: only such an entry is committed by counting, and
  /// with it all before (§5.4.2, §8).
  private mutating func takeOffice(at now: Instant) {
    if settings.planted.contains(.leaderTruncates) {
      truncate(from: max(committed, memberships.latestIndex) + 1)
    }
    role = .leader
    leader = id
    leadership = Leadership(first: log.lastIndex + 1, at: now)
    leadership.count(memberships.latest, leader: id, last: log.lastIndex, at: now)
    append(LogEntry(term: term, content: .noOperation))
  }

  /// The node of `peer` is gone: if it led, an election need not wait.
  mutating func disconnected(_ peer: MemberID, at now: Instant) {
    if role == .leader, let place = leadership.place(of: peer) {
      leadership.members[place].pause()
      leadership.wake(at: now, due: now)
    } else if peer == leader {
      leader = nil
      restartClock(at: now)
      patience = .nanoseconds(
        generator.draw(in: 0...settings.heartbeatInterval.nanoseconds))
    }
  }
}
