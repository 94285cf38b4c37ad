/// What is fixed for a queue when it is declared.
package struct QuorumSettings: Hashable, Sendable {
  /// Whether only one consumer at a time gets messages, the others being its reserve.
  package var hasSingleActiveConsumer = false
  /// The delivery limit of a queue that has none of its own; nil in RabbitMQ 3, 20 in RabbitMQ 4.
  package var defaultDeliveryLimit: Int?

  /// As RabbitMQ 3 has it.
  package init() {}
}
