/// What a broker tells a connection.
///
/// Whatever names a channel that has ended meanwhile is ignored: the broker has been told
/// `closeChannel` and gives back by itself what that channel held.
package enum BrokerReply: Sendable {
  /// The answer to the open question of the channel.
  case answered(ChannelID, number: UInt64, BrokerAnswer)
  /// No to a question or to a publish; the channel or the connection ends, as the code says.
  case refused(ChannelID, number: UInt64, Refusal)
  /// The publishes of this range are safe, or not taken; in any order, each number once.
  case settled(ChannelID, ClosedRange<UInt64>, isAccepted: Bool)
  /// A mandatory message that no queue took; before it is settled.
  case returned(ChannelID, BrokerMessage)
  /// A message for a consumer.
  ///
  /// All that comes is sent. So that a client that reads slowly costs no more than it may, a broker
  /// hands over some dozens of messages at a time, and hears `deliveries` before it goes on.
  case delivered(ChannelID, consumer: UInt32, BrokerDelivery)
  /// The broker ended a consumer, because its queue is gone.
  case consumerEnded(ChannelID, consumer: UInt32)
  /// The broker is short of memory or disk: publishers have to wait.
  case blocked(reason: String)
  /// Publishers may go on.
  case unblocked
  /// Queues take less than the connection publishes, or enough again: it is not read meanwhile.
  case flow(isActive: Bool)
  /// The connection has to end.
  case closed(Refusal)
}

/// The answers to questions.
package enum BrokerAnswer: Sendable {
  /// Yes, or done.
  case done
  /// The queue with its ready messages and consumers.
  case queue(name: String, messages: UInt32, consumers: UInt32)
  /// How many messages were purged or deleted.
  case count(UInt32)
  /// A message, and how many stay ready in its queue.
  case message(BrokerDelivery, remaining: UInt32)
  /// The queue has no ready message.
  case empty
}
