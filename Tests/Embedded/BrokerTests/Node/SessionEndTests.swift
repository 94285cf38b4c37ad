import AMQP
import Broker
import Environment
import TestNeeds
import Testing

/// What is left of a channel once its client, its node or the way to its queue is gone.
@Suite struct SessionEndTests {
  private static let quorum = FirstDayTests.quorum
  private static let plain = QueueDeclaration(queue: "q", durable: true)

  private static func publication(_ byte: UInt8) -> Publication {
    Publication(routingKey: "q", mandatory: false, body: [byte])
  }

  /// The last index of the queue's log on a node that runs.
  private func lastIndex(_ cluster: NodeCluster) -> Int {
    let node = cluster.seats.lazy.compactMap(\.node).first
    return node?.members.last?.last ?? 0
  }

  /// The leader dies at some time after a client has published and left.
  @Test(.needs(.time, gate: .extended), arguments: Array(stride(from: 0, through: 6_000, by: 250)))
  func `what a client published before it left is in the queue once, and nobody goes on about it`(
    microseconds: Int
  ) throws {
    var cluster = try NodeCluster()
    let maker = cluster.addGuest(at: 0)
    cluster.declare(Self.quorum, by: maker)
    let leaver = cluster.addGuest(at: 1)
    _ = cluster.submit(leaver, .publish(Self.publication(1)))
    cluster.feed(leaver, .stop)
    cluster.run(for: .microseconds(microseconds))
    cluster.kill(0)
    cluster.run(for: .seconds(8))
    let ready = try #require(cluster.report("q", 1)?.replica?.ready)
    #expect(ready <= 1)
    let before = lastIndex(cluster)
    cluster.run(for: .seconds(2))
    #expect(lastIndex(cluster) - before < 5)
  }

  @Test(arguments: [false, true])
  func `a get whose reply was lost fails and leaves the message`(noAck: Bool) throws {
    var cluster = try NodeCluster()
    let maker = cluster.addGuest(at: 0)
    cluster.declare(Self.quorum, by: maker)
    let guest = cluster.addGuest(at: 2)
    cluster.publish(1, to: "q", by: guest)
    cluster.stall(from: 0, to: 2)
    let get = cluster.submit(guest, .get(queue: "q", noAck: noAck))
    cluster.run(for: .milliseconds(100))
    try #require(cluster.depth(of: "q", on: 0) == 0)
    cluster.cut(0, 2)
    cluster.cut(1, 2)
    cluster.resume(from: 0, to: 2)
    cluster.run(for: .milliseconds(500))
    try #require(cluster.depth(of: "q", on: 0) == 1)
    cluster.heal()
    cluster.run(for: .seconds(3))
    let outcome = try #require(cluster.guests[guest].outcomes[get])
    if case .ok = outcome { Issue.record("the get was answered: \(outcome)") }
    #expect(cluster.report("q", 0)?.replica?.held == 0)
    #expect(cluster.depth(of: "q", on: 0) == 1)
  }

  @Test(arguments: [false, true], [false, true])
  func `a get that is answered after its client left requeues the message`(
    isQuorum: Bool, noAck: Bool
  ) throws {
    var cluster = try NodeCluster()
    let maker = cluster.addGuest(at: 0)
    cluster.declare("q", isQuorum: isQuorum, by: maker)
    cluster.publish(1, to: "q", by: maker)
    let guest = cluster.addGuest(at: 2)
    cluster.stall(from: 0, to: 2)
    _ = cluster.submit(guest, .get(queue: "q", noAck: noAck))
    cluster.run(for: .milliseconds(100))
    try #require(cluster.report("q", 0)?.replica?.held == 1)
    let link = try #require(cluster.guests[guest].link?.number)
    cluster.give(2, .clientLost(ClientLink(link)))
    cluster.resume(from: 0, to: 2)
    cluster.run(for: .seconds(1))
    #expect(cluster.report("q", 0)?.replica?.held == 0)
    #expect(cluster.depth(of: "q", on: 0) == 1)
  }

  @Test(arguments: [false, true])
  func `a consumer that is committed after its node was lost gets nothing`(restarts: Bool) throws {
    var cluster = try NodeCluster()
    let maker = cluster.addGuest(at: 0)
    cluster.declare("q", isQuorum: true, by: maker)
    cluster.publish(1, to: "q", by: maker)
    let guest = cluster.addGuest(at: 2)
    cluster.run(for: .milliseconds(100))
    cluster.stall(from: 0, to: 1)
    cluster.stall(from: 0, to: 2)
    _ = cluster.submit(guest, .consume(ConsumeRequest(queue: "q", consumerTag: "c")))
    cluster.run(for: .milliseconds(50))
    cluster.kill(2, losesPower: false)
    if restarts { try cluster.start(2) }
    cluster.run(for: .milliseconds(50))
    cluster.resume(from: 0, to: 1)
    cluster.resume(from: 0, to: 2)
    cluster.run(for: .seconds(1))
    #expect(cluster.report("q", 0)?.replica?.held == 0)
    #expect(cluster.depth(of: "q", on: 0) == 1)
  }

