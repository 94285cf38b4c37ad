import AMQP
import Broker
import Environment
import Testing

/// What happens when a master stops.
@Suite struct MirrorPromotionTests {
  @Test("S4: a consumer continues on the new master, with everything flagged as redelivered")
  func consumerSurvivesMaster() throws {
    var cluster = try NodeCluster.mirrored(messages: 10)
    _ = cluster.perform(2, .qos(prefetchCount: 3))
    cluster.subscribe(2)
    try cluster.acknowledge(0, by: 2)
    cluster.crash(0)
    #expect(cluster.deliveredNumbers(2) == [0, 1, 2, 3, 1, 2, 3])
    let flags: [Bool] = cluster.deliveries(2).map { $0.arguments.redelivered }
    #expect(flags == [false, false, false, false, true, true, true])
    // The ack of a delivery of the old master is accepted, and removes nothing.
    try cluster.acknowledge(1, by: 2)
    #expect(cluster.replicaContents[1] == [1, 2, 3, 4, 5, 6, 7, 8, 9])
    #expect(cluster.report("q", 1)?.replica?.consumers == 1)
    let undelivered: [Bool] = cluster.drainMessages(by: 1).map { $0.arguments.redelivered }
    #expect(undelivered == [true, true, true, true, true, true])
  }

  @Test("S4: a consumer with x-cancel-on-ha-failover is cancelled instead")
  func consumerIsCancelledOnRequest() throws {
    var cluster = try NodeCluster.mirrored()
    cluster.subscribe(2, arguments: ["x-cancel-on-ha-failover": true])
    cluster.crash(0)
    #expect(cluster.guests[2].events.contains(.consumerCancelled(incarnation: 1, consumerTag: "c")))
    #expect(cluster.deliveredNumbers(2) == [0, 1, 2])
    let remaining = cluster.drainNumbers(by: 1)
    #expect(remaining == [0, 1, 2])
  }

  @Test("S6: with synchronised mirrors, the failure of any node loses nothing", arguments: 0..<3)
  func oneFailureLosesNothing(victim: Int) throws {
    var cluster = try NodeCluster.mirrored()
    cluster.crash(victim)
    let remaining = cluster.drainNumbers(by: (victim + 1) % 3)
    #expect(remaining == [0, 1, 2])
  }

  @Test("S15: the oldest mirror is promoted", arguments: [1, 2])
  func oldestMirrorIsPromoted(youngest: Int) throws {
    var cluster = try NodeCluster.mirrored(NodeCluster.haAllAutomatic)
    try cluster.restart(youngest)
    let oldest = 3 - youngest
    let expected: [String] = [cluster.seats[oldest].name, cluster.seats[youngest].name]
    #expect(cluster.synchronisedMirrors(on: 0) == expected)
    cluster.crash(0)
    #expect(cluster.replicaNodes(on: 1) == expected)
    #expect(cluster.replicaNodes(on: 2) == expected)
  }

  @Test(
    "S15: under when-synced, a queue without a synchronised mirror waits for its master",
    arguments: [false, true])
  func unsynchronisedMirrorIsNotPromoted(isGraceful: Bool) throws {
    let onFailure = #"{"ha-mode":"all","ha-promote-on-failure":"when-synced"}"#
    var cluster = try NodeCluster.mirroredLate(isGraceful ? NodeCluster.haAll : onFailure)
    if isGraceful { cluster.stopFirstNode() } else { cluster.crash(0) }
    let published = cluster.perform(1, .publishNumber(3))
    #expect(published == .indefinite(.nacked))
    let code = cluster.replyCode(of: .declarePassively, by: 1)
    #expect(code == 404)
    try cluster.start(0)
    cluster.run(for: .seconds(5))
    let remaining = cluster.drainNumbers(by: 2)
    #expect(remaining == [0, 1, 2])
  }

  @Test("S15: after sync_queue, a graceful stop promotes a mirror")
  func synchronisedMirrorIsPromotedOnShutdown() throws {
    var cluster = try NodeCluster.mirroredLate()
    cluster.publishNumbers(3..<4, by: 0)
    cluster.administer(.syncQueue("q"))
    cluster.stopFirstNode()
    #expect(cluster.replicaNodes(on: 2) == ["n2", "n3"])
    let remaining = cluster.drainNumbers(by: 2)
    #expect(remaining == [0, 1, 2, 3])
  }

  @Test("S16: a publish that reached only the mirrors is enqueued once by the new master")
  func bufferedPublishIsEnqueued() throws {
    var cluster = try NodeCluster.mirrored()
    cluster.stall(from: 2, to: 0)
    let token = cluster.begin(.publishNumber(3), by: 2)
    #expect(cluster.guests[2].outcomes[token] == nil)
    cluster.crash(0)
    #expect(cluster.guests[2].outcomes[token] == .ok(.confirmed))
    #expect(cluster.replicaContents == [[], [0, 1, 2, 3], [0, 1, 2, 3]])
  }

  @Test(
    "S17: a master's failure under load loses, duplicates and reorders no publish",
    arguments: [10, 20, 30] as [UInt8], [1, 2])
  func failureUnderLoad(killAfter: UInt8, publisher: Int) throws {
    var cluster = try NodeCluster.mirrored(messages: 0)
    let numbers: [UInt8] = Array(0..<40)
    var tokens: [UInt64] = []
    for number in numbers {
      tokens.append(cluster.submit(publisher, .publishNumber(number)))
      cluster.run(for: .microseconds(70))
      if number == killAfter { cluster.kill(0) }
    }
    cluster.run(for: .seconds(1))
    let outcomes = cluster.guests[publisher].outcomes
    let unconfirmed = tokens.filter { outcomes[$0] != .ok(.confirmed) }
    #expect(unconfirmed == [])
    #expect(cluster.replicaContents == [[], numbers, numbers])
  }

  @Test("S22: a publish during a promotion is confirmed and replicated after it")
  func publishDuringPromotion() throws {
    var cluster = try NodeCluster.mirrored()
    // The promotion waits for the other mirror.
    cluster.stall(from: 2, to: 1)
    cluster.kill(0)
    let token = cluster.begin(.publishNumber(3), by: 1)
    #expect(cluster.report("q", 1)?.leader == nil)
    #expect(cluster.guests[1].outcomes[token] == nil)
    cluster.resume(from: 2, to: 1)
    cluster.run(for: .seconds(1))
    #expect(cluster.guests[1].outcomes[token] == .ok(.confirmed))
    #expect(cluster.replicaContents == [[], [0, 1, 2, 3], [0, 1, 2, 3]])
  }

  @Test("S24: the queue stays available down to its last replica")
  func lastReplicaServes() throws {
    var cluster = try NodeCluster.mirrored()
    cluster.crash(0)
    cluster.publishNumbers(3..<4, by: 2)
    cluster.crash(1)
    cluster.publishNumbers(4..<5, by: 2)
    let remaining = cluster.drainNumbers(by: 2)
    #expect(remaining == [0, 1, 2, 3, 4])
  }
}
