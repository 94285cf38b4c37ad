/// A policy as RabbitMQ has them. The cluster agrees on it and keeps it; no queue heeds one yet.
package struct Policy: Hashable, Sendable {
  /// By what it is replaced and cleared.
  package var name: String
  /// The regular expression for the names of queues.
  package var pattern: String
  /// Of those that match a queue the highest counts.
  package var priority: Int32
  /// What it asks for, as the text of a JSON object.
  package var definition: String

  /// A policy.
  package init(name: String, pattern: String, priority: Int32, definition: String) {
    self.name = name
    self.pattern = pattern
    self.priority = priority
    self.definition = definition
  }
}
