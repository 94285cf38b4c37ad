import Raft
import Testing

@testable import Broker
@testable import Simulator

/// Hand-made steps of member 1 of three, whose log holds the founding entry and one of term 1.
private struct Trace {
  typealias Action = RaftAction<[UInt8]>
  typealias Body = RaftMessage<[UInt8]>.Body

  var checker: MemberChecker
  var disk = DurableMemberState(term: Term(99), vote: nil, holds: { _ in true })
  var term = 2
  var role = RaftRole.follower
  var committed = 0
  var last = Trace.id(2, term: 1)
  var membership: Membership?

  static var recovered: RaftState<[UInt8]> {
    var state = RaftState<[UInt8]>()
    state.apply(.founding([MemberID(1), MemberID(2), MemberID(3)]))
    state.apply(.vote(Term(1), nil))
    state.apply(.entries(first: LogIndex(2), [entry(1)]))
    return state
  }

  init() throws {
    checker = try MemberChecker(MemberID(1), recovered: Self.recovered, promises: MemberPromises())
  }

  static func id(_ index: Int, term: Int) -> EntryID {
    EntryID(term: Term(term), index: LogIndex(index))
  }

  static func entry(_ term: Int) -> LogEntry<[UInt8]> {
    LogEntry(term: Term(term), content: .noOperation)
  }

  static func matches(_ index: Int) -> Body {
    .appended(Appended(number: 1, result: .matches(upTo: LogIndex(index))))
  }

  static func append(after previous: EntryID, _ terms: [Int] = [], committed: Int = 0) -> Body {
    .append(
      RaftMessage<[UInt8]>.Append(
        number: 1, previous: previous, entries: terms.map { entry($0) },
        committed: LogIndex(committed)))
  }

  var grant: Body { .vote(Vote(isPreVote: false, askedIn: Term(term), isGranted: true)) }

  func send(_ body: Body, to peer: UInt64 = 2) -> Action {
    .send(RaftMessage(from: MemberID(1), to: MemberID(peer), term: Term(term), body: body))
  }

  mutating func step(_ body: Body? = nil, from peer: UInt64 = 2, _ actions: [Action] = []) throws {
    var message: RaftMessage<[UInt8]>?
    if let body {
      message = RaftMessage(from: MemberID(peer), to: MemberID(1), term: Term(term), body: body)
    }
    let step = MemberStep(
      message: message, actions: actions, term: Term(term), role: role,
      committed: LogIndex(committed), last: last, membership: membership)
    let durable = disk
    try checker.check(step, disk: { durable })
  }

  mutating func write(_ entry: LogEntry<[UInt8]>, at index: Int, on body: Body? = nil) throws {
    last = EntryID(term: entry.term, index: LogIndex(index))
    try step(body, [.write(WriteNumber(1), .entries(first: LogIndex(index), [entry]))])
  }

  mutating func commit(_ index: Int, on body: Body? = nil) throws {
    let entries = Array(repeating: Self.entry(1), count: index - committed)
    let action = Action.apply(first: LogIndex(committed + 1), entries)
    committed = index
    try step(body, [action])
  }

  mutating func vote(for peer: UInt64, last: EntryID = Trace.id(2, term: 1)) throws {
    let request = Body.voteRequest(VoteRequest(kind: .election, last: last))
    try step(request, from: peer, [send(grant, to: peer)])
  }

  mutating func lead() throws {
    role = .leader
    try write(Self.entry(2), at: 3, on: grant)
  }

  mutating func change(to voters: [UInt64]) throws {
    let membership = Membership(voters: voters.map { MemberID($0) })
    let entry = LogEntry<[UInt8]>(term: Term(term), content: .membership(membership))
    try write(entry, at: last.index.number + 1)
  }
}

@Suite struct MemberCheckerTests {
  private func violated(_ steps: (inout Trace) throws -> Void) throws -> Invariant? {
    var trace = try Trace()
    do {
      try steps(&trace)
    } catch let breach as Breach {
      return breach.invariant
    }
    return nil
  }

