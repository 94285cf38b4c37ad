import AMQP
import ClientLogic
import Harness
import Operations
import Testing

@testable import Sessions

/// Automatic acks and transient messages in AMQP.
@Suite struct TrafficTranslationTests {
  private static let message = MessageID(client: ClientID(1), sequence: 9)

  @Test func aSessionSetsNoAckAndTheDeliveryMode() {
    let body = MessageBody(nonce: 5, isTransient: true)
    var translation = SessionTranslation(body: body, noAck: true)
    var made: [ChannelCommand] = []
    translation.translate(.get(OperationID(0), queue: "q"), into: &made)
    translation.translate(.consume(OperationID(1), queue: "q", prefetch: 0), into: &made)
    translation.translate(
      .publish(OperationID(2), queue: "q", message: Self.message, bytes: 40), into: &made)
    var properties = MessageProperties.of(Self.message)
    properties.deliveryMode = 1
    let publication = Publication(
      routingKey: "q", properties: properties, body: body.encode(Self.message, bytes: 40))
    let request = ConsumeRequest(queue: "q", consumerTag: "stoat", noAck: true)
    #expect(
      made.map(\.operation) == [
        .get(queue: "q", noAck: true), .qos(prefetchCount: 0), .consume(request),
        .publish(publication),
      ])
  }

  @Test(arguments: [true, false], [true, false])
  func aChangedDeliveryModeIsADefect(published: Bool, received: Bool) {
    let body = MessageBody(nonce: 5, isTransient: published)
    let receipt = SessionReceipt(
      tag: 1, redelivered: false,
      properties: MessageProperties.of(Self.message, isTransient: received),
      body: body.encode(Self.message, bytes: 40), recognisedBy: body)
    #expect(receipt.defects.contains(.properties) == (published != received))
  }
}
