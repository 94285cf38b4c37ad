import Judging

/// A broker and its version, as a table of claims names them.
package struct BrokerName: Hashable, Sendable {
  private static let rabbitMQ = "rabbitmq"

  /// As files store it, such as `rabbitmq 3.13.7`.
  package let stored: String

  package init(_ stored: String) { self.stored = stored }

  package var isRabbitMQ: Bool { stored.lowercased().hasPrefix(Self.rabbitMQ) }

  /// Empty unless it is RabbitMQ.
  package var version: String {
    isRabbitMQ ? String(stored.dropFirst(Self.rabbitMQ.count + 1)) : ""
  }

  /// Such as `RabbitMQ 3.13.7` or `the simulator`.
  package var text: String {
    isRabbitMQ ? "RabbitMQ" + stored.dropFirst(Self.rabbitMQ.count) : RunIdentity.systemText(stored)
  }

  /// One word, such as `3.13.7` or `simulator`.
  package var brief: String {
    text.split(separator: " ").dropFirst().first.map(String.init) ?? text
  }
}
