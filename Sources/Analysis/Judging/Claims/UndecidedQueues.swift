package import CanonicalJSON
import Harness

/// The queues in which a guarantee stayed unknown.
package struct UndecidedQueues: Hashable, Sendable {
  package var queues: Int
  /// Their confirmed messages that are not known to be delivered, dropped or lost. Only
  /// `at-least-once` counts them.
  package var messages: Int

  package init(queues: Int, messages: Int) {
    self.queues = queues
    self.messages = messages
  }

  /// Nil without queues.
  init?(_ queues: [QueueResult], in guarantee: Guarantee) {
    if queues.isEmpty { return nil }
    let messages = guarantee == .atLeastOnce ? queues.reduce(0) { $0 &+ $1.unaccounted } : 0
    self.init(queues: queues.count, messages: messages)
  }

  /// Their sum; nil without parts.
  package init?(adding parts: [UndecidedQueues]) {
    if parts.isEmpty { return nil }
    self.init(
      queues: parts.reduce(0) { $0 &+ $1.queues }, messages: parts.reduce(0) { $0 &+ $1.messages })
  }
}

extension UndecidedQueues: JSONRecord {
  package static let codec = JSONCodec<Self>.object { field in
    try Self(
      queues: field("queues", \.queues, .integer(in: 0...1_000_000_000_000)),
      messages: field("messages", \.messages, .integer(in: 0...1_000_000_000_000)))
  }
}
