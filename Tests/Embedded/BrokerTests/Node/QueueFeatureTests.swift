import AMQP
import Broker
import Environment
import Testing

/// What clients see of queues of both kinds, on one node.
@Suite struct QueueFeatureTests {
  private static func declaration(
    _ name: String, _ isQuorum: Bool, _ arguments: FieldTable = [:]
  ) -> QueueDeclaration {
    var arguments = arguments
    if isQuorum { arguments["x-queue-type"] = "quorum" }
    return QueueDeclaration(queue: name, durable: true, arguments: arguments)
  }

  /// A node with one client and one queue `q`.
  private func bench(
    _ isQuorum: Bool, _ arguments: FieldTable = [:], prefetch: UInt16 = 0
  ) throws -> NodeCluster {
    var cluster = try NodeCluster(1)
    var configuration = SessionConfiguration()
    configuration.prefetch = prefetch
    let guest = cluster.addGuest(at: 0, configuration)
    let declared = cluster.perform(guest, .declare(Self.declaration("q", isQuorum, arguments)))
    #expect(declared == .ok(.declared(queue: "q", messageCount: 0, consumerCount: 0)))
    return cluster
  }

  private func publish(_ cluster: inout NodeCluster, _ bytes: UInt8...) {
    for byte in bytes {
      let publication = Publication(routingKey: "q", body: [byte])
      #expect(cluster.perform(0, .publish(publication)) == .ok(.confirmed))
    }
  }

  private func consume(_ cluster: inout NodeCluster, _ queue: String = "q", _ tag: String = "c") {
    let request = ConsumeRequest(queue: queue, consumerTag: tag)
    #expect(cluster.perform(0, .consume(request)) == .ok(.consuming(consumerTag: tag)))
    cluster.run(for: .milliseconds(50))
  }

  private func bodies(_ cluster: NodeCluster) -> [UInt8] {
    cluster.deliveries(0).compactMap(\.body.first)
  }

  @Test(arguments: [false, true])
  func `prefetch bounds what a consumer holds`(isQuorum: Bool) throws {
    var cluster = try bench(isQuorum, prefetch: 2)
    publish(&cluster, 1, 2, 3, 4)
    consume(&cluster)
    #expect(bodies(cluster) == [1, 2])
    let second = cluster.deliveries(0)[1].reference
    _ = cluster.perform(0, .ack(second, multiple: true))
    cluster.run(for: .milliseconds(50))
    #expect(bodies(cluster) == [1, 2, 3, 4])
  }

  @Test(arguments: [false, true])
  func `what is not wanted goes back, or away`(isQuorum: Bool) throws {
    var cluster = try bench(isQuorum, prefetch: 1)
    publish(&cluster, 1, 2)
    consume(&cluster)
    _ = cluster.perform(
      0, .nack(cluster.deliveries(0)[0].reference, multiple: false, requeue: true))
    cluster.run(for: .milliseconds(50))
    // Without a limit quorum queues put it to the tail.
    #expect(bodies(cluster) == (isQuorum ? [1, 2] : [1, 1]))
    _ = cluster.perform(0, .reject(cluster.deliveries(0)[1].reference, requeue: false))
    cluster.run(for: .milliseconds(50))
    #expect(bodies(cluster) == (isQuorum ? [1, 2, 1] : [1, 1, 2]))
    let last = cluster.deliveries(0)[2]
    #expect(last.arguments.redelivered == isQuorum)
    #expect(last.properties.headers?["x-delivery-count"] == (isQuorum ? .int64(1) : nil))
  }

  @Test(arguments: [false, true])
  func `a cancelled consumer gets nothing more`(isQuorum: Bool) throws {
    var cluster = try bench(isQuorum)
    consume(&cluster)
    publish(&cluster, 1)
    cluster.run(for: .milliseconds(50))
    let cancelled = cluster.perform(0, .cancel(consumerTag: "c"))
    #expect(cancelled == .ok(.cancelled(consumerTag: "c")))
    publish(&cluster, 2)
    #expect(bodies(cluster) == [1])
    #expect(cluster.perform(0, .purge(queue: "q")) == .ok(.purged(messageCount: 1)))
  }

  @Test(arguments: [false, true])
  func `a deleted queue ends its consumers`(isQuorum: Bool) throws {
    var cluster = try bench(isQuorum)
    consume(&cluster)
    let other = cluster.addGuest(at: 0)
    cluster.run(for: .milliseconds(50))
    #expect(cluster.perform(other, .delete(queue: "q")) == .ok(.deleted(messageCount: 0)))
    cluster.run(for: .milliseconds(50))
    #expect(cluster.guests[0].events.contains(.consumerCancelled(incarnation: 1, consumerTag: "c")))
    #expect(cluster.report("q", 0) == nil)
    #expect(cluster.perform(other, .delete(queue: "q")) == .ok(.deleted(messageCount: 0)))
  }

