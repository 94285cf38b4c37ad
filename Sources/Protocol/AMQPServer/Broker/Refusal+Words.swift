package import AMQP

/// A queue or an exchange as RabbitMQ names it in its texts: `queue 'a' in vhost '/'`.
package struct ResourceName: Hashable, Sendable, CustomStringConvertible {
  /// The text.
  package var description: String

  /// A queue.
  package static func queue(_ name: String, in virtualHost: String) -> ResourceName {
    ResourceName(description: "queue '\(name)' in vhost '\(virtualHost)'")
  }

  /// An exchange.
  package static func exchange(_ name: String, in virtualHost: String) -> ResourceName {
    ResourceName(description: "exchange '\(name)' in vhost '\(virtualHost)'")
  }
}

/// What only a broker can find, in the words of RabbitMQ 3.10: clients and their tests read them.
extension Refusal {
  /// A queue or an exchange that does not exist (404).
  package static func missing(_ resource: ResourceName) -> Refusal {
    Refusal(ReplyCode.notFound, "no \(resource)")
  }

  /// A durable queue whose only node is away (404).
  package static func homeIsDown(_ queue: ResourceName, node: String) -> Refusal {
    Refusal(
      ReplyCode.notFound,
      "home node '\(node)' of durable \(queue) is down or inaccessible")
  }

  /// A virtual host that does not exist (530).
  package static func missingVirtualHost(_ name: String) -> Refusal {
    Refusal(ReplyCode.notAllowed, "vhost \(name) not found")
  }

  /// A queue that is exclusive to another connection (405).
  package static func locked(_ queue: ResourceName) -> Refusal {
    Refusal(
      ReplyCode.resourceLocked,
      "cannot obtain exclusive access to locked \(queue). It could be originally declared on "
        + "another connection or the exclusive property value does not match that of the "
        + "original declaration.")
  }

  /// A consumer where an exclusive one is, or an exclusive one where others are (403).
  package static func exclusiveConsumer(_ queue: ResourceName) -> Refusal {
    Refusal(ReplyCode.accessRefused, "\(queue) in exclusive use")
  }

  /// A declaration that differs from what exists (406); values as `received(_:)` writes them.
  package static func inequivalent(
    _ argument: String, of resource: ResourceName, received: String, current: String
  ) -> Refusal {
    Refusal(
      ReplyCode.preconditionFailed,
      "inequivalent arg '\(argument)' for \(resource): received \(received) but current is "
        + current)
  }

  /// How the text of `inequivalent` writes an optional argument.
  package static func written(_ value: FieldValue?) -> String {
    switch value {
    case nil: "none"
    case .longString(let string)?: "the value '\(string.text ?? "")' of type 'longstr'"
    case .boolean(let flag)?: "the value '\(flag)' of type 'bool'"
    case let value?: "the value '\(value.integer ?? 0)' of type 'signedint'"
    }
  }

  /// A queue or an exchange that is used, where `if-unused` was asked (406).
  package static func inUse(_ resource: ResourceName) -> Refusal {
    Refusal(ReplyCode.preconditionFailed, "\(resource) in use")
  }

  /// A queue with messages, where `if-empty` was asked (406).
  package static func notEmpty(_ queue: ResourceName) -> Refusal {
    Refusal(ReplyCode.preconditionFailed, "\(queue) not empty")
  }

  /// A transaction of which a queue rejected a message (406).
  package static let partialTransaction = Refusal(
    ReplyCode.preconditionFailed, "partial tx completion")

  /// A new name under `amq.`; `kind` is `queue` or `exchange` (403).
  package static func reservedName(_ name: String, kind: String) -> Refusal {
    Refusal(
      ReplyCode.accessRefused, "\(kind) name '\(name)' contains reserved prefix 'amq.*'")
  }

  /// A publish to an exchange that only other exchanges may use (403).
  package static func internalExchange(_ exchange: ResourceName) -> Refusal {
    Refusal(ReplyCode.accessRefused, "cannot publish to internal \(exchange)")
  }

  /// `if-unused` for a quorum queue (540).
  package static func deletesQuorumQueueIfUnused(_ queue: ResourceName) -> Refusal {
    Refusal(
      ReplyCode.notImplemented,
      "cannot delete \(queue). queue.delete operations with if-unused flag set are not supported "
        + "by quorum queues")
  }

  /// `if-empty` for a quorum queue (540).
  package static func deletesQuorumQueueIfEmpty(_ queue: ResourceName) -> Refusal {
    Refusal(
      ReplyCode.notImplemented,
      "cannot delete \(queue). queue.delete operations with if-empty flag set are not supported "
        + "by quorum queues")
  }

  /// A consumer of a quorum queue on a channel with a global prefetch (540).
  package static func globalPrefetch(_ queue: ResourceName) -> Refusal {
    Refusal(ReplyCode.notImplemented, "\(queue) does not support global qos")
  }

  /// The broker stops, or an operator ends the connection (320).
  package static func forced(_ words: String) -> Refusal {
    Refusal(ReplyCode.connectionForced, words)
  }

  /// The broker failed, such as a quorum queue without its majority (541).
  package static func internalError(_ words: String) -> Refusal {
    Refusal(ReplyCode.internalError, words)
  }
}
