package import AMQP
import ClientLogic
package import Harness
package import Operations

/// The properties of every test message, which brokers have to hand on as they are.
package enum MessageProperties {
  /// The type of every test message.
  package static let type = "stoat"
  /// The header that repeats the message id; brokers add headers of their own beside it.
  package static let header = "stoat-message"

  /// Those of a message: its delivery mode, and its id as message id and in a header.
  package static func of(_ message: MessageID, isTransient: Bool = false) -> BasicProperties {
    let name = message.description
    var properties = BasicProperties.persistent
    if isTransient { properties.deliveryMode = 1 }
    properties.type = type
    properties.messageID = name
    properties.headers = [header: .longString(LongString(name))]
    return properties
  }

  /// Whether they lack or differ in what `message` was published with.
  package static func differ(
    _ properties: BasicProperties, of message: MessageID, isTransient: Bool = false
  ) -> Bool {
    let name = message.description
    return properties.isPersistent == isTransient || properties.type != type
      || properties.messageID != name
      || properties.headers?[header] != .longString(LongString(name))
  }
}

extension SessionReceipt {
  /// What was received with this body and these properties.
  package init(
    tag: UInt64, redelivered: Bool, properties: BasicProperties, body: [UInt8],
    recognisedBy bodies: MessageBody
  ) {
    var (message, defects) = bodies.decode(body)
    if message != .foreign,
      MessageProperties.differ(properties, of: message, isTransient: bodies.isTransient)
    {
      defects.insert(.properties)
    }
    self.init(tag: tag, message: message, redelivered: redelivered, defects: defects)
    offset = properties.headers?["x-stream-offset"]?.integer.map { Int($0) }
  }
}
