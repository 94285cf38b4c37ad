package import Environment

/// One member of a group that agrees on a log of commands, by the Raft paper (Ongaro, Ousterhout:
/// In Search of an Understandable Consensus Algorithm, extended version; § in comments are its
/// sections) with pre-votes, check of the quorum, transfer of leadership and changes of one member
/// at a time as in Ongaro's dissertation.
///
/// What the world does comes in through `receive`. What users want is asked with a method that
/// answers at once, such as `propose`; what follows from it comes out of the next `receive` or
/// `flush`, so that many proposals make one write and one message.
package struct RaftNode<Command: Sendable & Equatable>: Sendable {
  /// Which member this is.
  package let id: MemberID
  let settings: RaftSettings
  var generator: SeededGenerator

  /// The current term.
  package internal(set) var term: Term
  var vote: MemberID?
  var isVoteWritten = true
  var snapshot: RaftSnapshot
  var isSnapshotWritten = true
  var log: ReplicatedLog<Command>
  /// The entries up to here were handed out to be written.
  var written: LogIndex
  var memberships: MembershipHistory
  var gate: DurabilityGate<Command>

  /// What the member does in its term.
  package internal(set) var role = RaftRole.follower
  /// Who leads in the term, as far as the member knows.
  package internal(set) var leader: MemberID?
  /// The last entry that is known to be committed; all up to it were handed out to be applied.
  package internal(set) var committed: LogIndex
  /// The highest commit index that the leader of this term has reported.
  var leaderCommit: LogIndex?
  /// When a leader was last heard, or the member last gave up waiting for one.
  var quietSince: Instant
  /// How long it waits from then on.
  var patience = Duration.zero
  /// Whether the leader has said that it will be silent for a rest.
  var isResting = false
  var votes: [MemberID] = []
  var leadership: Leadership
  var incoming: IncomingSnapshot?
  /// How often uncommitted entries were discarded.
  var truncations = 0
  private var announced: RaftStanding

  /// The member `id` as `recovered` from its disk. The state machine must be in the state of the
  /// recovered snapshot; the entries after it are applied again once they are surely committed.
  package init(
    id: MemberID, recovered state: RaftState<Command>, settings: RaftSettings = RaftSettings(),
    generator: SeededGenerator, at now: Instant
  ) {
    self.id = id
    self.settings = settings
    self.generator = generator
    term = state.term
    vote = state.vote
    snapshot = state.snapshot
    log = state.log
    written = state.log.lastIndex
    memberships = MembershipHistory(snapshot: state.snapshot, log: state.log)
    gate = DurabilityGate(planted: settings.planted)
    committed = state.snapshot.last.index
    quietSince = now
    leadership = Leadership(first: .zero, at: now)
    announced = RaftStanding(role: .follower, term: state.term, leader: nil)
    restartClock(at: now)
  }

  /// The last entry of the log, committed or not.
  package var last: EntryID { log.last }

  /// The membership in force here: the last one in the log, committed or not.
  package var membership: Membership { memberships.latest }

  /// The membership as of the last committed entry.
  package var committedMembership: Membership { memberships.membership(at: committed) }

  /// The last entry that `snapshotTaken` or a leader's snapshot stands for.
  package var lastInSnapshot: EntryID { snapshot.last }

  /// Whether this member has committed all that its leader had committed when it last spoke. Only
  /// a leader that has committed an entry of its own term knows how much that is (§8).
  package var isCaughtUp: Bool {
    guard log.term(at: committed) == term else { return false }
    guard let leaderCommit else { return role == .leader }
    return committed >= leaderCommit
  }

  /// When `tick` is due. It changes with every input, mostly to a later time; a tick that comes too
  /// early does nothing, so that a shell need not put off its timer each time.
  package var nextTick: Instant {
    role == .leader ? leadership.nextDue : quietSince + patience + rest
  }

  /// Takes what has happened and says what is to be done.
  package mutating func receive(
    _ input: RaftInput<Command>, at now: Instant, into actions: inout [RaftAction<Command>]
  ) {
    switch input {
    case .message(let message):
      if message.to == id, message.from != id { heed(message, at: now, into: &actions) }
    case .persisted(let number): gate.persisted(upTo: number)
    case .tick: tick(at: now, into: &actions)
    case .connected(let peer): connected(peer, at: now)
    case .disconnected(let peer): disconnected(peer, at: now)
    }
    flush(at: now, into: &actions)
  }

  /// Says what is to be done for what was asked since the last input.
  package mutating func flush(at now: Instant, into actions: inout [RaftAction<Command>]) {
    write(into: &actions)
    while true {
      let promises = gate.released()
      if promises.isEmpty { break }
      for promise in promises {
        if promise.to == id {
          heed(promise, at: now, into: &actions)
        } else {
          actions.append(.send(promise))
        }
      }
    }
    if role == .leader {
      write(into: &actions)
      lead(at: now, into: &actions)
    }
    let standing = RaftStanding(role: role, term: term, leader: leader)
    if standing != announced {
      announced = standing
      actions.append(.standing(standing))
    }
  }

  private mutating func heed(
    _ message: RaftMessage<Command>, at now: Instant, into actions: inout [RaftAction<Command>]
  ) {
    if message.term > term, !isDisregarded(message, at: now) {
      enter(message.term, at: now)
    }
    switch message.body {
    case .voteRequest(let request): answer(request, of: message, at: now, into: &actions)
    case .vote(let vote): count(vote, of: message.from, at: now, into: &actions)
    case .append(let append): take(append, of: message, at: now, into: &actions)
    case .appended(let answer): take(answer, of: message, at: now, into: &actions)
    case .snapshotPart(let part): take(part, of: message, at: now, into: &actions)
    case .snapshotReceived(let answer): take(answer, of: message, at: now)
    case .standForElection:
      if message.term == term, message.from == leader, role == .follower, mayStand {
        stand(.transfer, at: now, into: &actions)
      }
    }
  }

  private mutating func tick(at now: Instant, into actions: inout [RaftAction<Command>]) {
    // What is due of a leader before its heartbeat goes out by itself.
    guard now >= nextTick, role != .leader || now >= leadership.heartbeatDue else { return }
    leadership.wake(at: now, due: now)
    if role != .leader {
      seekVotes(at: now, into: &actions)
    } else if leadership.isHeard(since: now + (.zero - settings.electionTimeout)) {
      beat(at: now)
    } else {
      // Whoever asks a leader without followers must not wait for it (dissertation, 6.2).
      resign(at: now)
    }
  }
}

