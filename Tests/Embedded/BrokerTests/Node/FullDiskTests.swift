import AMQP
import Broker
import Environment
import Testing

/// A node that finds no room for its journal: publishers wait, consumers do not, and what was
/// confirmed stays.
@Suite struct FullDiskTests {
  private static let plain = QueueDeclaration(queue: "q", durable: true)

  private func publish(_ byte: UInt8) -> ChannelOperation {
    .publish(Publication(routingKey: "q", mandatory: false, body: [byte]))
  }

  /// The bodies of the next messages, up to the first that is not there.
  private func fetch(_ count: Int, _ cluster: inout NodeCluster, _ guest: Int) -> [[UInt8]] {
    var bodies: [[UInt8]] = []
    while bodies.count < count,
      case .ok(.message(let message))? = cluster.perform(guest, .get(queue: "q", noAck: true))
    {
      bodies.append(message.body)
    }
    return bodies
  }

  @Test func `publishers wait until there is room, and consumers are served meanwhile`() throws {
    var cluster = try NodeCluster(1)
    var configuration = SessionConfiguration()
    configuration.confirmTimeout = .seconds(60)
    let publisher = cluster.addGuest(at: 0, configuration)
    let consumer = cluster.addGuest(at: 0)
    cluster.declare(Self.plain, by: publisher)
    for byte in 1...3 as ClosedRange<UInt8> {
      #expect(cluster.perform(publisher, publish(byte)) == .ok(.confirmed))
    }
    cluster.seats[0].disk.isFull = true
    // The first finds out, and the second is told.
    let first = cluster.submit(publisher, publish(4))
    cluster.run(for: .seconds(1))
    let second = cluster.submit(publisher, publish(5))
    cluster.run(for: .seconds(5))
    #expect(cluster.guests[publisher].events.contains(.blocked(reason: "low on disk")))
    #expect(cluster.seats[0].paused.count == 1)
    let consumed = cluster.perform(
      consumer, .consume(ConsumeRequest(queue: "q", consumerTag: "c")))
    #expect(consumed == .ok(.consuming(consumerTag: "c")))
    #expect(cluster.run(for: .seconds(1)) { $0.deliveries(consumer).count == 5 })
    let delivery = try #require(cluster.deliveries(consumer).first)
    #expect(cluster.perform(consumer, .ack(delivery.reference, multiple: false)) == .sent)
    for token in [first, second] { #expect(cluster.guests[publisher].outcomes[token] == nil) }

    cluster.seats[0].disk.isFull = false
    cluster.run(for: .seconds(3))
    for token in [first, second] {
      #expect(cluster.guests[publisher].outcomes[token] == .ok(.confirmed))
    }
    #expect(cluster.guests[publisher].events.contains(.unblocked))
    #expect(cluster.seats[0].paused.isEmpty)
    cluster.kill(0)
    try cluster.start(0)
    let reader = cluster.addGuest(at: 0)
    #expect(fetch(9, &cluster, reader) == [[2], [3], [4], [5]])
  }

  @Test(arguments: [false, true])
  func `a node that dies without room has what was confirmed`(losesPower: Bool) throws {
    var cluster = try NodeCluster(1)
    let guest = cluster.addGuest(at: 0)
    cluster.declare(Self.plain, by: guest)
    for byte in 1...3 as ClosedRange<UInt8> {
      #expect(cluster.perform(guest, publish(byte)) == .ok(.confirmed))
    }
    cluster.seats[0].disk.isFull = true
    for byte in 4...9 as ClosedRange<UInt8> { _ = cluster.submit(guest, publish(byte)) }
    cluster.run(for: .seconds(3))
    cluster.kill(0, losesPower: losesPower)
    cluster.seats[0].disk.isFull = false
    try cluster.start(0)
    let reader = cluster.addGuest(at: 0)
    #expect(fetch(3, &cluster, reader) == [[1], [2], [3]])
  }

  /// The other two are a majority.
  @Test func `consumers of a quorum queue are served although its leader has no room`() throws {
    var cluster = try NodeCluster()
    let publisher = cluster.addGuest(at: 0)
    cluster.declare(FirstDayTests.quorum, by: publisher)
    for byte in 1...5 as ClosedRange<UInt8> {
      #expect(cluster.perform(publisher, publish(byte)) == .ok(.confirmed))
    }
    #expect(cluster.leader(of: "q") == 0)
    cluster.seats[0].disk.isFull = true
    var configuration = SessionConfiguration()
    configuration.prefetch = 1
    let consumer = cluster.addGuest(at: 2, configuration)
    _ = cluster.perform(consumer, .consume(ConsumeRequest(queue: "q", consumerTag: "c")))
    for round in 1...5 {
      #expect(cluster.run(for: .seconds(1)) { $0.deliveries(consumer).count == round })
      let last = try #require(cluster.deliveries(consumer).last)
      #expect(last.body == [UInt8(round)])
      _ = cluster.perform(consumer, .ack(last.reference, multiple: false))
    }
    cluster.seats[0].disk.isFull = false
    #expect(cluster.perform(publisher, publish(6)) == .ok(.confirmed))
    #expect(cluster.run(for: .seconds(1)) { $0.deliveries(consumer).count == 6 })
    cluster.run(for: .seconds(3))
    let reports = cluster.seats.indices.map { cluster.report("q", $0)?.replica }
    #expect(reports[0]?.held == 1)
    #expect(reports[1] == reports[0] && reports[2] == reports[0])
  }
}
