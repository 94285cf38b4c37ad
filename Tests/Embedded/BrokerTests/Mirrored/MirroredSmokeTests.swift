import AMQP
import Broker
import Environment
import Testing

@Suite struct MirroredSmokeTests {
  /// A cluster with the queue "q" on all nodes, its master on n1, and three confirmed messages.
  private func mirroredCluster() throws -> NodeCluster {
    var cluster = try NodeCluster()
    let guest = cluster.addGuest(at: 0)
    let policy = Policy(name: "ha", pattern: "^q", priority: 0, definition: #"{"ha-mode":"all"}"#)
    cluster.give(0, .control(ControlNumber(1), .setPolicy(policy)))
    cluster.run(for: .seconds(2))
    cluster.declare("q", by: guest)
    cluster.publish(3, to: "q", by: guest)
    return cluster
  }

  @Test func `confirmed messages are on every replica`() throws {
    let cluster = try mirroredCluster()
    let depths = (0..<3).map { cluster.depth(of: "q", on: $0) }
    #expect(depths == [3, 3, 3])
    #expect(cluster.report("q", 2)?.mirroring?.synchronised == ["n2", "n3"])
  }

  @Test func `the oldest mirror takes over, and the old master rejoins empty`() throws {
    var cluster = try mirroredCluster()
    let guest = cluster.addGuest(at: 2)
    try cluster.restart(0)
    cluster.publish(1, to: "q", by: guest)
    #expect(cluster.report("q", 0)?.leader == "n2")
    let depths = (0..<3).map { cluster.depth(of: "q", on: $0) }
    #expect(depths == [1, 4, 4])
  }

  @Test func `the master recovers its journal after all nodes are killed`() throws {
    var cluster = try mirroredCluster()
    for seat in 0..<3 { cluster.kill(seat) }
    for seat in 0..<3 { try cluster.start(seat) }
    cluster.run(for: .seconds(10))
    let master = try #require(cluster.leader(of: "q"))
    #expect(cluster.depth(of: "q", on: master) == 3)
  }
}
