import Environment
import Operations

/// The limits at which a queue drops, dead-letters or rejects messages.
package struct DropPolicy: Hashable, Sendable {
  /// What a queue does at its length limit; the raw value is RabbitMQ's.
  package enum Overflow: String, Hashable, Sendable {
    case dropHead = "drop-head"
    case rejectPublish = "reject-publish"
  }

  /// A delivery limit from this value on stands for "no limit", which RabbitMQ 3 cannot express.
  package static let unreachableDeliveryLimit: Int64 = 1_000_000_000
  /// Longer TTLs are cut to ten years, so that they fit into nanoseconds.
  private static let longestTTLMilliseconds: Int64 = 315_360_000_000

  package var messageTTL: Duration?
  /// The most ready messages.
  package var maxLength: Int?
  /// The most bytes in the bodies of ready messages.
  package var maxLengthBytes: Int?
  package var overflow = Overflow.dropHead
  /// How often a message may be returned to the queue.
  package var deliveryLimit: Int?

  package init(
    messageTTL: Duration? = nil, maxLength: Int? = nil, maxLengthBytes: Int? = nil,
    overflow: Overflow = .dropHead, deliveryLimit: Int? = nil
  ) {
    self.messageTTL = messageTTL
    self.maxLength = maxLength
    self.maxLengthBytes = maxLengthBytes
    self.overflow = overflow
    self.deliveryLimit = deliveryLimit
  }

  /// The effective limits of a queue: for each, the lowest of argument, policy and operator policy.
  fileprivate init(_ queue: QueuePlan) {
    func lowest(_ key: String, declared: Int64 = 0) -> Int64? {
      let argument = queue.options.arguments["x-" + key]?.integer ?? (declared > 0 ? declared : nil)
      let values = [argument, queue.policy[key]?.integer, queue.operatorPolicy[key]?.integer]
      return values.compactMap { $0 }.filter { $0 >= 0 }.min()
    }
    let ttl = lowest("message-ttl", declared: queue.options.messageTTL.nanoseconds / 1_000_000)
    self.init(
      messageTTL: ttl.map { Duration.milliseconds(min($0, Self.longestTTLMilliseconds)) },
      maxLength: lowest("max-length").map { Int($0) },
      maxLengthBytes: lowest("max-length-bytes").map { Int($0) },
      overflow: Self.overflow(of: queue))
    if let expiration = queue.usage?.marks.expiration, expiration > .zero {
      messageTTL = min(messageTTL ?? expiration, expiration)
    }
    if queue.kind == .quorum,
      let limit = lowest("delivery-limit", declared: Int64(queue.options.deliveryLimit)),
      limit < Self.unreachableDeliveryLimit
    {
      deliveryLimit = Int(limit)
    }
  }

  /// Classic queues prefer the argument. Quorum queues prefer the policy, and fall back to
  /// drop-head when asked for reject-publish-dlx.
  private static func overflow(of queue: QueuePlan) -> Overflow {
    let isQuorum = queue.kind == .quorum
    let declared: String? = isQuorum && queue.options.deadLettersSurely ? "reject-publish" : nil
    let argument = queue.options.arguments["x-overflow"]?.string ?? declared
    let policy = (queue.operatorPolicy["overflow"] ?? queue.policy["overflow"])?.string
    let name: String? = isQuorum ? (policy ?? argument) : (argument ?? policy)
    let rejects = name == "reject-publish" || (name == "reject-publish-dlx" && !isQuorum)
    return rejects ? .rejectPublish : .dropHead
  }

  package var hasLengthLimit: Bool { maxLength != nil || maxLengthBytes != nil }

  /// Whether a full queue drops its oldest messages.
  package var dropsHead: Bool { hasLengthLimit && overflow == .dropHead }

  /// Whether a full queue nacks publishes.
  package var rejectsPublishes: Bool { hasLengthLimit && overflow == .rejectPublish }

  /// Whether a confirmed message may leave the queue without an ack.
  package var canDrop: Bool { messageTTL != nil || dropsHead || deliveryLimit != nil }
}

extension QueuePlan {
  /// The limits that follow from its options, arguments, policy and operator policy.
  package var dropPolicy: DropPolicy { kind.isLog ? DropPolicy() : DropPolicy(self) }

  /// The delivery limits of its argument, policy and operator policy, whatever their size or sign.
  package var declaredDeliveryLimits: [Int64] {
    let own: Int64? = options.deliveryLimit > 0 ? Int64(options.deliveryLimit) : nil
    let argument = options.arguments["x-delivery-limit"]?.integer ?? own
    return [argument, policy["delivery-limit"]?.integer, operatorPolicy["delivery-limit"]?.integer]
      .compactMap { $0 }
  }
}
