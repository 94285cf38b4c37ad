package import Harness
package import Operations

/// One client's connection to a broker: commands go in, events come out, nothing waits.
///
/// A session reconnects by itself until it is stopped. Each time its channel opens it enters a new
/// incarnation, counted from 1. All calls and events happen on one event loop.
package protocol BrokerSession: AnyObject {
  /// Begins to connect.
  func start()
  /// Hands over a command; its end arrives as an event, exactly once for each operation.
  func submit(_ command: SessionCommand)
  /// Closes the connection in order, within the session's own deadline.
  func stop()
  /// Lets `failover` choose the node of each connection attempt. Call it before `start`.
  func follow(_ failover: Failover)

  /// A session for another client, with a channel of its own on this connection; nil if the client
  /// library has one channel a connection. To be asked for before `start`.
  func addSession(report: @escaping (SessionEvent) -> Void) -> (any BrokerSession)?
}

extension BrokerSession {
  /// A session without its own connection moves with the one that it uses.
  package func follow(_ failover: Failover) {}

  /// One channel a connection.
  package func addSession(report: @escaping (SessionEvent) -> Void) -> (any BrokerSession)? { nil }
}

/// What a client asks of its session.
package enum SessionCommand: Hashable, Sendable {
  /// Publish to a queue through the default exchange: mandatory and confirmed.
  case publish(OperationID, queue: String, message: MessageID, bytes: Int)
  /// Get one message; the session's settings say whether it must be acknowledged.
  case get(OperationID, queue: String)
  /// Start a consumer; the session's settings say whether it acknowledges.
  case consume(OperationID, queue: String, prefetch: Int)
  /// Answer a delivery of this incarnation; dropped if the incarnation is gone.
  case settle(incarnation: UInt32, tag: UInt64, multiple: Bool, kind: SettlementKind)
  /// Declare a durable queue of this kind, whose dead letters go to the named queue.
  case declare(OperationID, queue: QueuePlan, deadLetters: String?)
  /// Declare a classic queue that does not survive its node.
  case declareTransient(OperationID, queue: QueuePlan, isExclusive: Bool)
  /// Delete a queue with its messages.
  case delete(OperationID, queue: String)
  /// Bind a queue to `FanOutExchange`.
  case bind(OperationID, queue: String, key: String)
  /// Publish to `FanOutExchange`: mandatory and confirmed.
  case publishToExchange(OperationID, key: String, message: MessageID, bytes: Int)
  /// A command of the routing workload.
  indirect case route(OperationID, RoutingCommand)
  /// Ask what the broker counts in a queue that is there.
  case count(OperationID, queue: String)
  /// Start a consumer with a chosen tag and priority.
  indirect case subscribe(OperationID, Subscription)
  /// Cancel the consumer with this tag; its unacknowledged deliveries can still be settled.
  case cancel(OperationID, tag: String)
  /// Cancel a consumer and start it again under its tag, both with `no-wait`. The second operation
  /// completes when the broker has taken both.
  indirect case resubscribe(cancel: OperationID, consume: OperationID, Subscription)
  /// Requeue all deliveries of this incarnation with basic.recover; `tag` is the latest of them.
  case recover(incarnation: UInt32, tag: UInt64)
  /// Commit or roll back the publishes of a transactional session.
  case endTransaction(OperationID, commits: Bool)
  /// Remove the ready messages of a queue; the outcome counts them as `ready`.
  case purge(OperationID, queue: String)
  /// Use this style from now on. It must precede the first connection.
  indirect case adopt(SessionStyle)
  /// Close the channel in order; the session then opens another.
  case closeChannel
  /// Close the connection in order; the session then reconnects.
  case closeConnection
  /// Drop the connection without a word, as a client that dies does; the session then reconnects.
  case drop
}

/// What a session reports.
package enum SessionEvent: Hashable, Sendable {
  /// A channel is open and confirms are on.
  case opened(incarnation: UInt32)
  /// The channel or its connection is gone; its deliveries can no longer be settled.
  case lost(incarnation: UInt32, reason: SessionLoss)
  /// The broker answered the orderly close of a session without confirms.
  case closeAnswered
  /// An attempt to open failed; the session will try again. The code is the broker's, if it gave
  /// one.
  case attemptFailed(reason: String, code: UInt16? = nil)
  /// An operation's first byte was handed to the connection; publishes carry their sequence number.
  case written(OperationID, incarnation: UInt32, sequence: UInt64)
  /// An operation ended.
  case completed(OperationID, SessionOutcome)
  /// A message was pushed.
  case delivered(incarnation: UInt32, SessionReceipt)
  /// A settlement was handed to the connection.
  case settled(incarnation: UInt32, tag: UInt64, multiple: Bool, kind: SettlementKind)
  /// The broker answered publishes.
  case answered(incarnation: UInt32, sequence: UInt64, multiple: Bool, positive: Bool)
  /// The broker returned a message as unroutable.
  case returned(incarnation: UInt32, MessageID)
  /// The broker cancelled the consumer.
  case consumerCancelled(incarnation: UInt32)
}

/// What a broker means that refuses something with a reply code of AMQP.
package enum Refusal {
  /// Whether it says that it will not, however often it is asked: an unknown virtual host (402,
  /// 530), no permission or a wrong password (403), nothing of that name (404), somebody else's
  /// (405), otherwise declared (406), not implemented (540).
  ///
  /// Of a cluster that is whole: a node that is down makes a broker say 404 as well.
  package static func isCertain(_ code: UInt16) -> Bool {
    switch code {
    case 402...406, 530, 540: true
    default: false
    }
  }
}

/// How an operation ended, in terms of the session.
package enum SessionOutcome: Hashable, Sendable {
  /// A publish was confirmed.
  case confirmed
  /// A get brought a message.
  case message(incarnation: UInt32, SessionReceipt)
  /// A get found nothing.
  case empty
  /// The broker said yes.
  case accepted
  /// The broker counted so many messages that can be delivered, and so many consumers.
  case counted(ready: Int, consumers: Int)
  /// It certainly did not happen.
  case failed(Failure)
  /// Nobody can tell; the text is for people.
  case indefinite(Doubt, String)
}

/// A received message in terms of the session.
package struct SessionReceipt: Hashable, Sendable {
  /// The channel's delivery tag.
  package var tag: UInt64
  /// The message, `foreign` if its body is not of this run.
  package var message: MessageID
  /// The broker's flag.
  package var redelivered: Bool
  /// How it differs from what was published.
  package var defects: MessageDefects
  /// The value of `x-stream-offset`; nil for a message from a queue.
  package var offset: Int?

  /// A received message.
  package init(
    tag: UInt64, message: MessageID, redelivered: Bool, defects: MessageDefects = []
  ) {
    self.tag = tag
    self.message = message
    self.redelivered = redelivered
    self.defects = defects
  }
}

/// What a router asks of its session, beyond the commands of other clients.
package enum RoutingCommand: Hashable, Sendable {
  case declareExchange(String, type: String)
  case deleteExchange(String)
  case declareTransient(String, RouterPlan.Lifetime)
  case set(RoutingTable.Binding, isBound: Bool, source: String, destination: String)
  case publish(MessageID, RoutingTable.Pattern, exchange: String)
}
