import Testing

@testable import Raft
@testable import RaftModels

@Suite("Figures of the paper")
struct PaperTests {
  /// The leader at the top, then a to f.
  static let figure7 = [
    [1, 1, 1, 4, 4, 5, 5, 6, 6, 6],
    [1, 1, 1, 4, 4, 5, 5, 6, 6],
    [1, 1, 1, 4],
    [1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 6],
    [1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 7, 7],
    [1, 1, 1, 4, 4, 4, 4],
    [1, 1, 1, 2, 2, 2, 3, 3, 3, 3, 3],
  ]

  @Test("Figure 7: a leader brings any log into line with its own")
  func divergingLogs() {
    var group = Group(logs: Self.figure7)
    group.elect(0)
    #expect(group.node(0)?.role == .leader)
    group.beat(0)
    for place in Self.figure7.indices {
      #expect(group.terms(place) == Self.figure7[0] + [8], "log \(place)")
      #expect(group.node(place)?.committed == LogIndex(12))
    }
    #expect(group.violation == nil)
  }

  /// S1 leads in term 4 and has copied the entry of term 2 to S3, so that three of five have it.
  private func figure8(planted: PlantedRaftBugs = []) throws -> Group {
    var settings = RaftSettings()
    settings.planted = planted
    settings.maximumEntriesOfMessage = 1
    var group = Group(logs: [[1, 2], [1, 2], [1], [1], [1, 3]], settings: settings)
    group.replicas[0].disk.apply(.vote(Term(3), nil))
    group.start(0)
    group.wait(0)
    while group.node(0)?.role != .leader { group.exchange(without: [4]) }
    while group.terms(2) != [1, 2] { group.exchange(without: [3, 4]) }
    // Its answer arrives, and nothing else.
    for place in group.replicas.indices { group.persist(place) }
    let answers = group.network.filter { $0.from == MemberID(3) }
    group.network = []
    for answer in answers { group.feed(.message(answer), to: 0) }
    group.network = []
    #expect(group.node(0)?.progress.filter { $0.index >= LogIndex(3) }.count == 3)
    return group
  }

  @Test("Figure 8 d: an entry of an earlier term is not committed because a majority has it")
  func earlierTerm() throws {
    var group = try figure8()
    #expect(group.node(0)?.committed == .zero)
    group.crash(0)
    group.elect(4, without: [0])
    #expect(group.node(4)?.role == .leader)
    for place in 1...4 { #expect(group.terms(place).prefix(2) == [1, 3]) }
    #expect(group.violation == nil)
  }

  @Test("Figure 8 d happens to a leader that counts entries of earlier terms (M6)")
  func countedEarlierTerm() throws {
    var group = try figure8(planted: .olderTermsByCounting)
    #expect(group.node(0)?.committed == LogIndex(3))
    group.crash(0)
    group.elect(4, without: [0])
    group.beat(4, without: [0])
    #expect(group.violations[.leaderCompleteness] != nil)
    #expect(group.violations[.stateMachineSafety] != nil)
  }

  @Test("Figure 8 e: an entry of the leader's own term commits all before it")
  func ownTerm() throws {
    var group = try figure8()
    group.beat(0, without: [3, 4])
    #expect(group.node(0)?.committed == LogIndex(4))
    group.crash(0)
    group.elect(4, without: [0])
    #expect(group.node(4)?.role != .leader)
    group.elect(1, without: [0])
    #expect(group.terms(4).prefix(3) == [1, 2, 4])
    #expect(group.violation == nil)
  }
}
