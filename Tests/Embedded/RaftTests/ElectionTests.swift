import Environment
import Testing

@testable import Raft
@testable import RaftModels

@Suite("Elections")
struct ElectionTests {
  typealias Message = RaftMessage<Int>

  /// What a candidate with the founding entry alone asks for in `term`.
  private func request(
    from: UInt64, term: Int, last: EntryID = EntryID(term: .zero, index: LogIndex(1)),
    kind: VoteRequest.Kind = .election
  ) -> RaftInput<Int> {
    .message(
      Message(
        from: MemberID(from), to: MemberID(1), term: Term(term),
        body: .voteRequest(VoteRequest(kind: kind, last: last))))
  }

  private func votes(in group: Group) -> [(to: MemberID, isGranted: Bool)] {
    group.network.compactMap { message in
      if case .vote(let vote) = message.body { (message.to, vote.isGranted) } else { nil }
    }
  }

  @Test("A vote is given when it is on disk, and not before")
  func durableVote() {
    var group = Group(3)
    group.feed(request(from: 2, term: 1), to: 0)
    #expect(group.network.isEmpty)
    group.persist(0)
    #expect(votes(in: group).map(\.isGranted) == [true])
    #expect(group.replicas[0].disk.vote == MemberID(2))
  }

  @Test("There is one vote in a term, also after a restart")
  func oneVote() {
    var group = Group(3)
    group.feed(request(from: 2, term: 1), to: 0)
    group.persist(0)
    group.feed(request(from: 3, term: 1), to: 0)
    group.crash(0)
    group.start(0)
    group.feed(request(from: 3, term: 1), to: 0)
    group.feed(request(from: 2, term: 1), to: 0)
    #expect(votes(in: group).map(\.isGranted) == [true, false, false, true])
  }

  @Test(
    "Nobody votes for a log that is behind",
    arguments: [(2, 9, false), (3, 3, false), (3, 4, true), (3, 5, true), (4, 1, true)])
  func logs(term: Int, index: Int, isGranted: Bool) {
    var group = Group(logs: [[1, 1, 3], [1], [1]])
    let last = EntryID(term: Term(term), index: LogIndex(index))
    for kind in [VoteRequest.Kind.preVote, .election] {
      group.feed(request(from: 2, term: 5, last: last, kind: kind), to: 0)
    }
    group.persist(0)
    #expect(votes(in: group).map(\.isGranted) == [isGranted, isGranted])
  }

  @Test("A candidate counts itself only when its vote is on disk")
  func ownVote() {
    var group = Group(1)
    group.wait(0)
    #expect(group.node(0)?.role == .candidate)
    group.persist(0)
    #expect(group.node(0)?.role == .leader)
    #expect(group.replicas[0].disk.vote == MemberID(1))
    #expect(group.node(0)?.committed == .zero)
    group.persist(0)
    #expect(group.node(0)?.committed == LogIndex(2))
  }

  @Test("Who was cut off does not end the term when it is back")
  func preVote() {
    var group = Group(3)
    group.elect(0)
    for _ in 0..<50 {
      group.beat(0, without: [2])
      group.feed(.tick, to: 2)
    }
    #expect(group.node(2)?.role == .preCandidate)
    group.beat(0)
    #expect(group.node(2)?.leader == MemberID(1))
    for place in 0..<3 { #expect(group.node(place)?.term == Term(1)) }
  }

  @Test("Who hears its leader does not vote, even for a later term")
  func stickiness() {
    var group = Group(3)
    group.elect(1)
    group.feed(request(from: 3, term: 7, last: EntryID(term: Term(6), index: LogIndex(9))), to: 0)
    #expect(votes(in: group).map(\.isGranted) == [false])
    #expect(group.node(0)?.term == Term(1))
  }

  @Test("A leader that hears no majority steps down and says so")
  func checkQuorum() throws {
    var group = Group(3)
    group.elect(0)
    // An uncommitted entry keeps the leader from resting.
    try group.propose(1, at: 0)
    let start = group.now
    while group.node(0)?.role == .leader, group.now < start + .seconds(60) {
      group.beat(0, without: [1, 2])
    }
    #expect(group.now - start <= group.settings.electionTimeout + group.settings.heartbeatInterval)
    #expect(group.node(0)?.leader == nil)
    #expect(throws: RaftRejection.notLeader(nil)) { try group.propose(1, at: 0) }
  }

  @Test("When the leader's node is gone, nobody waits for it")
  func disconnected() {
    var group = Group(3)
    group.elect(0)
    group.crash(0)
    let start = group.now
    for place in 1...2 { group.feed(.disconnected(MemberID(1)), to: place) }
    group.wait(1)
    group.settle(without: [0])
    #expect(group.node(1)?.role == .leader)
    #expect(group.now - start <= group.settings.heartbeatInterval)
  }

  @Test("Leadership goes to a member that has everything, at once")
  func transfer() throws {
    var group = Group(3)
    group.elect(0)
    try group.propose(1, at: 0)
    try group.replicas[0].node?.transferLeadership(to: MemberID(3), at: group.now)
    group.flush(0)
    #expect(throws: RaftRejection.isHandingOver) { try group.propose(2, at: 0) }
    let start = group.now
    group.settle()
    #expect(group.node(2)?.role == .leader && group.now == start)
    #expect(group.terms(2) == [1, 1, 2])
  }

  @Test("A transfer to a member that does not answer ends by itself")
  func failedTransfer() throws {
    var group = Group(3)
    group.elect(0)
    try group.propose(1, at: 0)
    try group.replicas[0].node?.transferLeadership(to: MemberID(3), at: group.now)
    for _ in 0..<10 { group.beat(0, without: [2]) }
    try group.propose(2, at: 0)
    #expect(group.node(0)?.role == .leader)
    #expect(throws: RaftRejection.isPointless) {
      try group.replicas[0].node?.transferLeadership(to: MemberID(1), at: group.now)
    }
  }
}
