import AMQP
import Broker
import Environment
import Testing

/// How new mirrors catch up, and what is lost if they do not.
@Suite struct MirrorSynchronisationTests {
  private static let smallBatches = #"{"ha-mode":"all","ha-sync-batch-size":1}"#

  @Test("S19: a new mirror holds only new messages until it is synchronised")
  func newMirrorStartsEmpty() throws {
    var cluster = try NodeCluster.mirroredLate()
    // Unsynchronised mirrors confirm too.
    cluster.publishNumbers(3..<4, by: 1)
    #expect(cluster.replicaContents == [[0, 1, 2, 3], [3], [3]])
    #expect(cluster.synchronisedMirrors(on: 0) == [])
    cluster.administer(.syncQueue("q"))
    #expect(cluster.replicaContents == [[0, 1, 2, 3], [0, 1, 2, 3], [0, 1, 2, 3]])
    #expect(cluster.synchronisedMirrors(on: 0).sorted() == ["n2", "n3"])
  }

  @Test("S19: a synchronisation blocks publishes and deliveries")
  func synchronisationBlocksQueue() throws {
    var cluster = try NodeCluster.mirroredLate(Self.smallBatches)
    cluster.stall(from: 1, to: 0)
    cluster.give(0, .control(ControlNumber(2), .syncQueue("q")))
    let token = cluster.begin(.publishNumber(3), by: 0)
    cluster.begin(.consume(ConsumeRequest(queue: "q", consumerTag: "c")), by: 2)
    #expect(cluster.replicaContents == [[0, 1, 2], [0], [0]])
    #expect(cluster.guests[0].outcomes[token] == nil)
    #expect(cluster.deliveredNumbers(2) == [])
    cluster.resume(from: 1, to: 0)
    cluster.run(for: .seconds(1))
    #expect(cluster.replicaContents == [[0, 1, 2, 3], [0, 1, 2, 3], [0, 1, 2, 3]])
    #expect(cluster.guests[0].outcomes[token] == .ok(.confirmed))
    #expect(cluster.deliveredNumbers(2) == [0, 1, 2, 3])
  }

  @Test("S23: consuming the missed messages synchronises a mirror, and waiting does not")
  func consumingSynchronises() throws {
    var cluster = try NodeCluster.mirroredLate()
    cluster.publishNumbers(3..<4, by: 0)
    cluster.run(for: .seconds(30))
    cluster.subscribe(0)
    try cluster.acknowledge(1, by: 0, multiple: true)
    #expect(cluster.synchronisedMirrors(on: 0) == [])
    try cluster.acknowledge(2, by: 0)
    #expect(cluster.synchronisedMirrors(on: 0).sorted() == ["n2", "n3"])
    #expect(cluster.replicaContents == [[3], [3], [3]])
  }

  @Test("S32: promoting an unsynchronised mirror loses confirmed messages")
  func unsynchronisedPromotionLoses() throws {
    var cluster = try NodeCluster.mirrored(messages: 6)
    try cluster.restart(2)
    cluster.publishNumbers(6..<9, by: 0)
    #expect(cluster.replicaNodes(on: 0) == ["n1", "n2", "n3"])
    #expect(cluster.synchronisedMirrors(on: 0) == ["n2"])
    let guest = cluster.addGuest(at: 2)
    cluster.kill(0)
    cluster.crash(1)
    let remaining = cluster.drainNumbers(by: guest)
    #expect(remaining == [6, 7, 8])
  }

  @Test(
    "S32: a rolling restart loses everything unless synchronisation is automatic",
    arguments: [false, true])
  func rollingRestart(isAutomatic: Bool) throws {
    let definition = isAutomatic ? NodeCluster.haAllAutomatic : NodeCluster.haAll
    var cluster = try NodeCluster.mirrored(definition)
    for seat in 0..<3 { try cluster.restart(seat) }
    let expected: [UInt8] = isAutomatic ? [0, 1, 2] : []
    #expect(cluster.replicaNodes(on: 0) == ["n1", "n2", "n3"])
    #expect(cluster.replicaContents == [expected, expected, expected])
  }

  @Test("S32: a master's failure during a synchronisation also loses what the mirrors had")
  func interruptedSynchronisationLoses() throws {
    var cluster = try NodeCluster.mirroredLate(Self.smallBatches)
    cluster.publishNumbers(3..<5, by: 0)
    #expect(cluster.replicaContents[1] == [3, 4])
    cluster.stall(from: 1, to: 0)
    cluster.give(0, .control(ControlNumber(2), .syncQueue("q")))
    cluster.run(for: .milliseconds(50))
    cluster.crash(0)
    #expect(cluster.replicaNodes(on: 1) == ["n2", "n3"])
    #expect(cluster.replicaContents == [[], [], []])
  }
}
