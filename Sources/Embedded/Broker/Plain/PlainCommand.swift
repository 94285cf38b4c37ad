import Environment

/// What channels, policies and time ask of a plain queue.
package enum PlainCommand: Hashable, Sendable {
  /// Publish `sequence` of a session, by which it is confirmed or refused.
  case publish(
    SessionID, sequence: UInt64, payload: [UInt8], isPersistent: Bool, timeToLive: Duration?)
  /// A new consumer, which holds at most `prefetch` messages; 0 stands for any number. An exclusive
  /// one is alone, or refused.
  case consume(ConsumerID, prefetch: UInt32, priority: Int32, isExclusive: Bool = false)
  /// A consumer's new prefetch.
  case setPrefetch(ConsumerID, UInt32)
  /// No more deliveries for a consumer; it keeps what it holds.
  case cancel(ConsumerID)
  /// One message, which the getter then holds as a consumer does.
  case get(ConsumerID)
  /// Deliveries that were acknowledged. What is no longer held is passed over, in all three.
  case settle(ConsumerID, ClosedRange<UInt64>)
  /// Deliveries that are to be handed out again.
  case giveBack(ConsumerID, ClosedRange<UInt64>)
  /// Deliveries that were rejected for good.
  case discard(ConsumerID, ClosedRange<UInt64>)
  /// Drops all that waits, for a client that asked for it.
  case purge(SessionID)
  /// A channel is closed, or the connection to its node is lost.
  case close(SessionID)
  /// Other limits, from a policy.
  indirect case configure(QueueLimits)
  /// Somebody declared the queue again, which counts as use.
  case touch
  /// Time has passed: `PlainQueue.nextTimeout` is due.
  case timeout
}
