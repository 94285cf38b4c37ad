import AMQP
import Broker
import Environment
import Testing

/// Memory stays bounded, and rejected proposals are made up for.
@Suite struct RegressionOverloadTests {
  private static let limit = 1 << 20

  @Test(arguments: [1, 3])
  func `the log of an empty queue stays below the memory limit`(nodes: Int) throws {
    var cluster = try NodeCluster(nodes, memoryLimit: Self.limit)
    let guest = cluster.addGuest(at: 0)
    cluster.declare("q", isQuorum: true, by: guest)
    for _ in 0..<30 {
      cluster.publish(1, to: "q", size: 100_000, by: guest)
      _ = cluster.perform(guest, .get(queue: "q", noAck: true))
    }
    cluster.run(for: .seconds(2))
    for seat in cluster.seats {
      let node = try #require(seat.node)
      let member = try #require(node.members.last)
      let kept = (1...member.last).count { node.entry($0, of: member.group) != nil }
      // Each message takes three entries: publish, get and settle.
      #expect(kept / 3 * 100_000 < Self.limit)
    }
    #expect(!cluster.hasBlockedPublisher)
  }

  @Test func `dead letters for a queue without a leader raise the memory alarm`() throws {
    var cluster = try NodeCluster(memoryLimit: Self.limit)
    let guest = cluster.addGuest(at: 0)
    cluster.declare("dead", isQuorum: true, by: guest)
    let arguments: FieldTable = [
      "x-dead-letter-exchange": "", "x-dead-letter-routing-key": "dead", "x-max-length": 1,
    ]
    cluster.declare("q", arguments: arguments, by: guest)
    cluster.publish(2, to: "q", by: guest)
    cluster.run(for: .seconds(1))
    for seat in [1, 2] { cluster.kill(seat) }
    cluster.run(for: .seconds(3))
    let body = [UInt8](repeating: 7, count: 100_000)
    var published = 0
    while published < 30, !cluster.hasBlockedPublisher {
      _ = cluster.submit(guest, .publish(Publication(routingKey: "q", body: body)))
      cluster.run(for: .milliseconds(10))
      published += 1
    }
    #expect(published < 15)
    try cluster.start(1)
    cluster.run(for: .seconds(8))
    #expect(cluster.depth(of: "dead", on: 0) == published + 1)
  }

  /// A handover to a node that is down makes the leader reject proposals for a second.
  @Test func `a consumer resumes although the first nodeUp was rejected`() throws {
    var cluster = try NodeCluster(5)
    let publisher = cluster.addGuest(at: 0)
    let consumer = cluster.addGuest(at: 1)
    cluster.declare("q", isQuorum: true, by: publisher)
    _ = cluster.perform(consumer, .consume(ConsumeRequest(queue: "q", consumerTag: "c")))
    cluster.kill(4)
    cluster.cut(0, 1)
    cluster.run(for: .seconds(1))
    cluster.give(0, .control(ControlNumber(1), .transferLeader(queue: "q", to: "n5")))
    cluster.heal()
    cluster.run(for: .seconds(3))
    cluster.publish(1, to: "q", by: publisher)
    cluster.run(for: .seconds(1))
    #expect(cluster.leader(of: "q") == 0)
    #expect(cluster.deliveries(consumer).count == 1)
  }
}
