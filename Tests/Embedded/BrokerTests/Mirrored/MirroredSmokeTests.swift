import AMQP
import Broker
import Environment
import Testing

@Suite struct MirroredSmokeTests {
  @Test func `confirmed messages are on every replica`() throws {
    let cluster = try NodeCluster.mirrored()
    let depths = (0..<3).map { cluster.depth(of: "q", on: $0) }
    #expect(depths == [3, 3, 3])
    #expect(cluster.report("q", 2)?.mirroring?.synchronised == ["n2", "n3"])
  }

  @Test func `the oldest mirror takes over, and the old master rejoins empty`() throws {
    var cluster = try NodeCluster.mirrored()
    let guest = cluster.addGuest(at: 2)
    try cluster.restart(0)
    cluster.publish(1, to: "q", by: guest)
    #expect(cluster.report("q", 0)?.leader == "n2")
    let depths = (0..<3).map { cluster.depth(of: "q", on: $0) }
    #expect(depths == [1, 4, 4])
  }

  @Test func `the master recovers its journal after all nodes are killed`() throws {
    var cluster = try NodeCluster.mirrored()
    for seat in 0..<3 { cluster.kill(seat) }
    for seat in 0..<3 { try cluster.start(seat) }
    cluster.run(for: .seconds(10))
    let master = try #require(cluster.leader(of: "q"))
    #expect(cluster.depth(of: "q", on: master) == 3)
  }
}