  @Test func legalStepsViolateNothing() throws {
    let asFollower = try violated { trace in
      try trace.vote(for: 2)
      try trace.write(Trace.entry(2), at: 2, on: Trace.append(after: Trace.id(1, term: 0), [2]))
      try trace.step(nil, [trace.send(Trace.matches(2))])
      try trace.commit(2, on: Trace.append(after: Trace.id(2, term: 2), committed: 2))
    }
    let asLeader = try violated { trace in
      try trace.lead()
      try trace.commit(3, on: Trace.matches(3))
      try trace.change(to: [1, 2, 3, 4])
    }
    #expect(asFollower == nil)
    #expect(asLeader == nil)
  }

  @Test(
    arguments: [([1, 2, 3, 4], nil), ([1, 2, 3], .membershipChange)] as [([UInt64], Invariant?)])
  func theMembershipInUseIsTheLastOneWritten(voters: [UInt64], expected: Invariant?) throws {
    let found = try violated { trace in
      try trace.lead()
      try trace.commit(3, on: Trace.matches(3))
      trace.membership = Membership(voters: voters.map { MemberID($0) })
      try trace.change(to: [1, 2, 3, 4])
    }
    #expect(found == expected)
  }

  @Test func termsNeverDecrease() throws {
    let running = try violated { trace in
      trace.term = 0
      try trace.step()
    }
    let restarted = try violated { trace in
      try trace.vote(for: 2)
      _ = try MemberChecker(
        MemberID(1), recovered: Trace.recovered, promises: trace.checker.promises)
    }
    #expect(running == .monotonicState)
    #expect(restarted == .monotonicState)
  }

  @Test func votesAndElections() throws {
    let twice = try violated { trace in
      try trace.vote(for: 2)
      try trace.vote(for: 3)
    }
    let outdated = try violated { try $0.vote(for: 2, last: Trace.id(1, term: 0)) }
    let unelected = try violated { trace in
      trace.role = .leader
      try trace.step()
    }
    #expect(twice == .singleVote)
    #expect(outdated == .electionRule)
    #expect(unelected == .electionRule)
  }

  @Test func promisesAreDurable() throws {
    let vote = try violated { trace in
      trace.disk.term = Term(2)
      try trace.vote(for: 2)
    }
    let entry = try violated { trace in
      trace.disk = DurableMemberState(term: Term(2), vote: nil, holds: { _ in false })
      try trace.step(Trace.append(after: trace.last), [trace.send(Trace.matches(2))])
    }
    #expect(vote == .durableBeforeSend)
    #expect(entry == .durableBeforeSend)
  }

  @Test func aLeaderAppendsAndCommitsByTheRules() throws {
    let rewritten = try violated { trace in
      try trace.lead()
      try trace.write(Trace.entry(2), at: 2)
    }
    let earlierTerm = try violated { trace in
      try trace.lead()
      try trace.commit(2, on: Trace.matches(2))
    }
    let alone = try violated { trace in
      try trace.lead()
      try trace.commit(3)
    }
    #expect(rewritten == .leaderAppendOnly)
    #expect(earlierTerm == .commitRule)
    #expect(alone == .commitRule)
  }

  @Test func aFollowerReliesOnlyOnMatchingEntries() throws {
    let mismatch = Trace.append(after: Trace.id(2, term: 2), committed: 2)
    let committed = try violated { try $0.commit(2, on: mismatch) }
    let acknowledged = try violated { trace in
      try trace.step(mismatch, [trace.send(Trace.matches(2))])
    }
    let truncated = try violated { trace in
      try trace.write(Trace.entry(1), at: 2, on: Trace.append(after: Trace.id(1, term: 0), [1]))
    }
    #expect(committed == .commitRule)
    #expect(acknowledged == .followerLog)
    #expect(truncated == .followerLog)
  }

  @Test func onlyCommittedEntriesAreApplied() throws {
    let found = try violated { try $0.step(nil, [.apply(first: LogIndex(1), [Trace.entry(0)])]) }
    #expect(found == .applyOrder)
  }

  @Test(arguments: [[[1, 2, 3, 4], [1, 2, 3, 4, 5]], [[1, 4, 5]]] as [[[UInt64]]])
  func membershipChangesOneAtATime(changes: [[UInt64]]) throws {
    let found = try violated { trace in
      try trace.lead()
      try trace.commit(3, on: Trace.matches(3))
      for voters in changes { try trace.change(to: voters) }
    }
    #expect(found == .membershipChange)
  }
}
