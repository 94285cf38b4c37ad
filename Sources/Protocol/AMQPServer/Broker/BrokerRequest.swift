package import AMQP

/// One opening of a channel on one connection.
///
/// Clients use the numbers of closed channels again; the generation tells what still comes for an
/// earlier one. Number 0 is the connection itself.
package struct ChannelID: Hashable, Sendable {
  /// The number on the wire.
  package var number: UInt16
  /// Counts the channels that the connection opened, from 1.
  package var generation: UInt32

  /// The connection itself.
  package static let connection = ChannelID(number: 0, generation: 0)
}

/// What a connection asks of the broker, or tells it.
///
/// **Order.** A command is a *question*, which the broker answers once (`answered` or `refused`,
/// whenever it can), or a *notice*, which has no answer.
///
/// - The commands of one channel take effect in the order in which they come.
/// - A channel has at most one open question. What its client sends meanwhile waits here, so that
///   a declaration that takes a while is over before the publishes behind it are heard of.
/// - Channels know nothing of each other: the broker answers them in any order.
/// - Once the broker has refused something of a channel, it ignores what else comes for that
///   channel until `closeChannel` or `closeConnection`: it was sent before the refusal was heard.
/// - `closeChannel` is the last command of a channel; `closeConnection` is the last of all, comes
///   exactly once whatever happened, and stands for the `closeChannel` of every channel left.
package struct BrokerRequest: Sendable {
  /// Who asks.
  package var channel: ChannelID
  /// Rises over the whole connection; an answer names it.
  package var number: UInt64
  /// What.
  package var command: BrokerCommand
}

/// The commands; in the arguments of AMQP's methods `noWait` means nothing here.
package enum BrokerCommand: Sendable {
  /// Question: may this user come in?
  case logIn(user: String, password: [UInt8])
  /// Question: does the virtual host exist, and may the user use it?
  case openVirtualHost(String, user: String)
  /// Question: give back what the connection holds, end its consumers, drop its exclusive queues.
  case closeConnection
  /// Notice: whether consumers of this connection may get messages now; at first they may.
  case deliveries(isActive: Bool)

  /// Notice: a channel begins.
  case openChannel
  /// Question: end its consumers and give back what it holds unacknowledged.
  case closeChannel
  /// Notice: route a message; settled by number if it has one, and may be refused.
  case publish(BrokerPublish)
  /// Notice: messages that clients had are done with; in the order of their delivery.
  case settle([DeliveryHandle], Settlement)
  /// Question: all of these `publish` and `settle` together (`tx.commit`).
  case commit([BrokerCommand])

  /// Question.
  case declareExchange(ExchangeDeclaration)
  /// Question.
  case deleteExchange(String, ifUnused: Bool)
  /// Question.
  case bindExchange(ExchangeBinding)
  /// Question.
  case unbindExchange(ExchangeBinding)
  /// Question, answered by `queue`; an empty name asks for one.
  case declareQueue(QueueDeclaration)
  /// Question, answered by `count`.
  case deleteQueue(String, ifUnused: Bool, ifEmpty: Bool)
  /// Question, answered by `count`.
  case purgeQueue(String)
  /// Question.
  case bindQueue(QueueBinding)
  /// Question.
  case unbindQueue(QueueBinding)
  /// Question, answered by `message` or `empty`.
  case get(queue: String, noAck: Bool)
  /// Question; messages may follow the answer.
  case consume(BrokerSubscription)
  /// Question; no message follows the answer. What the consumer holds stays with the channel.
  case cancel(consumer: UInt32)
  /// Question: at most so many messages unacknowledged on the whole channel; 0 for no limit.
  case limitChannel(prefetch: UInt16)
}

/// A message to route.
package struct BrokerPublish: Sendable {
  /// The message.
  package var message: BrokerMessage
  /// Whether it comes back to the client if no queue takes it.
  package var isMandatory: Bool
  /// The number to settle it by, from 1 without gaps on each channel; nil if nobody waits for that.
  package var sequence: UInt64?
}

/// A consumer to be.
package struct BrokerSubscription: Sendable {
  /// Its number on the channel, by which deliveries name it; from 1, never used again.
  package var consumer: UInt32
  /// Queue, tag and flags; queue and tag are never empty.
  package var request: ConsumeRequest
  /// How many messages it may hold unacknowledged; 0 for no limit.
  package var prefetch: UInt16
}

/// What became of messages that a client had.
package enum Settlement: Hashable, Sendable {
  /// Done: forget them.
  case accept
  /// Not done: back into the queue.
  case requeue
  /// Not wanted: dead-letter or drop them.
  case discard
}
