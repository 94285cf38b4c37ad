import AMQP
import AMQPServer
import Environment
import Testing

@testable import Broker

/// `x-max-length-bytes` and `reject-publish-dlx`.
@Suite struct OverflowTests {
  private static let session = SessionID(node: 0, number: 1)

  @Test(arguments: [false, true])
  func `the byte limit counts only bodies, also after a restart`(isQuorum: Bool) throws {
    var cluster = try NodeCluster(1)
    let guest = cluster.addGuest(at: 0)
    cluster.declare("q", isQuorum: isQuorum, arguments: ["x-max-length-bytes": 100], by: guest)
    cluster.publish(12, to: "q", size: 10, by: guest)
    #expect(cluster.readyCounts("q") == [10])
    try cluster.restart(0)
    #expect(cluster.readyCounts("q") == [10])
    let other = cluster.addGuest(at: 0)
    cluster.publish(1, to: "q", size: 30, by: other)
    #expect(cluster.readyCounts("q") == [8])
  }

  /// A classic queue nacks and dead-letters the new message; a quorum queue drops its head.
  @Test(arguments: [false, true])
  func `reject-publish-dlx works as in RabbitMQ`(isQuorum: Bool) throws {
    var cluster = try NodeCluster(1)
    let guest = cluster.addGuest(at: 0)
    cluster.declare("dead", by: guest)
    let arguments: FieldTable = [
      "x-max-length-bytes": 1, "x-overflow": "reject-publish-dlx", "x-dead-letter-exchange": "",
      "x-dead-letter-routing-key": "dead",
    ]
    cluster.declare("q", isQuorum: isQuorum, arguments: arguments, by: guest)
    cluster.publish(1, to: "q", by: guest)
    let outcome = cluster.perform(guest, .publish(Publication(routingKey: "q", body: [8])))
    let expected: CommandOutcome = isQuorum ? .ok(.confirmed) : .indefinite(.nacked)
    #expect(outcome == expected)
    #expect(cluster.readyCounts("q", "dead") == [1, 1])
    let letter = try cluster.firstMessage(of: "dead", by: guest)
    let body: [UInt8] = isQuorum ? [7] : [8]
    #expect(letter.body == body)
    #expect(letter.properties.headers?["x-first-death-reason"]?.text == "maxlen")
  }

  @Test func `a stored quorum log counts payloads until its leader reconfigures it`() throws {
    let declared = Self.queue(["x-max-length-bytes": 100])
    var queue = Self.replay(3, of: declared)
    #expect(queue.readyCount == 1)
    var effects: [QueueEffect] = []
    queue.apply(.configure(queue.requiredLimits(for: declared)), at: .zero, into: &effects)
    #expect(effects.isEmpty)
    var restored = queue.restored()
    for sequence in UInt64(4)...15 {
      queue.apply(Self.enqueue(sequence), at: .zero, into: &effects)
      restored.apply(Self.enqueue(sequence), at: .zero, into: &effects)
    }
    #expect(queue.readyCount == 10)
    #expect(queue.digest() == restored.digest())
  }

  @Test func `a stored quorum queue with reject-publish-dlx keeps its messages`() {
    let declared = Self.queue(["x-max-length": 1, "x-overflow": "reject-publish-dlx"])
    let stored = Self.replay(3, of: declared)
    #expect(stored.readyCount == 3)
    #expect(stored.requiredLimits(for: declared) == stored.limits)
    #expect(Self.replay(0, of: declared).requiredLimits(for: declared).overflow == .dropHead)
  }

  private static func queue(_ arguments: FieldTable) -> Catalogue.Queue {
    var declaration = QueueDeclaration(queue: "q", durable: true, arguments: arguments)
    declaration.arguments["x-queue-type"] = "quorum"
    return Catalogue.Queue(id: 17, declaration: declaration, nodes: [0], founders: [], owner: nil)
  }

  /// The queue after a log of publishes without a `configure`, as earlier releases wrote it.
  private static func replay(_ count: UInt64, of declared: Catalogue.Queue) -> QuorumQueue {
    var queue = QuorumQueue(limits: QueueLimits(startOfQuorumLog: declared.declaration.arguments))
    var effects: [QueueEffect] = []
    queue.apply(.open(session), at: .zero, into: &effects)
    for index in 0..<count { queue.apply(enqueue(index + 1), at: .zero, into: &effects) }
    return queue
  }

  /// A publish with a body of 10 bytes and a payload of more than 50.
  private static func enqueue(_ sequence: UInt64) -> QuorumCommand {
    let body = [UInt8](repeating: 7, count: 10)
    let message = BrokerMessage(exchange: "", routingKey: "q", properties: .persistent, body: body)
    let payload = QueueOrder.publish(message, session: session, correlation: 0, sequence: sequence)
    return .enqueue(session, sequence: sequence, payload: payload, timeToLive: nil)
  }
}