  @Test(arguments: [false, true])
  func `what expires or is rejected becomes a dead letter`(isQuorum: Bool) throws {
    var cluster = try bench(
      isQuorum,
      [
        "x-message-ttl": 1_000, "x-dead-letter-exchange": "", "x-dead-letter-routing-key": "dead",
      ])
    cluster.declare(Self.declaration("dead", isQuorum), by: 0)
    publish(&cluster, 1, 2)
    #expect(cluster.report("q", 0)?.replica?.ready == 2)
    cluster.run(for: .seconds(3))
    #expect(cluster.report("q", 0)?.replica?.ready == 0)
    consume(&cluster, "dead")
    #expect(bodies(cluster) == [1, 2])
    let headers = cluster.deliveries(0)[0].properties.headers
    #expect(headers?["x-first-death-reason"] == "expired")
  }

  @Test func `dead letters are kept until they have arrived`() throws {
    var cluster = try bench(
      true,
      [
        "x-dead-letter-exchange": "", "x-dead-letter-routing-key": "dead",
        "x-dead-letter-strategy": "at-least-once", "x-overflow": "reject-publish",
      ])
    publish(&cluster, 1)
    consume(&cluster)
    _ = cluster.perform(0, .reject(cluster.deliveries(0)[0].reference, requeue: false))
    cluster.run(for: .seconds(3))
    // There is no such queue yet.
    cluster.declare(Self.declaration("dead", true), by: 0)
    cluster.run(for: .seconds(3))
    #expect(cluster.report("dead", 0)?.replica?.ready == 1)
  }

  /// A letter that has arrived is forgotten only after an agreement; until then it must not be sent
  /// once more.
  @Test func `a dead letter is moved once`() throws {
    var cluster = try bench(
      true,
      [
        "x-dead-letter-exchange": "", "x-dead-letter-routing-key": "dead",
        "x-dead-letter-strategy": "at-least-once", "x-overflow": "reject-publish",
      ])
    cluster.declare(Self.declaration("dead", true), by: 0)
    for byte in 0..<200 as Range<UInt8> { publish(&cluster, byte) }
    consume(&cluster)
    #expect(cluster.deliveries(0).count == 200)
    for place in 0..<200 {
      _ = cluster.perform(0, .reject(cluster.deliveries(0)[place].reference, requeue: false))
      cluster.run(for: .milliseconds(11))
    }
    cluster.run(for: .seconds(3))
    #expect(cluster.report("dead", 0)?.replica?.ready == 200)
  }

  @Test(arguments: [false, true])
  func `only one consumer is active, if the queue wants it so`(isQuorum: Bool) throws {
    var cluster = try bench(isQuorum, ["x-single-active-consumer": true])
    consume(&cluster, "q", "a")
    consume(&cluster, "q", "b")
    publish(&cluster, 1, 2)
    cluster.run(for: .milliseconds(50))
    #expect(cluster.deliveries(0).map(\.arguments.consumerTag) == ["a", "a"])
    _ = cluster.perform(0, .cancel(consumerTag: "a"))
    publish(&cluster, 3)
    cluster.run(for: .milliseconds(50))
    #expect(cluster.deliveries(0).last?.arguments.consumerTag == "b")
  }

  @Test func `an exclusive consumer is alone`() throws {
    var cluster = try bench(false)
    let other = cluster.addGuest(at: 0)
    func consume(_ guest: Int, isExclusive: Bool) -> CommandOutcome? {
      cluster.perform(
        guest, .consume(ConsumeRequest(queue: "q", consumerTag: "c", exclusive: isExclusive)))
    }
    #expect(consume(0, isExclusive: true) == .ok(.consuming(consumerTag: "c")))
    guard case .indefinite(let reason)? = consume(other, isExclusive: false) else {
      Issue.record("it was not refused")
      return
    }
    #expect(reason.notice?.replyCode == 403)
    _ = cluster.perform(0, .cancel(consumerTag: "c"))
    cluster.run(for: .seconds(1))
    #expect(consume(other, isExclusive: false) == .ok(.consuming(consumerTag: "c")))
    #expect(consume(0, isExclusive: true) != .ok(.consuming(consumerTag: "c")))
  }

  @Test func `a queue may end with its last consumer`() throws {
    var cluster = try NodeCluster(1)
    let guest = cluster.addGuest(at: 0)
    let declaration = QueueDeclaration(queue: "q", autoDelete: true)
    cluster.declare(declaration, by: guest)
    consume(&cluster, "q", "a")
    consume(&cluster, "q", "b")
    _ = cluster.perform(guest, .cancel(consumerTag: "a"))
    cluster.run(for: .seconds(1))
    #expect(cluster.report("q", 0) != nil)
    _ = cluster.perform(guest, .cancel(consumerTag: "b"))
    cluster.run(for: .seconds(1))
    #expect(cluster.report("q", 0) == nil)
  }

  @Test(arguments: [false, true])
  func `a node that lost power has what was confirmed`(isQuorum: Bool) throws {
    var cluster = try bench(isQuorum)
    for byte in 0..<50 as Range<UInt8> { publish(&cluster, byte) }
    cluster.kill(0)
    try cluster.start(0)
    cluster.run(for: .seconds(5))
    consume(&cluster)
    #expect(bodies(cluster) == Array(0..<50))
  }

  @Test func `a full queue refuses publishes`() throws {
    var cluster = try bench(true, ["x-max-length": 2, "x-overflow": "reject-publish"])
    // One more is taken before publishers hear of it.
    publish(&cluster, 1, 2, 3)
    let refused = cluster.perform(0, .publish(Publication(routingKey: "q", body: [4])))
    #expect(refused == .indefinite(.nacked))
  }
}
