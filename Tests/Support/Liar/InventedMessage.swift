import AMQP
import Harness
import Operations
import Sessions

/// A message of a run that nobody has published, in every other respect like those that were.
struct InventedMessage {
  /// How far its number is beyond that of the message that it resembles.
  static let distance: UInt32 = 10_000_000
  var content: Content

  /// One like this; nil if that is not of a run.
  init?(like content: Content) {
    guard content.body.count >= MessageBody.minimumBytes else { return nil }
    let nonce = content.body[4..<12].reduce(0) { $0 << 8 | UInt64($1) }
    let bodies = MessageBody(nonce: nonce)
    let (message, defects) = bodies.decode(content.body)
    guard message != .foreign, defects.isEmpty else { return nil }
    let invented = MessageID(
      client: message.client, sequence: message.sequence + Self.distance)
    self.content = content
    self.content.body = bodies.encode(invented, bytes: content.body.count)
    self.content.properties = MessageProperties.of(invented)
  }
}
