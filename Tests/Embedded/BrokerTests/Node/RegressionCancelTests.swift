import AMQP
import Broker
import Environment
import Testing

/// A cancelled consumer of a quorum queue keeps only what its client has received.
@Suite struct RegressionCancelTests {
  @Test func aDeliveryThatIsBeingRecalledIsRequeued() throws {
    var cluster = try NodeCluster()
    let publisher = cluster.addGuest(at: 0)
    let consumer = cluster.addGuest(at: 1)
    cluster.declare("q", isQuorum: true, by: publisher)
    cluster.run(for: .seconds(1))
    _ = cluster.perform(consumer, .consume(ConsumeRequest(queue: "q", consumerTag: "c")))
    // The first delivery is lost, so the one after the reconnection follows a gap.
    cluster.stall(from: 0, to: 1)
    cluster.publish(1, to: "q", by: publisher)
    cluster.cut(0, 1)
    cluster.resume(from: 0, to: 1)
    let cancel = cluster.submit(consumer, .cancel(consumerTag: "c"))
    cluster.run(for: .milliseconds(100))
    cluster.heal()
    // The cancel reaches the leader, but the recall does not until the cancel is committed.
    cluster.run(for: .microseconds(500))
    cluster.stall(from: 1, to: 0)
    cluster.run(for: .milliseconds(100))
    cluster.resume(from: 1, to: 0)
    cluster.run(for: .seconds(1))
    #expect(cluster.guests[consumer].outcomes[cancel] == .ok(.cancelled(consumerTag: "c")))
    #expect(cluster.deliveries(consumer).isEmpty)
    #expect(cluster.report("q", 0)?.replica?.held == 0)
    #expect(cluster.depth(of: "q", on: 0) == 1)
  }

  @Test func aReceivedDeliveryStaysUnacked() throws {
    var cluster = try NodeCluster()
    let guest = cluster.addGuest(at: 1)
    cluster.declare("q", isQuorum: true, by: guest)
    _ = cluster.perform(guest, .consume(ConsumeRequest(queue: "q", consumerTag: "c")))
    cluster.publish(1, to: "q", by: guest)
    cluster.run(for: .seconds(1))
    _ = cluster.perform(guest, .cancel(consumerTag: "c"))
    cluster.run(for: .seconds(1))
    #expect(cluster.report("q", 1)?.replica?.held == 1)
  }
}
