import AMQP
import AMQPServer

/// Messages as they stand in the payload of a queue.
extension WireWriter {
  mutating func message(_ message: BrokerMessage) {
    text(message.exchange)
    text(message.routingKey)
    let start = count
    do throws(WireError) {
      try message.properties.encode(into: &self)
    } catch {
      // They came in over the wire or were made here, and can be put there again.
      truncate(to: start)
      short(0)
    }
    octets(message.body)
  }
}

extension QueuedMessage {
  /// The size of the body; that of the payload if it holds no message.
  var bodySize: Int {
    guard payload.count >= QueueOrder.messageOffset else { return payload.count }
    var reader = WireReader(payload, in: QueueOrder.messageOffset..<payload.count)
    guard (try? reader.text()) != nil, (try? reader.text()) != nil,
      (try? BasicProperties(from: &reader)) != nil
    else { return payload.count }
    return reader.remaining
  }
}

extension BrokerMessage {
  /// The message in a payload; nil if there is none.
  convenience init?(payload: [UInt8]) {
    guard payload.count >= QueueOrder.messageOffset else { return nil }
    var reader = WireReader(payload, in: QueueOrder.messageOffset..<payload.count)
    guard let exchange = try? reader.text(), let routingKey = try? reader.text(),
      let properties = try? BasicProperties(from: &reader)
    else { return nil }
    self.init(
      exchange: exchange, routingKey: routingKey, properties: properties,
      body: Array(payload[reader.position...]))
  }

  /// How long the message may wait, as its publisher said in whole milliseconds.
  var timeToLive: Duration? {
    properties.expiration.flatMap { Int64($0) }.map { .milliseconds(max(0, $0)) }
  }
}
