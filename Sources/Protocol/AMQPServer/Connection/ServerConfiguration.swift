package import AMQP
internal import Environment

/// What a connection offers its client, and the bounds that it holds whatever the client sends.
package struct ServerConfiguration: Sendable {
  /// What `connection.start` says about the broker.
  package var properties = Self.rabbitProperties
  /// What `connection.tune` proposes; channels and frames are also upper bounds.
  package var limits = ConnectionLimits()
  /// From the transport to `connection.open-ok`.
  package var handshakeTimeout: Duration = .seconds(10)
  /// From a close to its answer, by the client or by the broker.
  package var closeTimeout: Duration = .seconds(10)
  /// How long a client may take nothing of what waits for it.
  package var sendTimeout: Duration = .seconds(30)
  /// How long a client may hold a message unacknowledged; `.zero` for ever.
  package var acknowledgementTimeout: Duration = .seconds(1800)
  /// The largest body of a message.
  package var maximumMessageSize = 128 << 20
  /// All bodies of one connection that are unfinished, or wait for `tx.commit`.
  package var maximumUnfinishedBytes = 256 << 20
  /// Frames that the broker has not answered, or that wait for that; beyond it reading pauses.
  package var maximumWaitingBytes = 1 << 20
  /// Bytes that the client has not taken; beyond it reading and deliveries pause.
  package var maximumOutgoingBytes = 4 << 20
  /// Consumers of the connection.
  package var maximumConsumers = 4096
  /// Unacknowledged messages of the connection; beyond it deliveries pause and gets are refused.
  package var maximumUnacknowledged = 1 << 20
  /// Unconfirmed publishes of the connection; beyond it reading pauses.
  package var maximumUnconfirmed = 1 << 18
  /// Deliberate bugs.
  package var planted: PlantedChannelBugs = []

  /// The defaults; set what differs.
  package init() {}

  /// Clients choose their ways by product and version, so it says what it behaves like.
  package static let rabbitProperties: FieldTable = [
    "capabilities": .table([
      "publisher_confirms": true,
      "exchange_exchange_bindings": true,
      "basic.nack": true,
      "consumer_cancel_notify": true,
      "connection.blocked": true,
      "consumer_priorities": true,
      "authentication_failure_close": true,
      "per_consumer_qos": true,
      "direct_reply_to": true,
    ]),
    "product": "RabbitMQ",
    "version": "3.10.8",
    "platform": "Stoat",
  ]
}
