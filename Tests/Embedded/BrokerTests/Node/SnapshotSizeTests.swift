import AMQP
import Broker
import Environment
import Testing

/// A snapshot is one journal record, whose size is limited.
@Suite struct SnapshotSizeTests {
  @Test func `a queue that is too large for a snapshot keeps its log until it shrinks`() throws {
    var cluster = try NodeCluster(1) { configuration in
      configuration.maximumSnapshotSize = 50_000
      configuration.logs.entriesBeforeSnapshot = 8
      configuration.logs.bytesBeforeSnapshot = 0
    }
    let guest = cluster.addGuest(at: 0)
    cluster.declare("q", isQuorum: true, by: guest)
    cluster.publish(1, to: "q", size: 100_000, by: guest)
    _ = cluster.perform(guest, .get(queue: "q", noAck: false))
    cluster.publish(10, to: "q", by: guest)
    #expect(cluster.seats[0].node?.members.last?.snapshot == 0)
    let delivery = try #require(cluster.fetched(guest).first)
    _ = cluster.perform(guest, .ack(delivery, multiple: false))
    cluster.run(for: .seconds(1))
    let member = try #require(cluster.seats[0].node?.members.last)
    #expect(member.snapshot == member.last)
    try cluster.restart(0)
    #expect(cluster.depth(of: "q", on: 0) == 10)
  }
}
