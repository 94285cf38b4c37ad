import Environment

@testable import Raft

/// What cases are told with: everything is written and delivered in order, but for who is away.
extension Group {
  /// Members whose logs after the founding entry have `terms`, each in the last term of its own.
  init(logs terms: [[Int]], settings: RaftSettings = RaftSettings()) {
    self.init(terms.count, settings: settings)
    for (place, terms) in terms.enumerated() {
      let entries = terms.enumerated().map { offset, term in
        LogEntry(term: Term(term), content: .command(term * 100 + offset))
      }
      replicas[place].disk.apply(.vote(Term(terms.last ?? 0), nil))
      replicas[place].disk.apply(.entries(first: LogIndex(2), entries))
      start(place)
    }
  }

  func node(_ place: Int) -> RaftNode<Int>? { replicas[place].node }

  /// The terms of the entries after the founding one.
  func terms(_ place: Int) -> [Int] {
    replicas[place].node?.log.entries.dropFirst().map(\.term.number) ?? []
  }

  /// All that is to be written is, all that is under way arrives, once.
  mutating func exchange(without away: Set<Int> = []) {
    for place in replicas.indices { persist(place) }
    let messages = network
    network = []
    for message in messages {
      guard let to = place(of: message.to), let from = place(of: message.from) else { continue }
      if !away.contains(to), !away.contains(from) { feed(.message(message), to: to) }
    }
  }

  /// Until nobody has anything more to say.
  mutating func settle(without away: Set<Int> = []) {
    var rounds = 0
    while !network.isEmpty || replicas.contains(where: { !$0.pending.isEmpty }) {
      exchange(without: away)
      rounds += 1
      if rounds > 1_000 { return fail(.progress, "no end of messages") }
    }
  }

  /// Lets the time pass that `place` waits for, and nobody else notice.
  mutating func wait(_ place: Int) {
    now = max(now, replicas[place].node?.nextTick ?? now)
    feed(.tick, to: place)
  }

  /// Makes `place` stand for election after a silence, and everybody hear of it; again if it did
  /// not win, for the first attempt may only tell it the term of the others.
  mutating func elect(_ place: Int, without away: Set<Int> = []) {
    for _ in 0..<3 where node(place)?.role != .leader {
      now = now + settings.electionTimeout + settings.electionTimeout
      wait(place)
      settle(without: away)
    }
  }

  /// Lets the leader's next heartbeat, and what follows from it, go round.
  mutating func beat(_ place: Int, without away: Set<Int> = []) {
    wait(place)
    settle(without: away)
  }

  @discardableResult
  mutating func propose(_ command: Int, at place: Int, size: Int = 8) throws -> EntryID? {
    let id = try replicas[place].node?.propose(command, size: size)
    flush(place)
    return id
  }

  mutating func change(_ change: MembershipChange, at place: Int) throws {
    _ = try replicas[place].node?.change(change, at: now)
    flush(place)
  }

  /// An empty replica with the next number, which nobody knows.
  mutating func join() {
    replicas.append(Replica(MemberID(UInt64(replicas.count + 1))))
    start(replicas.count - 1)
  }
}
