import AMQP
import AMQPServer

/// Sender-selected distribution: the headers `CC` and `BCC` list additional routing keys.
///
/// Queues store `BCC`, because a dead letter is routed by it again. It is removed on the way to a
/// client.
extension BrokerMessage {
  /// The message as clients see it.
  var withoutBCC: BrokerMessage {
    guard properties.headers?["BCC"] != nil else { return self }
    var visible = properties
    visible.headers?.entries.removeAll { $0.name == "BCC" }
    return BrokerMessage(
      exchange: exchange, routingKey: routingKey, properties: visible, body: body)
  }

  /// Throws if `CC` or `BCC` is not an array.
  func checkRoutingHeaders() throws(Refusal) {
    guard let headers = properties.headers else { return }
    for entry in headers.entries where entry.name == "CC" || entry.name == "BCC" {
      if case .array = entry.value { continue }
      throw Refusal(
        ReplyCode.preconditionFailed,
        "invalid message: {unacceptable_type_in_header,\"\(entry.name)\",\(entry.value.typeName)}")
    }
  }
}
