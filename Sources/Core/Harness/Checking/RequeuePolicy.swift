public import Operations

/// Where a broker says that it puts a message that a consumer gives back.
public enum RequeuePolicy: String, Hashable, Sendable, CaseIterable {
  /// Where it was before.
  case original
  /// Before everything that was not given back.
  case front
  /// Behind everything.
  case back

  /// What a queue of this kind does with a message that is nacked or rejected, of RabbitMQ and of
  /// whatever calls its queues by the same kinds.
  ///
  /// Classic queues put it where it was. Quorum queues put it to the back if they have no delivery
  /// limit, which ours have not; since 4.0 they have one by default, and with one they put it to
  /// the front. (The table of RabbitMQ's versions in Systems says so too; a test compares them.)
  public static func declared(by kind: QueueKind, of system: String) -> RequeuePolicy {
    switch kind {
    case .plain, .mirrored: .original
    case .quorum: limitsDeliveries(system) ? .front : .back
    }
  }

  private static func limitsDeliveries(_ system: String) -> Bool {
    let words = system.split(separator: " ")
    guard words.count > 1, words[0] == "rabbitmq",
      let major = words[1].split(separator: ".").first.flatMap({ Int($0) })
    else { return false }
    return major >= 4
  }
}
