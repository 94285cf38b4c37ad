import AMQP
import Broker
import Environment
import Testing

/// What clients were told, and what nodes remember, when nobody could be sure.
@Suite struct DoubtTests {
  private static let quorum = FirstDayTests.quorum

  @Test func `a queue that was refused for want of a majority does not appear later`() throws {
    var cluster = try NodeCluster()
    var configuration = SessionConfiguration()
    configuration.operationTimeout = .seconds(30)
    let guest = cluster.addGuest(at: 0, configuration)
    cluster.kill(1)
    cluster.kill(2)
    let outcome = cluster.perform(guest, .declare(Self.quorum))
    guard case .indefinite(let reason)? = outcome else {
      Issue.record("\(String(describing: outcome))")
      return
    }
    #expect(reason.notice?.replyCode == 541)
    try cluster.start(1)
    try cluster.start(2)
    cluster.run(for: .seconds(10))
    #expect(cluster.report("q", 0) == nil)
    cluster.declare(Self.quorum, by: guest)
    cluster.run(for: .seconds(10))
    #expect(cluster.report("q", 1)?.members.count == 3)
  }

  @Test func `a queue that somebody else declared too stays`() throws {
    var cluster = try NodeCluster()
    var configuration = SessionConfiguration()
    configuration.operationTimeout = .seconds(30)
    let first = cluster.addGuest(at: 0, configuration)
    cluster.kill(1)
    cluster.kill(2)
    _ = cluster.perform(first, .declare(Self.quorum))
    try cluster.start(1)
    try cluster.start(2)
    let second = cluster.addGuest(at: 1, configuration)
    let declared = cluster.perform(second, .declare(Self.quorum))
    #expect(declared == .ok(.declared(queue: "q", messageCount: 0, consumerCount: 0)))
    cluster.run(for: .seconds(10))
    #expect(cluster.report("q", 0)?.members.count == 3)
  }

  @Test func `a disk that went back in time is noticed although all nodes were away`() throws {
    var cluster = try NodeCluster()
    let guest = cluster.addGuest(at: 0)
    cluster.declare(Self.quorum, by: guest)
    cluster.run(for: .seconds(1))
    let old = cluster.seats[2].disk
    let body = Array(repeating: 7 as UInt8, count: 100_000)
    for _ in 0..<3 {
      let publication = Publication(routingKey: "q", body: body)
      #expect(cluster.perform(guest, .publish(publication)) == .ok(.confirmed))
    }
    cluster.run(for: .seconds(3))
    for seat in cluster.seats.indices { cluster.kill(seat) }
    cluster.seats[2].disk = old
    for seat in cluster.seats.indices { try cluster.start(seat) }
    cluster.run(for: .seconds(15))
    #expect(cluster.logs.count { $0.contains("this node rejoins") } == 1)
    #expect(cluster.report("q", 2)?.replica?.ready == 3)
  }

  @Test func `who publishes more than queues take is not read until they do`() throws {
    var cluster = try NodeCluster()
    var configuration = SessionConfiguration()
    configuration.confirms = false
    let guest = cluster.addGuest(at: 0, configuration)
    cluster.declare(Self.quorum, by: guest)
    let publication = Publication(
      routingKey: "q", mandatory: false, body: Array(repeating: 7, count: 1 << 20))
    _ = cluster.submit(guest, .publish(publication))
    cluster.run(for: .seconds(1))
    cluster.kill(1)
    cluster.kill(2)
    cluster.run(for: .seconds(5))
    #expect(cluster.seats[0].paused.isEmpty)
    for _ in 0..<20 { _ = cluster.submit(guest, .publish(publication)) }
    cluster.run(for: .seconds(1))
    #expect(cluster.seats[0].paused.count == 1)
    try cluster.start(1)
    cluster.run(for: .seconds(10))
    #expect(cluster.seats[0].paused.isEmpty)
    #expect(cluster.report("q", 0)?.replica?.ready == 21)
  }
}
