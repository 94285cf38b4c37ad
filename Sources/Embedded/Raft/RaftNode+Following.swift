import Environment

/// A snapshot of which some parts have come.
struct IncomingSnapshot: Sendable {
  let last: EntryID
  var state: [UInt8] = []
}

extension RaftNode {
  /// Takes entries of the leader (§5.3).
  mutating func take(
    _ append: RaftMessage<Command>.Append, of message: RaftMessage<Command>, at now: Instant,
    into actions: inout [RaftAction<Command>]
  ) {
    guard isFromLeader(message, at: now) else {
      // A leader of the past learns of the term; it does not look at the rest.
      let answer = Appended(
        number: append.number, result: .differs(previous: append.previous.index, retryAfter: .zero))
      if message.term < term { promise(.appended(answer), to: message.from, into: &actions) }
      return
    }
    leaderCommit = max(leaderCommit ?? .zero, append.committed)
    let result = merge(append)
    isResting = append.announcesRest
    let answer = Appended(number: append.number, result: result)
    promise(.appended(answer), to: message.from, into: &actions)
    if case .matches(let index) = result {
      // What lies behind may be another leader's, whatever is committed elsewhere.
      commit(upTo: min(index, append.committed), into: &actions)
    } else if settings.planted.contains(.commitWithoutMatch) {
      commit(upTo: min(log.lastIndex, append.committed), into: &actions)
    }
  }

  /// Whether the sender leads in this term; then the member follows it.
  private mutating func isFromLeader(_ message: RaftMessage<Command>, at now: Instant) -> Bool {
    guard message.term == term, role != .leader else { return false }
    role = .follower
    if leader != message.from {
      leader = message.from
      restartClock(at: now)
    }
    quietSince = now
    isResting = false
    return true
  }

  /// Makes the log that of the leader as far as `append` goes.
  private mutating func merge(_ append: RaftMessage<Command>.Append) -> Appended.Result {
    var previous = append.previous.index
    let end = previous + append.entries.count
    var place = 0
    if previous < committed {
      // The leader has all that is committed, and it is here on disk or in a snapshot.
      place = committed - previous
      if end <= committed { return .matches(upTo: end) }
      previous = committed
    } else if previous > log.lastIndex
      || log.term(at: previous) != append.previous.term
        && !settings.planted.contains(.appendWithoutMatch)
    {
      let retry = previous > log.lastIndex ? log.lastIndex : log.lastIndex(beforeTermOf: previous)
      return .differs(previous: previous, retryAfter: max(committed, retry))
    }
    // Entries that are here already stay: the message may be an old one (§5.3).
    while place < append.entries.count, previous < log.lastIndex,
      log.term(at: previous + 1) == append.entries[place].term
    {
      place += 1
      previous = previous + 1
    }
    if place < append.entries.count {
      truncate(from: previous + 1)
      for entry in append.entries[place...] { self.append(entry) }
    }
    return .matches(upTo: end)
  }

  /// Removes the entry at `index` and all after it.
  mutating func truncate(from index: LogIndex) {
    guard index <= log.lastIndex else { return }
    truncations += 1
    log.truncate(from: index)
    memberships.truncate(from: index)
    written = min(written, log.lastIndex)
  }

  /// Takes a part of a snapshot (§7).
  mutating func take(
    _ part: SnapshotPart, of message: RaftMessage<Command>, at now: Instant,
    into actions: inout [RaftAction<Command>]
  ) {
    guard isFromLeader(message, at: now) else {
      let answer = SnapshotReceived(number: part.number, last: part.last, count: 0)
      if message.term < term {
        promise(.snapshotReceived(answer), to: message.from, into: &actions)
      }
      return
    }
    if part.last.index > committed, collect(part) {
      install(part, into: &actions)
    }
    if part.last.index <= committed {
      let answer = Appended(number: part.number, result: .matches(upTo: part.last.index))
      promise(.appended(answer), to: message.from, into: &actions)
    } else {
      let answer = SnapshotReceived(
        number: part.number, last: part.last,
        count: incoming?.last == part.last ? incoming?.state.count ?? 0 : 0)
      promise(.snapshotReceived(answer), to: message.from, into: &actions)
    }
  }

  /// Puts the part behind those that have come; true when the snapshot is whole.
  private mutating func collect(_ part: SnapshotPart) -> Bool {
    // Within a term each snapshot is later than the one before.
    if part.last > incoming?.last ?? .zero { incoming = IncomingSnapshot(last: part.last) }
    guard incoming?.last == part.last, incoming?.state.count == part.offset else { return false }
    incoming?.state += part.bytes
    return part.isLast
  }

  private mutating func install(_ part: SnapshotPart, into actions: inout [RaftAction<Command>]) {
    let state = incoming?.state ?? []
    incoming = nil
    write(into: &actions)
    snapshot = RaftSnapshot(last: part.last, membership: part.membership, state: state)
    isSnapshotWritten = false
    log.replace(upTo: part.last)
    written = log.lastIndex
    memberships = MembershipHistory(snapshot: snapshot, log: log)
    committed = part.last.index
    actions.append(.restore(snapshot))
  }

  /// The state machine's state after the entry at `index`, which was applied, is `state`: the log
  /// need not keep what led to it. Says nothing when a later snapshot is there already.
  package mutating func snapshotTaken(at index: LogIndex, state: [UInt8]) {
    guard index > snapshot.last.index, index <= committed, let term = log.term(at: index) else {
      return
    }
    snapshot = RaftSnapshot(
      last: EntryID(term: term, index: index), membership: memberships.membership(at: index),
      state: state)
    isSnapshotWritten = false
    memberships.compact(upTo: index)
    log.compact(upTo: index - settings.entriesKeptBehindSnapshot)
  }
}
