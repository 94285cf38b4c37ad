import Environment

extension RaftNode {
  /// Sends what each member lacks, as far as the bounds allow, and sees what has come of it.
  mutating func lead(at now: Instant, into actions: inout [RaftAction<Command>]) {
    if !isIdle { leadership.wake(at: now, due: now + settings.heartbeatInterval) }
    for place in leadership.members.indices where leadership.members[place].id != id {
      feed(place, at: now, into: &actions)
    }
    if let due = leadership.commitDue, due <= now { leadership.commitDue = nil }
    if let successor = leadership.successor, !successor.isAsked, has(successor.id, log.lastIndex) {
      leadership.successor?.isAsked = true
      actions.append(.send(message(.standForElection, to: successor.id)))
    }
    if memberships.latestIndex <= committed, !memberships.latest.voters.contains(id) {
      leave(at: now, into: &actions)
    }
  }

  private func has(_ member: MemberID, _ index: LogIndex) -> Bool {
    leadership.members.contains { $0.id == member && $0.match == index }
  }

  /// The change that removed this leader is committed: one of those that have everything is next.
  private mutating func leave(at now: Instant, into actions: inout [RaftAction<Command>]) {
    let next = memberships.latest.voters.first { has($0, log.lastIndex) }
    if let next { actions.append(.send(message(.standForElection, to: next))) }
    resign(at: now)
  }

  /// Whether there is nothing that others would have to hear of.
  private var isIdle: Bool {
    committed == log.lastIndex && leadership.successor == nil
  }

  /// Everybody gets a message, and what may have been lost is sent again.
  ///
  /// When all have everything and have said so, it is the last message for a rest. Whoever misses
  /// it will ask for votes, and that ends the rest.
  mutating func beat(at now: Instant) {
    let rests = isIdle && leadership.isAnswered(upTo: committed)
    leadership.beat(
      at: now, every: settings.heartbeatInterval, rest: rests ? settings.restInterval : nil)
    if let successor = leadership.successor {
      leadership.successor?.isAsked = false
      if now > successor.deadline { leadership.successor = nil }
    }
  }

  /// A member can be reached again: it hears at once what it lacks.
  mutating func connected(_ peer: MemberID, at now: Instant) {
    if peer == leader { restartClock(at: now) }
    guard role == .leader, let place = leadership.place(of: peer) else { return }
    leadership.members[place].retry()
    leadership.wake(at: now, due: now)
  }

  // MARK: - What goes out

  private mutating func feed(
    _ place: Int, at now: Instant, into actions: inout [RaftAction<Command>]
  ) {
    var hasSent = false
    while sendNext(to: place, into: &actions) { hasSent = true }
    if hasSent { return }
    let member = leadership.members[place]
    if case .lost = member.pace { return }
    // Commitment travels with the next entries; a member that waits for none is told by itself.
    let isBehind = member.toldCommitted < committed && member.match == log.lastIndex
    if isBehind, leadership.commitDue == nil {
      leadership.commitDue = now + settings.commitDelay
    }
    let isToBeTold = isBehind && leadership.commitDue.map { $0 <= now } ?? false
    if member.isDue || isToBeTold { send([], to: place, into: &actions) }
  }

  /// Sends one more message with something new; false when there is none, or it has to wait.
  private mutating func sendNext(
    to place: Int, into actions: inout [RaftAction<Command>]
  ) -> Bool {
    let member = leadership.members[place]
    switch member.pace {
    case .lost: return false
    case .snapshot(let snapshot, let offset):
      if member.awaitsAnswer { return false }
      send(snapshot, from: offset, to: place, into: &actions)
      return true
    case .probing where member.awaitsAnswer: return false
    case .probing, .streaming: break
    }
    if member.sentUpTo < log.base.index {
      leadership.members[place].begin(snapshot)
      return sendNext(to: place, into: &actions)
    }
    let answered = max(member.match, log.base.index)
    guard member.sentUpTo < log.lastIndex,
      member.sentUpTo - answered < settings.maximumEntriesInFlight,
      log.bytes(after: answered, upTo: member.sentUpTo) < settings.maximumBytesInFlight
    else { return false }
    let entries = log.entries(
      after: member.sentUpTo, count: settings.maximumEntriesOfMessage,
      bytes: settings.maximumBytesOfMessage)
    send(entries, to: place, into: &actions)
    return true
  }

  /// What a leader says of its own term was durable before it was elected, so this waits for no
  /// write: the members write the entries at the same time (dissertation, 10.2.1).
  private mutating func send(
    _ entries: [LogEntry<Command>], to place: Int, into actions: inout [RaftAction<Command>]
  ) {
    let member = leadership.members[place]
    // Every log agrees before its first entry; this is for those that wait for a snapshot.
    let term = log.term(at: member.sentUpTo)
    let previous = term.map { EntryID(term: $0, index: member.sentUpTo) } ?? .zero
    let number = leadership.nextNumber()
    leadership.members[place].send(entries.count, number: number, committed: committed)
    let append = RaftMessage<Command>.Append(
      number: number, previous: previous, entries: entries, committed: committed,
      announcesRest: leadership.isResting)
    actions.append(.send(message(.append(append), to: member.id)))
  }

  private mutating func send(
    _ snapshot: RaftSnapshot, from offset: Int, to place: Int,
    into actions: inout [RaftAction<Command>]
  ) {
    let end = min(snapshot.state.count, offset + settings.maximumBytesOfSnapshotPart)
    let number = leadership.nextNumber()
    leadership.members[place].sendPart(number: number)
    let part = SnapshotPart(
      number: number, last: snapshot.last, membership: snapshot.membership, offset: offset,
      bytes: Array(snapshot.state[offset..<end]), isLast: end == snapshot.state.count)
    actions.append(.send(message(.snapshotPart(part), to: leadership.members[place].id)))
  }

  // MARK: - What comes back

  /// Takes an answer to entries, the leader's own among them.
  mutating func take(
    _ answer: Appended, of message: RaftMessage<Command>, at now: Instant,
    into actions: inout [RaftAction<Command>]
  ) {
    guard role == .leader, message.term == term,
      let place = leadership.place(of: message.from)
    else { return }
    let number = leadership.lastNumber
    let before = leadership.members[place]
    if !leadership.members[place].take(answer, lastNumber: number, at: now) {
      if answer.number > leadership.skipNumbers(before: term) {
        actions.append(.lostEntries(message.from))
      } else {
        // This may be the rejection of an earlier term's message with the same number. A member
        // that lost entries is erased, so the leader asks again with an unambiguous number.
        leadership.members[place] = before
        leadership.members[place].retry()
      }
    }
    // Entries of earlier terms are committed only by one of this term behind them (§5.4.2).
    let agreed = leadership.agreed(after: committed)
    if agreed >= leadership.first || settings.planted.contains(.olderTermsByCounting) {
      commit(upTo: agreed, into: &actions)
    }
  }

  /// Takes an answer to a part of a snapshot.
  mutating func take(_ answer: SnapshotReceived, of message: RaftMessage<Command>, at now: Instant)
  {
    guard role == .leader, message.term == term,
      let place = leadership.place(of: message.from)
    else { return }
    leadership.members[place].take(answer, at: now)
  }
}