  @Test func `an acknowledgement from before a plain queue's home came back settles nothing`()
    throws
  {
    var cluster = try NodeCluster()
    let home = cluster.addGuest(at: 0)
    cluster.declare(Self.plain, by: home)
    let guest = cluster.addGuest(at: 1)
    for byte in 1...2 as ClosedRange<UInt8> {
      #expect(cluster.perform(guest, .publish(Self.publication(byte))) == .ok(.confirmed))
    }
    // The first of these two is never acknowledged in time.
    for _ in 0..<2 { _ = cluster.perform(guest, .get(queue: "q", noAck: false)) }
    cluster.run(for: .seconds(1))
    cluster.kill(0)
    try cluster.start(0)
    cluster.run(for: .seconds(3))
    #expect(cluster.report("q", 0)?.replica?.ready == 2)
    for _ in 0..<2 { _ = cluster.perform(guest, .get(queue: "q", noAck: false)) }
    #expect(cluster.report("q", 0)?.replica?.held == 2)
    let old = cluster.fetched(guest)
    try #require(old.count == 4)
    _ = cluster.perform(guest, .ack(old[1], multiple: true))
    cluster.run(for: .seconds(1))
    #expect(cluster.report("q", 0)?.replica?.held == 2)
    _ = cluster.perform(guest, .ack(old[3], multiple: true))
    cluster.run(for: .seconds(1))
    #expect(cluster.report("q", 0)?.replica?.held == 0)
  }

  /// A disk that is slow, and a link that is reset meanwhile.
  @Test func `a confirm from before a link was reset does not count for what came after`() throws {
    var cluster = try NodeCluster()
    let home = cluster.addGuest(at: 0)
    cluster.declare(Self.plain, by: home)
    var configuration = SessionConfiguration()
    configuration.operationTimeout = .seconds(30)
    let guest = cluster.addGuest(at: 1, configuration)
    cluster.run(for: .seconds(1))
    cluster.syncTime = .milliseconds(500)
    _ = cluster.submit(guest, .publish(Self.publication(1)))
    cluster.run(for: .milliseconds(10))
    cluster.cut(0, 1)
    cluster.heal()
    cluster.run(for: .milliseconds(10))
    let second = cluster.submit(guest, .publish(Self.publication(2)))
    cluster.run(for: .seconds(5)) { $0.guests[guest].outcomes[second] != nil }
    #expect(cluster.guests[guest].outcomes[second] == .ok(.confirmed))
    cluster.kill(0)
    try cluster.start(0)
    cluster.run(for: .seconds(3))
    let ready = try #require(cluster.report("q", 0)?.replica?.ready)
    #expect(ready == 2)
  }

  /// The node that leads next was cut off when the client's node started again.
  @Test func `a channel lives on although a new leader knows its node by an earlier start`() throws
  {
    var cluster = try NodeCluster()
    let maker = cluster.addGuest(at: 0)
    cluster.declare(Self.quorum, by: maker)
    cluster.cut(1, 2)
    cluster.kill(2)
    try cluster.start(2)
    cluster.run(for: .seconds(3))
    let guest = cluster.addGuest(at: 2)
    #expect(cluster.perform(guest, .publish(Self.publication(1))) == .ok(.confirmed))
    let consumed = cluster.perform(guest, .consume(ConsumeRequest(queue: "q", consumerTag: "c")))
    #expect(consumed == .ok(.consuming(consumerTag: "c")))
    cluster.give(0, .control(ControlNumber(9), .transferLeader(queue: "q", to: "n2")))
    cluster.run(for: .seconds(5)) { $0.report("q", 1)?.leader == "n2" }
    #expect(cluster.report("q", 1)?.leader == "n2")
    cluster.run(for: .seconds(2))
    cluster.heal()
    cluster.run(for: .seconds(3))
    #expect(cluster.perform(guest, .publish(Self.publication(2))) == .ok(.confirmed))
    cluster.run(for: .seconds(1))
    #expect(cluster.deliveries(guest).last?.body == [2])
    #expect(cluster.guests[guest].session.isOpen)
  }
}
