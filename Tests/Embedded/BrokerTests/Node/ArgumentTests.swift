import AMQP
import Broker
import Testing

/// What a queue cannot be declared with. The texts are those that the code of RabbitMQ 3.10.8 gave
/// for the same arguments, but for the delivery limit, which it does not look at.
@Suite struct ArgumentTests {
  private static let refusals: [(arguments: FieldTable, text: String)] = [
    (["x-max-length": -1], "arg 'x-max-length' for queue 'q' in vhost '/': {value_negative,-1}"),
    (
      ["x-max-length-bytes": "5"],
      "arg 'x-max-length-bytes' for queue 'q' in vhost '/': \"expected integer, got longstr\""
    ),
    (["x-expires": 0], "arg 'x-expires' for queue 'q' in vhost '/': {value_zero,0}"),
    (["x-expires": -1], "arg 'x-expires' for queue 'q' in vhost '/': {value_negative,-1}"),
    (
      ["x-message-ttl": 315_360_000_001],
      "arg 'x-message-ttl' for queue 'q' in vhost '/': {value_too_large,315360000001}"
    ),
    (
      ["x-message-ttl": .double(1.5)],
      "arg 'x-message-ttl' for queue 'q' in vhost '/': \"expected integer, got double\""
    ),
    (
      ["x-max-priority": 256],
      "arg 'x-max-priority' for queue 'q' in vhost '/': {max_value_exceeded,256}"
    ),
    (["x-overflow": "drop-tail"], "arg 'x-overflow' for queue 'q' in vhost '/': invalid_overflow"),
    (
      ["x-overflow": .int32(1)],
      "arg 'x-overflow' for queue 'q' in vhost '/': {unacceptable_type,signedint}"
    ),
    (
      ["x-queue-type": "best"],
      "arg 'x-queue-type' for queue 'q' in vhost '/': \"unsupported queue type 'best'\""
    ),
    (
      ["x-single-active-consumer": "true"],
      "arg 'x-single-active-consumer' for queue 'q' in vhost '/': {unacceptable_type,longstr}"
    ),
    (
      ["x-dead-letter-exchange": 1],
      "type 'long' for arg 'x-dead-letter-exchange' in queue 'q' in vhost '/'"
    ),
    (
      ["x-dead-letter-routing-key": "k"],
      "arg 'x-dead-letter-routing-key' for queue 'q' in vhost '/': routing_key_but_no_dlx_defined"
    ),
    (
      ["x-queue-type": "quorum", "x-dead-letter-strategy": "never"],
      "arg 'x-dead-letter-strategy' for queue 'q' in vhost '/': invalid_dlx_strategy"
    ),
    (
      ["x-queue-type": "quorum", "x-quorum-initial-group-size": 0],
      "arg 'x-quorum-initial-group-size' for queue 'q' in vhost '/': {value_zero,0}"
    ),
    (
      ["x-queue-type": "quorum", "x-delivery-limit": -1],
      "arg 'x-delivery-limit' for queue 'q' in vhost '/': {value_negative,-1}"
    ),
    (
      ["x-delivery-limit": 3],
      "arg 'x-delivery-limit' for queue 'q' in vhost '/' of queue type rabbit_classic_queue"
    ),
    (
      ["x-queue-type": "quorum", "x-queue-mode": "lazy"],
      "arg 'x-queue-mode' for queue 'q' in vhost '/' of queue type rabbit_quorum_queue"
    ),
  ]

  static let accepted: [FieldTable] = [
    [
      "x-message-ttl": 0, "x-expires": 315_360_000_000, "x-max-length": 0,
      "x-max-length-bytes": .uint16(9), "x-max-priority": 255, "x-overflow": "reject-publish-dlx",
      "x-dead-letter-exchange": "", "x-dead-letter-routing-key": "k",
      "x-single-active-consumer": false, "x-queue-type": "classic", "x-queue-mode": "lazy",
    ],
    [
      "x-queue-type": "quorum", "x-delivery-limit": 0, "x-quorum-initial-group-size": .int8(5),
      "x-dead-letter-exchange": "x", "x-dead-letter-strategy": "at-least-once",
      "x-overflow": "reject-publish", "x-queue-leader-locator": "balanced", "x-unknown": .void,
    ],
  ]

  @Test func `arguments that no queue can have are refused in the words of RabbitMQ`() throws {
    var cluster = try NodeCluster(1)
    for (arguments, text) in Self.refusals {
      let guest = cluster.addGuest(at: 0)
      let declaration = QueueDeclaration(queue: "q", durable: true, arguments: arguments)
      guard case .indefinite(let reason)? = cluster.perform(guest, .declare(declaration)) else {
        Issue.record("this was not refused: \(text)")
        continue
      }
      #expect(reason.notice?.replyCode == 406)
      #expect(reason.notice?.replyText == "PRECONDITION_FAILED - invalid " + text)
    }
    #expect(cluster.report("q", 0) == nil)
  }

  @Test(arguments: ArgumentTests.accepted)
  func `arguments that a queue can have are taken`(arguments: FieldTable) throws {
    var cluster = try NodeCluster(1)
    let guest = cluster.addGuest(at: 0)
    let declaration = QueueDeclaration(queue: "q", durable: true, arguments: arguments)
    let declared = cluster.perform(guest, .declare(declaration))
    #expect(declared == .ok(.declared(queue: "q", messageCount: 0, consumerCount: 0)))
  }
}
