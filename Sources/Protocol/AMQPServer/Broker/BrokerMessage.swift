package import AMQP

/// A published message: one immutable object that queues, replicas and sockets refer to.
///
/// It is a class because every queue, journal and consumer holds the same message; a reference of
/// eight bytes is all that each of them pays.
package final class BrokerMessage: Sendable {
  /// The exchange that it was published to.
  package let exchange: String
  /// The key that it was published with.
  package let routingKey: String
  /// The properties, as published.
  package let properties: BasicProperties
  /// The body.
  package let body: [UInt8]

  /// A message.
  package init(exchange: String, routingKey: String, properties: BasicProperties, body: [UInt8]) {
    self.exchange = exchange
    self.routingKey = routingKey
    self.properties = properties
    self.body = body
  }
}

/// By what a broker knows a message that it handed to a channel; it comes back in `settle`.
///
/// All three numbers are the broker's own: a connection keeps them beside the delivery tag and
/// never looks at them.
package struct DeliveryHandle: Hashable, Sendable {
  /// The queue.
  package var queue: UInt32
  /// The consumer; whatever the broker likes for `basic.get`.
  package var consumer: UInt32
  /// The message in that queue, or of that consumer.
  package var number: UInt64

  /// A handle.
  package init(queue: UInt32, consumer: UInt32, number: UInt64) {
    self.queue = queue
    self.consumer = consumer
    self.number = number
  }
}

/// A message on its way from a queue to a client.
package struct BrokerDelivery: Sendable {
  /// What an acknowledgement will name.
  package var handle: DeliveryHandle
  /// The message.
  package var message: BrokerMessage
  /// Whether a client may have seen it before.
  package var isRedelivered: Bool
  /// How often it came back, sent as the header `x-delivery-count`; nil for no header.
  package var deliveryCount: Int64?

  /// A delivery.
  package init(
    handle: DeliveryHandle, message: BrokerMessage, isRedelivered: Bool = false,
    deliveryCount: Int64? = nil
  ) {
    self.handle = handle
    self.message = message
    self.isRedelivered = isRedelivered
    self.deliveryCount = deliveryCount
  }
}
