import AMQP
import Broker
import Environment
import Testing

/// Three nodes, one queue, one message, one death.
@Suite struct FirstDayTests {
  static let quorum = QueueDeclaration(
    queue: "q", durable: true, arguments: ["x-queue-type": "quorum"])

  @Test func `a message outlives the leader that took it`() throws {
    var cluster = try NodeCluster()
    let publisher = cluster.addGuest(at: 0)
    let declared = cluster.perform(publisher, .declare(Self.quorum))
    #expect(declared == .ok(.declared(queue: "q", messageCount: 0, consumerCount: 0)))
    // All nodes know it when declare-ok comes.
    for seat in cluster.seats.indices {
      #expect(cluster.report("q", seat)?.members == ["n1", "n2", "n3"])
    }
    #expect(cluster.leader(of: "q") == 0)
    let publication = Publication(routingKey: "q", body: [1, 2, 3])
    #expect(cluster.perform(publisher, .publish(publication)) == .ok(.confirmed))

    cluster.kill(0)
    #expect(cluster.run(for: .seconds(10)) { ($0.leader(of: "q") ?? 0) > 0 })
    let consumer = cluster.addGuest(at: 1)
    #expect(cluster.run(for: .seconds(5)) { $0.guests[consumer].session.isOpen })
    let consumed = cluster.perform(
      consumer, .consume(ConsumeRequest(queue: "q", consumerTag: "c")))
    #expect(consumed == .ok(.consuming(consumerTag: "c")))
    #expect(cluster.run(for: .seconds(5)) { !$0.deliveries(consumer).isEmpty })
    let delivery = try #require(cluster.deliveries(consumer).first)
    #expect(delivery.body == [1, 2, 3])
    #expect(!delivery.arguments.redelivered)
    #expect(cluster.perform(consumer, .ack(delivery.reference, multiple: false)) == .sent)
    #expect(
      cluster.run(for: .seconds(5)) {
        $0.report("q", 1)?.replica?.held == 0 && $0.report("q", 2)?.replica?.held == 0
      })
    #expect(cluster.report("q", 1)?.replica?.ready == 0)
  }
}
