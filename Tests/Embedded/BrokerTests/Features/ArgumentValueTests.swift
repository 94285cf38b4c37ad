import AMQP
import Broker
import Testing

/// Arguments are refused as in RabbitMQ, or accepted with a warning if they have no effect.
@Suite struct ArgumentValueTests {
  private func expect(
    _ operation: ChannelOperation, isValid: Bool, in cluster: inout NodeCluster
  ) {
    let guest = cluster.addGuest(at: 0)
    let code = cluster.replyCode(of: operation, by: guest)
    let expected: UInt16? = isValid ? nil : 406
    #expect(code == expected, "\(operation)")
  }

  @Test func `queue arguments`() throws {
    let rows: [(kind: FieldValue, name: String, value: FieldValue, isValid: Bool)] = [
      ("classic", "x-queue-mode", "default", true),
      ("classic", "x-queue-mode", "eager", false),
      ("classic", "x-queue-mode", 1, false),
      ("classic", "x-queue-version", 2, true),
      ("classic", "x-queue-version", 3, false),
      ("classic", "x-queue-master-locator", "anything", true),
      ("quorum", "x-queue-leader-locator", "least-leaders", true),
      ("quorum", "x-queue-leader-locator", "nearest", false),
      ("quorum", "x-max-in-memory-length", 0, true),
      ("quorum", "x-max-in-memory-length", -1, false),
      ("quorum", "x-max-in-memory-bytes", "5", false),
    ]
    var cluster = try NodeCluster(1)
    for (index, row) in rows.enumerated() {
      let arguments: FieldTable = ["x-queue-type": row.kind, row.name: row.value]
      let declaration = QueueDeclaration(queue: "q\(index)", durable: true, arguments: arguments)
      expect(.declare(declaration), isValid: row.isValid, in: &cluster)
    }
  }

  @Test func `consumer arguments`() throws {
    let rows: [(queue: String, name: String, value: FieldValue, isValid: Bool)] = [
      ("classic", "x-priority", -5, true),
      ("classic", "x-priority", "5", false),
      ("quorum", "x-priority", .double(1), false),
      ("classic", "x-cancel-on-ha-failover", true, true),
      ("classic", "x-cancel-on-ha-failover", 1, false),
      ("quorum", "x-cancel-on-ha-failover", true, false),
      ("classic", "x-stream-offset", "first", false),
    ]
    var cluster = try NodeCluster(1)
    let guest = cluster.addGuest(at: 0)
    cluster.declare("classic", by: guest)
    cluster.declare("quorum", isQuorum: true, by: guest)
    for row in rows {
      let arguments: FieldTable = [row.name: row.value]
      let request = ConsumeRequest(queue: row.queue, consumerTag: "c", arguments: arguments)
      expect(.consume(request), isValid: row.isValid, in: &cluster)
    }
  }

  @Test func `only a headers exchange checks x-match`() throws {
    let rows: [(exchange: String, value: FieldValue, isValid: Bool)] = [
      ("amq.headers", "any-with-x", true), ("amq.headers", "some", false),
      ("amq.headers", 1, false), ("amq.direct", "some", true),
    ]
    var cluster = try NodeCluster(1)
    let guest = cluster.addGuest(at: 0)
    cluster.declare("q", by: guest)
    for row in rows {
      let binding = QueueBinding(
        queue: "q", exchange: row.exchange, routingKey: "", arguments: ["x-match": row.value])
      expect(.bind(binding), isValid: row.isValid, in: &cluster)
    }
  }

  @Test func `an unsupported argument is accepted and logged once`() throws {
    var cluster = try NodeCluster(1)
    let guest = cluster.addGuest(at: 0)
    for name in ["a", "b"] {
      cluster.declare(name, arguments: ["x-max-priority": 5, "x-max-length": 5], by: guest)
      let request = ConsumeRequest(queue: name, consumerTag: name, arguments: ["x-credit": .void])
      expect(.consume(request), isValid: true, in: &cluster)
    }
    let words = cluster.logs.flatMap { $0.split(separator: " ") }.map { String($0) }
    let named = words.filter { $0.hasPrefix("x-") }
    #expect(named == ["x-max-priority", "x-credit"])
  }
}
