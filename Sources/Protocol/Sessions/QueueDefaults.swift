import Environment
import Features
package import Harness
package import SystemControl

/// Queue arguments that a plan leaves open and that clients send anyway, because the broker's own
/// default would change what a run tests.
///
/// They depend on the broker, so they are not part of the plan. All sessions of a run must use the
/// same value: a broker refuses to redeclare a queue with other arguments.
package struct QueueDefaults: Hashable, Sendable {
  /// Whether classic queues are declared with `x-queue-type: classic`. Without it, RabbitMQ uses
  /// the virtual host's default queue type, which may be `quorum`.
  package let namesClassicType: Bool
  /// The `x-delivery-limit` of quorum queues for which the plan sets none; nil to send none.
  package let deliveryLimit: Int?

  /// Only the arguments of the plan, as in the simulator.
  package static let planOnly = QueueDefaults(namesClassicType: false, deliveryLimit: nil)

  /// For a real broker without a default delivery limit.
  package static let explicitType = QueueDefaults(namesClassicType: true, deliveryLimit: nil)

  /// The `x-delivery-limit` of a quorum queue, unless the user's arguments have one.
  package func deliveryLimit(of queue: QueuePlan) -> Int? {
    if queue.options.deliveryLimit > 0 { return queue.options.deliveryLimit }
    // RabbitMQ lets a positive argument override a policy's -1, which means no limit.
    let hasPolicy = [queue.policy, queue.operatorPolicy].contains { $0["delivery-limit"] != nil }
    return hasPolicy ? nil : deliveryLimit
  }

  /// The defaults for a real broker.
  ///
  /// From RabbitMQ 4.0 on, a quorum queue drops a message after 20 redeliveries, which checkers
  /// would count as a loss. Earlier versions get no limit, because there it changes the position of
  /// requeued messages.
  package static func suiting(_ system: SystemDescription) -> QueueDefaults {
    let hasLimit = BrokerRelease(system.version)?.has(.defaultDeliveryLimit) == true
    guard system.name.contains("rabbitmq"), hasLimit else { return explicitType }
    return QueueDefaults(namesClassicType: true, deliveryLimit: 1_000_000_000)
  }
}
