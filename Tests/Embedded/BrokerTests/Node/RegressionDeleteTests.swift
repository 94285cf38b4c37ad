import AMQP
import Broker
import Environment
import Testing

/// A conditional delete removes a queue only if the condition is known to hold.
@Suite struct RegressionDeleteTests {
  private static let deleteIfEmpty = ChannelOperation.delete(queue: "q", ifEmpty: true)

  @Test func `a quorum queue refuses if-empty, also during an election`() throws {
    var cluster = try NodeCluster()
    let publisher = cluster.addGuest(at: 1)
    let deleter = cluster.addGuest(at: 0)
    cluster.declare("q", isQuorum: true, by: publisher)
    cluster.publish(3, to: "q", by: publisher)
    cluster.kill(1)
    #expect(cluster.replyCode(of: Self.deleteIfEmpty, by: deleter) == 540)
    cluster.run(for: .seconds(5))
    #expect(cluster.depth(of: "q", on: 0) == 3)
  }

  @Test func `a plain queue stays if its home fails before it answers`() throws {
    var cluster = try NodeCluster()
    let publisher = cluster.addGuest(at: 2)
    let deleter = cluster.addGuest(at: 1)
    cluster.declare("q", by: publisher)
    cluster.publish(3, to: "q", by: publisher)
    cluster.stall(from: 1, to: 2)
    _ = cluster.submit(deleter, Self.deleteIfEmpty)
    cluster.run(for: .milliseconds(10))
    cluster.kill(2)
    cluster.resume(from: 1, to: 2)
    try cluster.start(2)
    cluster.run(for: .seconds(5))
    #expect(cluster.depth(of: "q", on: 2) == 3)
  }

  @Test func `a plain queue stays if its home is still recovering`() throws {
    var cluster = try NodeCluster()
    let publisher = cluster.addGuest(at: 2)
    let deleter = cluster.addGuest(at: 1)
    cluster.declare("q", by: publisher)
    cluster.publish(3, to: "q", by: publisher)
    cluster.kill(2)
    cluster.syncTime = .seconds(2)
    try cluster.start(2)
    cluster.syncTime = .milliseconds(1)
    cluster.run(for: .milliseconds(100))
    #expect(cluster.replyCode(of: Self.deleteIfEmpty, by: deleter) == 404)
    cluster.run(for: .seconds(5))
    #expect(cluster.depth(of: "q", on: 2) == 3)
  }

  @Test func `nothing is confirmed between the check and the removal`() throws {
    var cluster = try NodeCluster()
    let publisher = cluster.addGuest(at: 2)
    let deleter = cluster.addGuest(at: 1)
    cluster.declare("q", by: publisher)
    cluster.syncTime = .milliseconds(100)
    let token = cluster.submit(deleter, Self.deleteIfEmpty)
    cluster.run(for: .milliseconds(10))
    let transient = Publication(routingKey: "q", properties: BasicProperties(), body: [1])
    #expect(cluster.perform(publisher, .publish(transient)) == .indefinite(.nacked))
    cluster.run(for: .seconds(3))
    #expect(cluster.guests[deleter].outcomes[token] == .ok(.deleted(messageCount: 0)))
    #expect(cluster.report("q", 2) == nil)
  }

  @Test(arguments: [0, 1])
  func `the home checks both conditions for a client of any node`(seat: Int) throws {
    var cluster = try NodeCluster()
    let user = cluster.addGuest(at: 0)
    let deleters = [cluster.addGuest(at: seat), cluster.addGuest(at: seat)]
    cluster.declare("q", by: user)
    cluster.publish(1, to: "q", by: user)
    #expect(cluster.replyCode(of: Self.deleteIfEmpty, by: deleters[0]) == 406)
    _ = cluster.perform(user, .consume(ConsumeRequest(queue: "q", consumerTag: "c", noAck: true)))
    #expect(cluster.replyCode(of: .delete(queue: "q", ifUnused: true), by: deleters[1]) == 406)
    _ = cluster.perform(user, .cancel(consumerTag: "c"))
    cluster.publish(2, to: "q", by: user)
    let outcome = cluster.perform(user, .delete(queue: "q", ifUnused: true))
    #expect(outcome == .ok(.deleted(messageCount: 2)))
  }
}
