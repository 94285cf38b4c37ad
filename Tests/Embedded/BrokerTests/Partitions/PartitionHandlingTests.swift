import AMQP
import Broker
import Environment
import Testing

/// The partition handling modes on whole nodes.
@Suite struct PartitionHandlingTests {
  /// Three nodes with a queue "q" and one client on n1, which is then cut off for five seconds.
  private func isolatedCluster(
    _ mode: NodeConfiguration.PartitionHandling, isMirrored: Bool, seed: UInt64 = 1
  ) throws -> NodeCluster {
    var cluster = try NodeCluster(seed: seed, configure: { $0.partitionHandling = mode })
    let guest = cluster.addGuest(at: 0)
    if isMirrored {
      let policy = Policy(
        name: "ha", pattern: "^q$", priority: 0, definition: #"{"ha-mode":"all"}"#)
      cluster.give(0, .control(ControlNumber(1), .setPolicy(policy)))
      cluster.run(for: .seconds(1))
    }
    cluster.declare("q", by: guest)
    cluster.publish(3, to: "q", by: guest)
    cluster.cut(0, 1)
    cluster.cut(0, 2)
    cluster.run(for: .seconds(5))
    return cluster
  }

  private func statuses(of cluster: NodeCluster) -> [ClusterStatus] {
    var statuses: [ClusterStatus] = []
    for seat in cluster.seats.indices {
      guard case .clusterStatus(let status)? = cluster.control(seat, .clusterStatus) else {
        continue
      }
      statuses.append(status)
    }
    return statuses
  }

  private func partitions(of cluster: NodeCluster) -> [[String]] {
    statuses(of: cluster).map { $0.partitions }
  }

  private func masters(of cluster: NodeCluster) -> [String?] {
    cluster.seats.indices.map { cluster.report("q", $0)?.leader }
  }

  @Test func `a cluster without mirrored queues heals under ignore`() throws {
    var cluster = try isolatedCluster(.ignore, isMirrored: false)
    cluster.heal()
    cluster.run(for: .seconds(2))
    #expect(partitions(of: cluster) == [[], [], []])
  }

  @Test func `a mirrored queue stays split under ignore until a node restarts`() throws {
    var cluster = try isolatedCluster(.ignore, isMirrored: true)
    cluster.heal()
    cluster.run(for: .seconds(5))
    #expect(partitions(of: cluster) == [["n2", "n3"], ["n1"], ["n1"]])
    #expect(masters(of: cluster) == ["n1", "n2", "n2"])
    try cluster.restart(0)
    #expect(partitions(of: cluster) == [[], [], []])
    #expect(masters(of: cluster) == ["n2", "n2", "n2"])
  }

  /// The metadata leader's first frame makes the node ready before it has read that peer's status.
  @Test(arguments: UInt64(1)...8)
  func `a restarted master of a split brain never displaces the running one`(seed: UInt64) throws {
    var cluster = try isolatedCluster(.ignore, isMirrored: true, seed: seed)
    cluster.heal()
    cluster.run(for: .seconds(5))
    let guest = cluster.addGuest(at: 1)
    cluster.publish(2, to: "q", by: guest)
    cluster.kill(0, losesPower: false)
    cluster.run(for: .seconds(4))
    try cluster.start(0)
    cluster.run(for: .seconds(5))
    #expect(masters(of: cluster) == ["n2", "n2", "n2"])
    #expect(cluster.depth(of: "q", on: 1) == 5)
  }

  /// Both sides have a master. n2 gets the publish only if n1 reconnects soon after losing it.
  @Test(arguments: [(Duration.milliseconds(200), 4), (Duration.seconds(2), 3)])
  func `a channel still sends to a mirror that it has just lost`(
    outage: Duration, depth: Int
  ) throws {
    var cluster = try NodeCluster.mirrored()
    cluster.cut(0, 1)
    cluster.cut(0, 2)
    cluster.publishNumbers(3..<4, by: 0)
    cluster.run(for: outage)
    cluster.heal()
    cluster.run(for: .seconds(2))
    #expect(cluster.depth(of: "q", on: 0) == 4)
    #expect(cluster.depth(of: "q", on: 1) == depth)
  }

  @Test func `a client that is lost while its consume is in flight holds no message`() throws {
    var cluster = try NodeCluster.mirrored()
    cluster.stall(from: 0, to: 1)
    cluster.begin(.consume(ConsumeRequest(queue: "q", consumerTag: "c")), by: 1)
    let link = try #require(cluster.guests[1].link)
    cluster.give(1, .clientLost(ClientLink(link.number)))
    cluster.resume(from: 0, to: 1)
    cluster.run(for: .seconds(1))
    #expect(cluster.drainNumbers(by: 2) == [0, 1, 2])
  }

  @Test func `a minority closes its clients and rejoins after the heal`() throws {
    var cluster = try isolatedCluster(.pauseMinority, isMirrored: true)
    #expect(statuses(of: cluster).map { $0.isPaused } == [true, false, false])
    #expect(!cluster.guests[0].session.isOpen)
    cluster.heal()
    cluster.run(for: .seconds(5))
    #expect(statuses(of: cluster).map { $0.isPaused } == [false, false, false])
    #expect(masters(of: cluster) == ["n2", "n2", "n2"])
    #expect(cluster.depth(of: "q", on: 1) == 3)
  }

  @Test func `autoheal keeps the side with the clients`() throws {
    var cluster = try isolatedCluster(.autoheal, isMirrored: true)
    cluster.heal()
    cluster.run(for: .seconds(5))
    #expect(partitions(of: cluster) == [[], [], []])
    #expect(masters(of: cluster) == ["n1", "n1", "n1"])
    #expect(cluster.depth(of: "q", on: 0) == 3)
    #expect(cluster.depth(of: "q", on: 1) == 0)
  }
}
