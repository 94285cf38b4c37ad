import AMQP
import AMQPServer

/// What exists can be declared again only as it is.
extension Catalogue.Queue {
  private static let fixedArguments = [
    "x-queue-type", "x-message-ttl", "x-expires", "x-max-length", "x-max-length-bytes",
    "x-overflow", "x-dead-letter-exchange", "x-dead-letter-routing-key",
    "x-dead-letter-strategy", "x-single-active-consumer", "x-delivery-limit", "x-max-priority",
  ]

  /// Throws unless `connection` may use the queue.
  func checkAccess(of connection: SessionID) throws(Refusal) {
    if let owner, owner != connection { throw .locked(.queue(name, in: "/")) }
  }

  /// Throws unless the queue is what a declaration asks for.
  func check(_ other: QueueDeclaration, by connection: SessionID?) throws(Refusal) {
    let resource = ResourceName.queue(name, in: "/")
    if owner != nil, owner != connection { throw .locked(resource) }
    let flags = [
      ("durable", other.durable, declaration.durable),
      ("exclusive", other.exclusive, declaration.exclusive),
      ("auto_delete", other.autoDelete, declaration.autoDelete),
    ]
    for (name, received, current) in flags where received != current {
      throw .inequivalent(
        name, of: resource, received: "'\(received)'", current: "'\(current)'")
    }
    for name in Self.fixedArguments {
      let (received, current) = (other.arguments[name], declaration.arguments[name])
      if received == current || received?.integer != nil && received?.integer == current?.integer {
        continue
      }
      // A plain queue may say what it is, or say nothing.
      let isPlain = [received, current].allSatisfy { $0?.text ?? "classic" == "classic" }
      if name == "x-queue-type", isPlain { continue }
      throw .inequivalent(
        name, of: resource, received: Refusal.written(received), current: Refusal.written(current))
    }
  }
}

extension Catalogue.Exchange {
  func check(_ other: ExchangeDeclaration) throws(Refusal) {
    let resource = ResourceName.exchange(name, in: "/")
    let values = [
      ("type", other.type, declaration.type),
      ("durable", "\(other.durable)", "\(declaration.durable)"),
      ("auto_delete", "\(other.autoDelete)", "\(declaration.autoDelete)"),
      ("internal", "\(other.isInternal)", "\(declaration.isInternal)"),
    ]
    for (name, received, current) in values where received != current {
      throw .inequivalent(
        name, of: resource, received: "'\(received)'", current: "'\(current)'")
    }
    let key = "alternate-exchange"
    let (received, current) = (other.arguments[key], declaration.arguments[key])
    guard received != current else { return }
    throw .inequivalent(
      key, of: resource, received: Refusal.written(received), current: Refusal.written(current))
  }
}
