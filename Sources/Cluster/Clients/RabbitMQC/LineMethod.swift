import AMQP

/// A method for the broker, on the session's only channel.
enum LineMethod: Hashable, Sendable {
  case openChannel
  case selectConfirms
  /// Through the default exchange, mandatory; of the properties only what `MessageProperties` has.
  case publish(queue: String, properties: BasicProperties, body: [UInt8])
  case get(queue: String, noAck: Bool = false)
  case limitPrefetch(UInt16)
  case consume(
    queue: String, noAck: Bool = false, tag: String = RabbitMQMachine.consumerTag,
    arguments: FieldTable = [:])
  case cancel(consumerTag: String)
  case closeChannel
  case declare(QueueDeclaration)
  case deleteQueue(String)
  /// To `FanOutExchange`.
  case bind(queue: String, key: String)
  /// As `publish`, through `FanOutExchange`.
  case publishToExchange(key: String, properties: BasicProperties, body: [UInt8])
  case ack(tag: UInt64, multiple: Bool)
  case nack(tag: UInt64, multiple: Bool, requeue: Bool)
  case reject(tag: UInt64)
  /// The answer to a channel.close of the broker.
  case acceptClose
  /// The answer to a channel.flow of the broker.
  case acceptFlow(active: Bool)
  /// The answer to a basic.cancel of the broker.
  case acceptCancel(consumerTag: String)
}

/// What a line tells its session.
enum LineReport: Hashable, Sendable {
  /// Connected and logged in; the channel is not open yet.
  case connected
  /// A method of the session's channel.
  case received(LineAnswer)
  /// The broker broke the protocol in a way that leaves the stream of frames intact; the session
  /// has to close.
  case violation(WireError)
  /// The connection is gone. Nothing follows.
  case ended(LossReason)
}

/// What the broker says on the session's channel; contents are whole.
enum LineAnswer: Hashable, Sendable {
  case channelOpened
  case confirmsSelected
  case prefetchLimited
  case consuming
  /// basic.cancel-ok.
  case cancelAccepted
  /// channel.close-ok.
  case closeAccepted
  case declared(ready: UInt32, consumers: UInt32)
  case queueDeleted
  case bound
  case empty
  case message(LineMessage)
  case delivery(LineMessage)
  case returned(ReturnArguments, body: [UInt8])
  case confirm(tag: UInt64, multiple: Bool, nacked: Bool)
  case cancelled(consumerTag: String, isAnswered: Bool)
  case flow(active: Bool)
  case channelClosed(CloseNotice)
}

/// A message that was got or pushed.
struct LineMessage: Hashable, Sendable {
  var tag: UInt64
  var redelivered: Bool
  /// Only what `MessageProperties` has.
  var properties: BasicProperties
  var body: [UInt8]
}
