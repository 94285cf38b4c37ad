import AMQP
import Broker
import Environment
import Testing

/// What would keep a node busy for ever, or fill it, if it were done as it is written.
@Suite struct CircleTests {
  private static func queue(_ name: String, _ arguments: FieldTable) -> QueueDeclaration {
    QueueDeclaration(queue: name, durable: true, arguments: arguments)
  }

  private static func publication(_ key: String, _ body: [UInt8] = [1]) -> Publication {
    Publication(routingKey: key, mandatory: false, body: body)
  }

  @Test(arguments: [["a"], ["a", "b"]], [false, true])
  func `dead letters that come back by themselves are dropped`(
    names: [String], isPersistent: Bool
  ) throws {
    var cluster = try NodeCluster(1)
    let guest = cluster.addGuest(at: 0)
    for (place, name) in names.enumerated() {
      let next = names[(place + 1) % names.count]
      let declared = cluster.perform(
        guest,
        .declare(
          Self.queue(
            name,
            [
              "x-max-length": 1, "x-dead-letter-exchange": "",
              "x-dead-letter-routing-key": .longString(LongString(next)),
            ])))
      #expect(declared != nil)
    }
    var publication = Self.publication("a")
    publication.properties.deliveryMode = isPersistent ? 2 : 1
    for _ in 0..<5 { #expect(cluster.perform(guest, .publish(publication)) == .ok(.confirmed)) }
    cluster.run(for: .seconds(1))
    for name in names { #expect(cluster.report(name, 0)?.replica?.ready == 1) }
  }

  /// As people build delays: rejected, it waits in another queue and comes back.
  @Test func `a letter that was rejected on its way may come back`() throws {
    var cluster = try NodeCluster(1)
    let guest = cluster.addGuest(at: 0)
    let work: FieldTable = ["x-dead-letter-exchange": "", "x-dead-letter-routing-key": "wait"]
    let wait: FieldTable = [
      "x-dead-letter-exchange": "", "x-dead-letter-routing-key": "work", "x-message-ttl": 100,
    ]
    cluster.declare(Self.queue("work", work), by: guest)
    cluster.declare(Self.queue("wait", wait), by: guest)
    #expect(cluster.perform(guest, .publish(Self.publication("work"))) == .ok(.confirmed))
    _ = cluster.perform(guest, .consume(ConsumeRequest(queue: "work", consumerTag: "c")))
    for round in 1...3 {
      #expect(cluster.run(for: .seconds(2)) { $0.deliveries(guest).count == round })
      let last = try #require(cluster.deliveries(guest).last)
      _ = cluster.perform(guest, .reject(last.reference, requeue: false))
    }
  }

  @Test func `patterns of topics are matched in no time`() throws {
    var cluster = try NodeCluster(1)
    let guest = cluster.addGuest(at: 0)
    let exchange = ExchangeDeclaration(exchange: "t", type: "topic")
    #expect(cluster.perform(guest, .declareExchange(exchange)) != nil)
    let letters = Array(repeating: "a", count: 120).joined(separator: ".")
    let hashes = Array(repeating: "#", count: 12).joined(separator: ".")
    let cases: [(pattern: String, key: String, isMatch: Bool)] = [
      (hashes + ".x", letters, false), (hashes + ".x", letters + ".x", true),
      ("#.a.#.b", "a.x.a.b", true), ("#.a.#.b", "b.a", false), ("a.*.c", "a.b.c", true),
      ("a.*.c", "a.b.b.c", false), ("a.#.c", "a.c", true), ("#", "", true), ("*", "", false),
      ("#.*", "a", true), ("*.#", "a.b.c", true), ("a.#", "b.a", false), ("#.a", "a.b", false),
    ]
    for (pattern, key, isMatch) in cases {
      cluster.declare(Self.queue("q", [:]), by: guest)
      let binding = QueueBinding(queue: "q", exchange: "t", routingKey: pattern)
      #expect(cluster.perform(guest, .bind(binding)) != nil)
      var publication = Self.publication(key)
      publication.exchange = "t"
      #expect(cluster.perform(guest, .publish(publication)) == .ok(.confirmed))
      #expect(
        cluster.report("q", 0)?.replica?.ready == (isMatch ? 1 : 0), "\(pattern) and \(key)")
      #expect(cluster.perform(guest, .delete(queue: "q")) != nil)
    }
  }

  @Test func `what a client holds is told again in pieces`() throws {
    var cluster = try NodeCluster()
    let maker = cluster.addGuest(at: 0)
    cluster.declare(FirstDayTests.quorum, by: maker)
    let body = Array(repeating: 7 as UInt8, count: 1 << 20)
    for _ in 0..<12 {
      #expect(cluster.perform(maker, .publish(Self.publication("q", body))) == .ok(.confirmed))
    }
    let guest = cluster.addGuest(at: 1)
    _ = cluster.perform(guest, .consume(ConsumeRequest(queue: "q", consumerTag: "c")))
    #expect(cluster.run(for: .seconds(5)) { $0.deliveries(guest).count == 12 })
    #expect(cluster.longestFrame < 6 << 20)
  }

  @Test func `publishers wait while queues hold more than a node may`() throws {
    var cluster = try NodeCluster(memoryLimit: 1 << 20)
    var configuration = SessionConfiguration()
    configuration.operationTimeout = .seconds(30)
    let guest = cluster.addGuest(at: 1, configuration)
    cluster.declare(Self.queue("q", [:]), by: guest)
    let publication = Self.publication("q", Array(repeating: 7, count: 100_000))
    for _ in 0..<11 { _ = cluster.perform(guest, .publish(publication)) }
    // A publisher at any node.
    let other = cluster.addGuest(at: 2, configuration)
    cluster.run(for: .seconds(2))
    // By its first publish the node knows it for one.
    _ = cluster.perform(other, .publish(publication))
    let last = cluster.submit(other, .publish(publication))
    cluster.run(for: .seconds(5))
    #expect(cluster.guests[other].outcomes[last] == nil)
    #expect(cluster.guests[other].events.contains { if case .blocked = $0 { true } else { false } })
    // Consumers are served, and then publishers.
    let reader = cluster.addGuest(at: 0)
    for _ in 0..<11 { _ = cluster.perform(reader, .get(queue: "q", noAck: true)) }
    #expect(cluster.run(for: .seconds(5)) { $0.guests[other].outcomes[last] == .ok(.confirmed) })
  }
}
