import Environment
import Features
package import Operations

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
  /// Classic queues put it where it was. Quorum queues put it to the back only in RabbitMQ 3.10 to
  /// 3.13, and only without a delivery limit; from 4.0 on they have a limit by default. The
  /// embedded broker, and any system of unknown version, counts as 3.10.
  package static func declared(by kind: QueueKind, of system: String) -> RequeuePolicy {
    declared(by: kind, of: system, hasDeliveryLimit: false)
  }

  /// The policy of a queue that was declared with or without a delivery limit.
  package static func declared(
    by kind: QueueKind, of system: String, hasDeliveryLimit: Bool
  ) -> RequeuePolicy {
    guard kind == .quorum else { return .original }
    if hasDeliveryLimit { return .front }
    guard let release = BrokerRelease(ofSystem: system) else { return .back }
    return release.has(.requeueToTheBack) ? .back : .front
  }
}
