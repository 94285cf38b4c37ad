import AMQP

extension QueueLimits {
  /// The limits of a classic queue with these arguments.
  init(_ arguments: FieldTable) {
    self.init(startOfQuorumLog: arguments)
    countsBodiesOnly = maxBytes != nil
    deadLettersRejectedPublishes = arguments.hasRejectPublishDLX
  }

  /// The limits with which a quorum queue applies the first entry of its log.
  ///
  /// Stored logs replay from here, so this mapping must never change. The leader moves the queue to
  /// `QuorumQueue.requiredLimits(for:)` with a `configure` command.
  init(startOfQuorumLog arguments: FieldTable) {
    func milliseconds(_ name: String) -> Duration? {
      arguments[name]?.integer.map { .milliseconds(max(0, $0)) }
    }
    self.init()
    maxLength = arguments["x-max-length"]?.integer.map { Int($0) }
    maxBytes = arguments["x-max-length-bytes"]?.integer.map { Int($0) }
    if arguments["x-overflow"]?.text?.hasPrefix("reject-publish") == true {
      overflow = .rejectPublish
    }
    timeToLive = milliseconds("x-message-ttl")
    expiry = milliseconds("x-expires")
    deliveryLimit = arguments["x-delivery-limit"]?.integer.map { Int($0) }
    guard arguments["x-dead-letter-exchange"] != nil else { return }
    let isSafe = arguments["x-dead-letter-strategy"]?.text == "at-least-once"
    deadLettering = isSafe ? .atLeastOnce : .atMostOnce
  }
}

extension QuorumQueue {
  /// The limits that the arguments and the policy of `queue` ask for.
  func requiredLimits(for queue: Catalogue.Queue) -> QueueLimits {
    let arguments = queue.effectiveArguments
    var required = QueueLimits(arguments)
    required.deadLettersRejectedPublishes = false
    guard arguments.hasRejectPublishDLX else { return required }
    // RabbitMQ falls back to drop-head. Earlier releases rejected publishes, and a queue that took
    // messages under that rule keeps it: drop-head would discard confirmed messages.
    let hasRejected =
      queue.declaration.arguments.hasRejectPublishDLX && limits.overflow == .rejectPublish
    if !hasRejected || nextNumber == 1 { required.overflow = .dropHead }
    return required
  }
}

extension FieldTable {
  var hasRejectPublishDLX: Bool { self["x-overflow"]?.text == "reject-publish-dlx" }
}
