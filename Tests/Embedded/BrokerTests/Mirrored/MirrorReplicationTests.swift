import AMQP
import Broker
import Environment
import Testing

/// How publishes, deliveries and acks reach the replicas.
@Suite struct MirrorReplicationTests {
  @Test("S5: every replica stores a message before it is confirmed")
  func confirmWaitsForEveryMirror() throws {
    var cluster = try NodeCluster.mirrored()
    cluster.stall(from: 0, to: 2)
    let token = cluster.begin(.publishNumber(3), by: 1)
    #expect(cluster.replicaContents == [[0, 1, 2, 3], [0, 1, 2, 3], [0, 1, 2]])
    #expect(cluster.guests[1].outcomes[token] == nil)
    cluster.resume(from: 0, to: 2)
    cluster.run(for: .milliseconds(50))
    #expect(cluster.replicaContents == [[0, 1, 2, 3], [0, 1, 2, 3], [0, 1, 2, 3]])
    #expect(cluster.guests[1].outcomes[token] == .ok(.confirmed))
  }

  @Test("S11: a publish on a mirror's node takes effect through the master")
  func publishesGoThroughMaster() throws {
    var cluster = try NodeCluster.mirrored(messages: 0)
    cluster.subscribe(2)
    cluster.stall(from: 2, to: 0)
    cluster.begin(.publishNumber(0), by: 2)
    #expect(cluster.replicaContents == [[], [], []])
    #expect(cluster.deliveredNumbers(2) == [])
    cluster.resume(from: 2, to: 0)
    cluster.run(for: .milliseconds(50))
    #expect(cluster.replicaContents == [[0], [0], [0]])
    #expect(cluster.deliveredNumbers(2) == [0])
  }

  @Test("S12: a consumer on a mirror's node is served by the master")
  func onlyMasterDelivers() throws {
    var cluster = try NodeCluster.mirrored()
    cluster.stall(from: 0, to: 2)
    cluster.begin(.consume(ConsumeRequest(queue: "q", consumerTag: "c")), by: 2)
    #expect(cluster.replicaContents[2] == [0, 1, 2])
    #expect(cluster.deliveredNumbers(2) == [])
    cluster.resume(from: 0, to: 2)
    cluster.run(for: .milliseconds(50))
    #expect(cluster.deliveredNumbers(2) == [0, 1, 2])
    let consumers: [Int?] = (0..<3).map { cluster.report("q", $0)?.replica?.consumers }
    #expect(consumers == [1, 0, 0])
  }

  @Test(
    "S13: what a failed master stored is unconfirmed, and on all mirrors or none",
    arguments: [false, true])
  func masterFailsAfterLocalWrite(reachesOneMirror: Bool) throws {
    var cluster = try NodeCluster.mirrored()
    cluster.stall(from: 0, to: 1)
    if !reachesOneMirror { cluster.stall(from: 0, to: 2) }
    let token = cluster.begin(.publishNumber(3), by: 0)
    #expect(cluster.replicaContents[0] == [0, 1, 2, 3])
    cluster.crash(0)
    #expect(cluster.guests[0].outcomes[token] != .ok(.confirmed))
    let expected: [UInt8] = reachesOneMirror ? [0, 1, 2, 3] : [0, 1, 2]
    #expect(cluster.replicaContents == [[], expected, expected])
  }

  @Test("S14: mirrors keep a delivered message until its ack")
  func ackRemovesCopies() throws {
    var cluster = try NodeCluster.mirrored()
    cluster.subscribe(2)
    #expect(cluster.replicaContents == [[0, 1, 2], [0, 1, 2], [0, 1, 2]])
    try cluster.acknowledge(1, by: 2)
    #expect(cluster.replicaContents == [[0, 2], [0, 2], [0, 2]])
  }

  @Test("S20: an acknowledged message stays deleted, unless the ack is lost with the master")
  func ackSurvivesPromotion() throws {
    var cluster = try NodeCluster.mirrored()
    cluster.subscribe(2)
    try cluster.acknowledge(0, by: 2)
    cluster.stall(from: 2, to: 0)
    try cluster.acknowledge(1, by: 2)
    cluster.crash(0)
    #expect(cluster.replicaContents == [[], [1, 2], [1, 2]])
    #expect(cluster.deliveredNumbers(2) == [0, 1, 2, 1, 2])
  }

  @Test("S21: a lost connection requeues its unacknowledged messages as redelivered")
  func lostConnectionRequeues() throws {
    var cluster = try NodeCluster.mirrored()
    cluster.subscribe(2)
    try cluster.acknowledge(0, by: 2)
    cluster.feed(2, .drop)
    cluster.run(for: .seconds(1))
    cluster.publishNumbers(3..<4, by: 1)
    let messages = cluster.drainMessages(by: 1)
    let numbers: [UInt8] = messages.flatMap { $0.body }
    let flags: [Bool] = messages.map { $0.arguments.redelivered }
    #expect(numbers == [1, 2, 3])
    #expect(flags == [true, true, false])
  }

  @Test("S18: each mirror adds traffic, and takes no deliveries off the master")
  func mirrorsAddWork() throws {
    let (count, size) = (20, 10_000)
    let payload = count * size
    for mirrors in 0..<3 {
      var cluster = try NodeCluster.mirrored(
        #"{"ha-mode":"exactly","ha-params":\#(mirrors + 1)}"#, messages: 0)
      cluster.publish(count, to: "q", size: size, by: 0)
      // A mirror gets each message twice: from the channel and from the master.
      let copies: Int = cluster.seats[0].peerBytesSent / payload
      #expect(copies == 2 * mirrors)
      cluster.subscribe(2)
      #expect(cluster.deliveries(2).count == count)
      let sent: [Int] = cluster.seats.map { $0.peerBytesSent / payload }
      let expected: [Int] = [copies + 1, 0, 0]
      #expect(sent == expected)
    }
  }
}
