import Environment
import Testing

@testable import Raft
@testable import RaftModels

@Suite("Groups in which nothing happens")
struct RestTests {
  /// Three members that have agreed on something, and then for a second on nothing.
  private func idleGroup() throws -> Group {
    var group = Group(3)
    group.elect(0)
    try group.propose(1, at: 0)
    group.settle()
    group.pass(.seconds(1))
    return group
  }

  @Test("Four messages and one tick every thirty seconds, and no write")
  func cost() throws {
    var group = try idleGroup()
    let sent = group.sent
    let ticks = group.pass(.seconds(3_600))
    #expect(group.sent - sent <= 4 * 120)
    #expect(ticks <= 120)
    #expect(group.node(0)?.role == .leader && group.node(0)?.term == Term(1))
    #expect(group.violation == nil)
  }

  @Test("A command is committed at once, and its group is awake again")
  func command() throws {
    var group = try idleGroup()
    let start = group.now
    try group.propose(2, at: 0)
    group.settle()
    #expect(group.replicas.map(\.applied.number) == [4, 4, 4] && group.now == start)
    for place in 0..<3 {
      #expect(group.node(place).map { $0.nextTick - start <= .seconds(2) } == true)
    }
  }

  @Test("A lost leader is replaced at once if the node says so, else when the rest is over")
  func lostLeader() throws {
    for isNoticed in [true, false] {
      var group = try idleGroup()
      group.crash(0)
      let start = group.now
      for place in 1...2 where isNoticed { group.feed(.disconnected(MemberID(1)), to: place) }
      while group.leader == nil, group.now < start + .seconds(60) { group.pass(.milliseconds(10)) }
      #expect(group.now - start <= (isNoticed ? .seconds(1) : .seconds(34)))
    }
  }

  @Test("Who did not hear of the rest asks, and the leader shows itself")
  func doubt() throws {
    var group = Group(3)
    group.elect(0)
    group.wait(0)
    group.network.removeAll { $0.to == MemberID(3) }
    group.settle()
    group.pass(.seconds(10))
    #expect((0..<3).allSatisfy { group.node($0)?.term == Term(1) })
    #expect(group.node(2)?.leader == MemberID(1) && group.node(2)?.isResting == true)
  }
}

extension Group {
  /// Lets `duration` pass; what is due is done, messages take no time. Gives the count of ticks.
  @discardableResult
  mutating func pass(_ duration: Duration) -> Int {
    let end = now + duration
    var ticks = 0
    while let due = replicas.compactMap({ $0.node?.nextTick }).min(), due <= end {
      now = max(now, due)
      for place in replicas.indices {
        guard let due = replicas[place].node?.nextTick, due <= now else { continue }
        feed(.tick, to: place)
        ticks += 1
      }
      settle()
    }
    now = end
    return ticks
  }
}
