import AMQP
import Broker
import Environment
import Testing

/// Where policies put masters and mirrors.
@Suite struct MirrorPlacementTests {
  @Test("S7: the matching policy with the highest priority sets the mirrors")
  func policiesSetMirrors() throws {
    var cluster = try NodeCluster.mirrored(#"{"ha-mode":"exactly","ha-params":3}"#)
    cluster.declare("other", by: 0)
    #expect(cluster.replicaNodes(of: "other", on: 0) == ["n1"])
    #expect(cluster.replicaNodes(on: 0) == ["n1", "n2", "n3"])
    cluster.setPolicy(#"{"ha-mode":"exactly","ha-params":2}"#, name: "two", priority: 1)
    #expect(cluster.replicaContents == [[0, 1, 2], [0, 1, 2], []])
    cluster.administer(.clearPolicy("two"))
    #expect(cluster.replicaNodes(on: 0) == ["n1", "n2", "n3"])
    cluster.administer(.clearPolicy("ha"))
    #expect(cluster.replicaNodes(on: 0) == ["n1"])
    #expect(cluster.replicaContents == [[0, 1, 2], [], []])
  }

  @Test("S8: ha-mode all mirrors to every node, also to one that starts later")
  func allNodesGetMirrors() throws {
    var cluster = try NodeCluster.withClients()
    cluster.setPolicy(NodeCluster.haAll, name: "ha-all", pattern: #"^ha\."#)
    cluster.crash(2)
    cluster.declare("ha.a", by: 0)
    cluster.declare("hat", by: 0)
    #expect(cluster.replicaNodes(of: "ha.a", on: 0) == ["n1", "n2"])
    try cluster.start(2)
    cluster.run(for: .seconds(5))
    #expect(cluster.replicaNodes(of: "ha.a", on: 0) == ["n1", "n2", "n3"])
    #expect(cluster.replicaNodes(of: "hat", on: 0) == ["n1"])
    // The mirror of an empty queue is synchronised at once.
    #expect(cluster.synchronisedMirrors(of: "ha.a", on: 0) == ["n2", "n3"])
  }

  @Test("S9: ha-mode exactly replaces a lost replica and synchronises it", arguments: [0, 1])
  func lostReplicaIsReplaced(victim: Int) throws {
    var cluster = try NodeCluster.mirrored(
      #"{"ha-mode":"exactly", "ha-params": 2, "ha-sync-mode": "automatic"}"#)
    #expect(cluster.replicaNodes(on: 2) == ["n1", "n2"])
    cluster.crash(victim)
    let survivor = 1 - victim
    let expected: [String] = [cluster.seats[survivor].name, "n3"]
    #expect(cluster.replicaNodes(on: survivor) == expected)
    #expect(cluster.synchronisedMirrors(on: survivor) == ["n3"])
    #expect(cluster.replicaContents[2] == [0, 1, 2])
  }

  @Test("S9: a count above the cluster's size means all nodes")
  func largeCountMeansAllNodes() throws {
    let cluster = try NodeCluster.mirrored(#"{"ha-mode":"exactly","ha-params":5}"#)
    #expect(cluster.replicaNodes(on: 0) == ["n1", "n2", "n3"])
  }

  @Test("S10: ha-mode nodes moves the master once a listed mirror is synchronised")
  func masterMovesToListedNode() throws {
    var cluster = try NodeCluster.mirroredLate(
      #"{"ha-mode": "nodes", "ha-params": ["rabbit@n2","rabbit@n3"]}"#)
    #expect(cluster.replicaNodes(on: 0) == ["n1", "n2", "n3"])
    cluster.administer(.syncQueue("q"))
    #expect(cluster.replicaNodes(on: 0) == ["n2", "n3"])
    cluster.publishNumbers(3..<4, by: 0)
    #expect(cluster.replicaContents == [[], [0, 1, 2, 3], [0, 1, 2, 3]])
  }

  @Test("S10: a list of unknown nodes leaves the queue without mirrors")
  func unknownNodesGiveNoMirrors() throws {
    var cluster = try NodeCluster.mirrored(
      #"{"ha-mode": "nodes", "ha-params": ["rabbit@nodeA","rabbit@nodeB"]}"#)
    #expect(cluster.replicaNodes(on: 1) == ["n1"])
    cluster.crash(0)
    let published = cluster.perform(1, .publishNumber(3))
    #expect(published == .indefinite(.nacked))
    let code = cluster.replyCode(of: .declarePassively, by: 1)
    #expect(code == 404)
  }
}
