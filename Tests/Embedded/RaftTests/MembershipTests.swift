import Environment
import Testing

@testable import Raft
@testable import RaftModels

@Suite("Members and snapshots")
struct MembershipTests {
  private func id(_ number: Int) -> MemberID { MemberID(UInt64(number)) }

  @Test("One change at a time, in force when it is appended")
  func oneAtATime() throws {
    var group = Group(3)
    group.elect(0)
    group.join()
    group.join()
    try group.change(.addLearner(id(4)), at: 0)
    #expect(group.node(0)?.membership.learners == [id(4)])
    #expect(throws: RaftRejection.isChanging) { try group.change(.addVoter(id(5)), at: 0) }
    group.settle()
    #expect(group.replicas[3].applied == group.replicas[0].applied)
    #expect(group.replicas[4].applied == .zero)
    #expect(throws: RaftRejection.isPointless) { try group.change(.remove(id(5)), at: 0) }
    try group.change(.addVoter(id(4)), at: 0)
    group.settle()
    for place in 0..<4 {
      #expect(group.node(place)?.membership == Membership(voters: (1...4).map(id)))
    }
  }

  @Test("A leader changes nothing before an entry of its term is committed")
  func newLeader() throws {
    var group = Group(3)
    group.elect(0)
    group.now = group.now + .seconds(2)
    group.wait(1)
    while group.node(1)?.role != .leader { group.exchange(without: [0]) }
    #expect(throws: RaftRejection.isChanging) { try group.change(.remove(id(1)), at: 1) }
    group.settle(without: [0])
    try group.change(.remove(id(1)), at: 1)
  }

  @Test("A change that another leader's entry replaces was never made")
  func undoneChange() throws {
    var group = Group(3)
    group.elect(0)
    try group.change(.remove(id(3)), at: 0)
    #expect(group.node(0)?.membership.voters == [id(1), id(2)])
    group.settle(without: [1, 2])
    group.elect(1, without: [0])
    try group.propose(1, at: 1)
    group.settle(without: [0])
    for _ in 0..<3 { group.beat(1) }
    #expect(group.node(0)?.membership.voters == [id(1), id(2), id(3)])
    #expect(group.violation == nil)
  }

  @Test("A leader that is removed leads until that is committed, then another does")
  func removedLeader() throws {
    var group = Group(3)
    group.elect(0)
    try group.change(.remove(id(1)), at: 0)
    #expect(group.node(0)?.role == .leader)
    let start = group.now
    group.settle()
    #expect(group.node(0)?.role == .follower && group.node(0)?.mayStand == false)
    #expect(group.leader.map { $0 > 0 } == true && group.now == start)
    #expect(group.violation == nil)
  }

  /// The only log with the change is that of the new member; the other has not heard of it.
  @Test("Who does not know a candidate yet votes for it")
  func unknownCandidate() throws {
    var group = Group(2)
    group.elect(0)
    group.join()
    try group.change(.addVoter(id(3)), at: 0)
    group.settle(without: [1])
    group.beat(0, without: [1])
    #expect(group.node(0)?.committed == LogIndex(3))
    group.crash(0)
    group.elect(2, without: [0])
    #expect(group.node(2)?.role == .leader)
    #expect(group.node(1)?.membership.voters.count == 3)
  }

  @Test("A replica without its disk has no part under its old id, nor under a new one until added")
  func lostDisk() throws {
    var group = Group(3)
    group.elect(0)
    group.crash(2)
    group.replicas[2].isGone = true
    group.join()
    let message = RaftMessage<Int>(
      from: id(2), to: id(3), term: Term(5),
      body: .voteRequest(VoteRequest(kind: .election, last: EntryID(term: Term(5), index: .zero))))
    group.feed(.message(message), to: 3)
    #expect(group.node(3)?.term == .zero && group.network.isEmpty)
    group.now = group.now + .seconds(60)
    group.feed(.tick, to: 3)
    #expect(group.node(3)?.role == .follower && group.network.isEmpty)
    // A vote of a stranger does not count.
    group.wait(1)
    group.settle(without: [0, 2])
    let term = group.node(1)?.term ?? .zero
    let vote = Vote(isPreVote: true, askedIn: term, isGranted: true)
    group.feed(
      .message(RaftMessage(from: id(4), to: id(2), term: .zero, body: .vote(vote))), to: 1)
    #expect(group.node(1)?.role == .preCandidate)
  }

  @Test("A leader notices that a member is without entries that it had")
  func lostEntries() throws {
    var group = Group(3)
    group.elect(0)
    try group.propose(1, at: 0)
    group.settle()
    group.replicas[2].node = nil
    group.replicas[2].disk = RaftState()
    group.start(2)
    group.beat(0)
    #expect(group.violation == "durability: \(id(3)) lost entries")
    #expect(group.node(0)?.progress.last?.index == .zero)
    group.beat(0)
    #expect(group.terms(2) == [])
  }

  @Test("The rejection of an earlier term's append is not a loss of entries", arguments: 1...40)
  func lateRejection(number: Int) throws {
    var group = Group(3)
    group.elect(0)
    let earlier = try #require(group.node(0)?.term)
    group.crash(0)
    group.start(0)
    group.elect(0)
    for _ in 0..<5 { group.beat(0) }
    let leader = try #require(group.node(0))
    try #require(leader.role == .leader && leader.term > earlier)
    let append = RaftMessage<Int>.Append(
      number: number, previous: EntryID(term: earlier, index: leader.last.index), entries: [],
      committed: .zero, announcesRest: false)
    group.network = [RaftMessage(from: id(1), to: id(3), term: earlier, body: .append(append))]
    group.settle()
    let entry = try group.propose(1, at: 0)
    group.settle()
    #expect(group.violation == nil)
    #expect(group.node(0)?.progress.last?.index == entry?.index)
  }

  @Test("Who is far behind gets a snapshot in parts, and a lost part again")
  func snapshots() throws {
    var settings = RaftSettings()
    settings.maximumBytesOfSnapshotPart = 10
    settings.entriesKeptBehindSnapshot = 2
    var group = Group(3, settings: settings)
    group.elect(0)
    for command in 1...38 {
      try group.propose(command, at: 0)
      group.settle(without: [2])
    }
    group.takeSnapshot(0)
    #expect(group.node(0)?.lastInSnapshot.index == LogIndex(40))
    #expect(group.node(0)?.log.entries.count == 2)
    group.beat(0)
    #expect(group.restores == 1 && group.replicas[2].applied == LogIndex(40))
    group.crash(2, surviving: 0)
    #expect(group.replicas[2].disk.snapshot.last.index == LogIndex(40))
    #expect(group.replicas[0].disk.entries.isEmpty)

    group.join()
    try group.change(.addLearner(id(4)), at: 0)
    group.settle(without: [3])
    group.wait(0)
    for round in 0..<60 {
      if round % 4 == 3 { group.network.removeAll { $0.to == id(4) } }
      group.exchange(without: [2])
      if round % 8 == 7 { group.wait(0) }
    }
    #expect(group.replicas[3].applied == group.replicas[0].applied)
    #expect(group.node(3)?.membership.learners == [id(4)])
    #expect(group.violation == nil)
  }
}