// MARK: - What is written, and what is promised

extension RaftNode {
  /// Hands out all that changed and is not on its way to the disk yet.
  mutating func write(into actions: inout [RaftAction<Command>]) {
    if !isVoteWritten {
      isVoteWritten = true
      gate.write(.vote(term, vote), into: &actions)
    }
    if written < log.lastIndex {
      let entries = log.entries(after: written, upTo: log.lastIndex)
      gate.write(.entries(first: written + 1, entries), into: &actions)
      written = log.lastIndex
      if role == .leader {
        let own = Appended(number: 0, result: .matches(upTo: written))
        gate.hold(message(.appended(own), to: id))
      }
    }
    if !isSnapshotWritten {
      isSnapshotWritten = true
      gate.write(.snapshot(snapshot), into: &actions)
    }
  }

  /// Says `body` to `peer` as soon as everything that it depends on is durable.
  mutating func promise(
    _ body: RaftMessage<Command>.Body, to peer: MemberID,
    into actions: inout [RaftAction<Command>]
  ) {
    write(into: &actions)
    gate.hold(message(body, to: peer))
  }

  func message(_ body: RaftMessage<Command>.Body, to peer: MemberID) -> RaftMessage<Command> {
    RaftMessage(from: id, to: peer, term: term, body: body)
  }

  /// Puts an entry at the end of the log. A membership is in force from here on.
  mutating func append(_ entry: LogEntry<Command>) {
    log.append(entry)
    if case .membership(let membership) = entry.content {
      memberships.append(membership, at: log.lastIndex)
    }
  }

  /// Hands out the entries up to `index` to be applied.
  mutating func commit(upTo index: LogIndex, into actions: inout [RaftAction<Command>]) {
    guard index > committed else { return }
    actions.append(
      .apply(first: committed + 1, log.entries(after: committed, upTo: index)))
    committed = index
  }
}

extension MembershipHistory {
  /// The memberships of what was recovered or came from a leader.
  init<Command>(snapshot: RaftSnapshot, log: ReplicatedLog<Command>) {
    if snapshot.last.index > .zero { append(snapshot.membership, at: snapshot.last.index) }
    for (offset, entry) in log.entries.enumerated() {
      if case .membership(let membership) = entry.content {
        append(membership, at: log.base.index + (offset + 1))
      }
    }
  }
}
