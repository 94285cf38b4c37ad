import Environment
import Testing

@testable import Raft
@testable import RaftModels

@Suite("Replication")
struct ReplicationTests {
  typealias Message = RaftMessage<Int>

  private func append(
    term: Int, after previous: (term: Int, index: Int), _ terms: [Int], committed: Int = 0
  ) -> RaftInput<Int> {
    let entries = terms.map { LogEntry(term: Term($0), content: .command($0 * 100)) }
    let id = EntryID(term: Term(previous.term), index: LogIndex(previous.index))
    let append = Message.Append(
      number: 1, previous: id, entries: entries, committed: LogIndex(committed))
    return .message(
      Message(from: MemberID(2), to: MemberID(1), term: Term(term), body: .append(append)))
  }

  private func answers(in group: Group) -> [Appended.Result] {
    group.network.compactMap { message in
      if case .appended(let answer) = message.body { answer.result } else { nil }
    }
  }

  @Test("Entries are acknowledged when they are on disk, and not before")
  func durableAnswer() {
    var group = Group(3)
    group.feed(append(term: 1, after: (0, 1), [1, 1]), to: 0)
    #expect(answers(in: group).isEmpty)
    group.persist(0, count: 1)
    #expect(answers(in: group).isEmpty, "only the term is on disk")
    group.persist(0)
    #expect(answers(in: group) == [.matches(upTo: LogIndex(3))])
  }

  @Test("What differs from the leader's log goes, in one write with what replaces it")
  func truncation() {
    var group = Group(logs: [[1, 2, 2, 2], [1], [1]])
    group.feed(append(term: 3, after: (1, 2), [3]), to: 0)
    #expect(group.terms(0) == [1, 3])
    group.persist(0)
    #expect(group.replicas[0].disk.entries.map(\.term.number) == [0, 1, 3])
    group.feed(append(term: 3, after: (3, 5), []), to: 0)
    #expect(answers(in: group).last == .differs(previous: LogIndex(5), retryAfter: LogIndex(3)))
  }

  @Test("An old message takes away nothing that came after it")
  func oldMessage() {
    var group = Group(3)
    group.feed(append(term: 1, after: (0, 1), [1, 1, 1]), to: 0)
    group.feed(append(term: 1, after: (0, 1), [1]), to: 0)
    #expect(group.terms(0) == [1, 1, 1])
  }

  @Test("Nothing is applied that the leader was not seen to have")
  func unseenTail() {
    var group = Group(logs: [[1, 2, 2, 2], [1], [1]])
    group.feed(append(term: 3, after: (1, 2), [], committed: 5), to: 0)
    #expect(group.node(0)?.committed == LogIndex(2))
    group.feed(append(term: 3, after: (3, 4), [], committed: 5), to: 0)
    #expect(group.node(0)?.committed == LogIndex(2))
  }

  @Test("A leader counts its own copy only when it is on disk")
  func ownCopy() throws {
    var group = Group(3)
    group.elect(0)
    let before = group.node(0)?.committed
    try group.propose(1, at: 0)
    let messages = group.network.filter { $0.to == MemberID(2) }
    for message in messages { group.feed(.message(message), to: 1) }
    group.persist(1)
    for message in group.network where message.from == MemberID(2) {
      group.feed(.message(message), to: 0)
    }
    #expect(group.node(0)?.committed == before)
    group.persist(0)
    #expect(group.node(0)?.committed == before.map { $0 + 1 })
    #expect(group.violation == nil)
  }

  @Test("A majority of followers commits what the leader has not written yet")
  func slowLeader() throws {
    var group = Group(3)
    group.elect(0)
    let id = try group.propose(1, at: 0)
    for _ in 0..<2 {
      for message in group.network where message.from == MemberID(1) {
        if let place = group.place(of: message.to) { group.feed(.message(message), to: place) }
      }
      group.network.removeAll { $0.from == MemberID(1) }
      for place in 1...2 { group.persist(place) }
      for message in group.network { group.feed(.message(message), to: 0) }
    }
    #expect(!group.replicas[0].pending.isEmpty)
    #expect(group.node(0)?.committed == id?.index)
  }

  @Test("Many proposals make one write and one message for each follower")
  func batching() throws {
    var group = Group(3)
    group.elect(0)
    for command in 1...9 { _ = try group.replicas[0].node?.propose(command, size: 1) }
    group.flush(0)
    #expect(group.replicas[0].pending.count == 1)
    #expect(group.network.map(\.to.number) == [2, 3])
    group.settle()
    #expect(group.replicas.map(\.applied.number) == [11, 11, 11])
  }

  @Test("Entries go out ahead of the answers, as far as the bounds allow")
  func window() throws {
    var settings = RaftSettings()
    settings.maximumEntriesOfMessage = 3
    settings.maximumBytesOfMessage = 20
    settings.maximumEntriesInFlight = 6
    settings.maximumBytesInFlight = 50
    settings.maximumUncommittedEntries = 12
    settings.maximumUncommittedBytes = 1_000
    var group = Group(3, settings: settings)
    group.elect(0)
    for command in 1...12 { try group.propose(command, at: 0, size: command < 7 ? 5 : 30) }
    #expect(throws: RaftRejection.isOverloaded) { try group.propose(13, at: 0) }
    func counts() -> [Int] {
      group.network.filter { $0.to == MemberID(2) }.compactMap { message in
        if case .append(let append) = message.body { append.entries.count } else { nil }
      }
    }
    #expect(counts() == [1, 1, 1, 1, 1, 1])
    group.settle()
    #expect(group.replicas.map(\.applied.number) == [14, 14, 14])
    try group.propose(13, at: 0, size: 2_000)
    #expect(throws: RaftRejection.isOverloaded) { try group.propose(14, at: 0) }
    group.settle()
    #expect(group.replicas.map(\.applied.number) == [15, 15, 15])
  }

  @Test("What is lost is sent again")
  func loss() throws {
    var group = Group(3)
    group.elect(0)
    for command in 1...5 {
      try group.propose(command, at: 0)
      if command % 2 == 0 { group.network = [] }
    }
    group.settle()
    for _ in 0..<3 { group.beat(0) }
    #expect(group.replicas.map(\.applied.number) == [7, 7, 7])
  }

  @Test("What is on disk is the state after its writes")
  func recovery() {
    var state = RaftState<Int>()
    state.apply(.founding([MemberID(1)]))
    state.apply(.vote(Term(2), MemberID(1)))
    let entries = (1...4).map { LogEntry(term: Term(1), content: .command($0)) }
    state.apply(.entries(first: LogIndex(2), entries))
    state.apply(.entries(first: LogIndex(4), [LogEntry(term: Term(2), content: .noOperation)]))
    #expect(state.entries.map(\.term.number) == [0, 1, 1, 2])
    let id = EntryID(term: Term(1), index: LogIndex(3))
    let membership = Membership(voters: [MemberID(1)])
    state.apply(.snapshot(RaftSnapshot(last: id, membership: membership, state: [7])))
    #expect(state.entries.map(\.content) == [.noOperation])
    #expect(state.snapshot.last == id && state.last == EntryID(term: Term(2), index: LogIndex(4)))
    let node = RaftNode(
      id: MemberID(1), recovered: state, generator: SeededGenerator(seed: 1), at: .zero)
    #expect(node.term == Term(2) && node.committed == id.index && node.membership == membership)
  }
}
