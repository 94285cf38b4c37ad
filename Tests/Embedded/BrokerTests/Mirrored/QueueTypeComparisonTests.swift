import AMQP
import Broker
import Environment
import Testing

/// The same faults on each type of queue.
@Suite struct QueueTypeComparisonTests {
  enum Kind: CaseIterable, Sendable {
    case classic, mirrored, quorum
  }

  /// A cluster with an empty queue "q" that n1 leads.
  private func makeCluster(_ kind: Kind) throws -> NodeCluster {
    var cluster = try NodeCluster.withClients()
    if kind == .mirrored { cluster.setPolicy(NodeCluster.haAllAutomatic) }
    cluster.declare("q", isQuorum: kind == .quorum, by: 0)
    return cluster
  }

  /// The bytes that n3 receives when it rejoins a queue of which it missed the last message.
  private func bytesToRejoin(_ kind: Kind, messages: Int, size: Int) throws -> Int {
    var cluster = try makeCluster(kind)
    cluster.publish(messages - 1, to: "q", size: size, by: 0)
    cluster.run(for: .seconds(1))
    cluster.crash(2)
    cluster.publish(1, to: "q", size: size, by: 0)
    let before = cluster.seats[2].peerBytesReceived
    try cluster.start(2)
    cluster.run(for: .seconds(5))
    #expect(cluster.depth(of: "q", on: 2) == messages)
    return cluster.seats[2].peerBytesReceived - before
  }

  @Test("S33: a rejoining mirror receives the whole queue, a quorum replica what it missed")
  func rejoinTraffic() throws {
    let (messages, size) = (50, 10_000)
    let whole = messages * size
    let mirrored = try bytesToRejoin(.mirrored, messages: messages, size: size)
    let quorum = try bytesToRejoin(.quorum, messages: messages, size: size)
    #expect(mirrored >= whole)
    #expect(quorum >= size)
    #expect(quorum < whole / 4)
  }

  @Test("S34: a quorum queue confirms with a majority of replicas, and only then")
  func quorumNeedsMajority() throws {
    var cluster = try makeCluster(.quorum)
    cluster.publishNumbers(0..<1, by: 0)
    cluster.stall(from: 0, to: 2)
    cluster.publishNumbers(1..<2, by: 0)
    cluster.stall(from: 0, to: 1)
    let token = cluster.begin(.publishNumber(2), by: 0)
    #expect(cluster.guests[0].outcomes[token] == nil)
    cluster.resume(from: 0, to: 1)
    cluster.run(for: .milliseconds(50))
    #expect(cluster.guests[0].outcomes[token] == .ok(.confirmed))
  }

  @Test("S35: the loss of the leader's disk empties only a classic queue", arguments: Kind.allCases)
  func diskLoss(kind: Kind) throws {
    var cluster = try makeCluster(kind)
    cluster.publishNumbers(0..<3, by: 0)
    cluster.crash(0)
    cluster.wipe(0)
    try cluster.start(0)
    cluster.run(for: .seconds(10))
    let remaining = cluster.drainNumbers(by: 1)
    let expected: [UInt8] = kind == .classic ? [] : [0, 1, 2]
    #expect(remaining == expected)
  }

  @Test(
    "S35: isolating the leader loses a confirmed message only in a mirrored queue",
    arguments: Kind.allCases)
  func isolation(kind: Kind) throws {
    var cluster = try makeCluster(kind)
    cluster.publishNumbers(0..<3, by: 0)
    cluster.cut(0, 1)
    cluster.cut(0, 2)
    cluster.run(for: .seconds(5))
    let isConfirmed = cluster.perform(0, .publishNumber(3)) == .ok(.confirmed)
    #expect(isConfirmed == (kind != .quorum))
    cluster.heal()
    cluster.run(for: .seconds(1))
    try cluster.restart(0)
    let confirmed: [UInt8] = isConfirmed ? [0, 1, 2, 3] : [0, 1, 2]
    let remaining = cluster.drainNumbers(by: 1)
    let lost = confirmed.filter { !remaining.contains($0) }
    let expected: [UInt8] = kind == .mirrored ? [3] : []
    #expect(lost == expected)
  }
}
