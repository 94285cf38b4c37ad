/// What a quorum queue's log holds. All replicas apply the same commands in the same order.
///
/// Sessions send again what was not answered when the leader changed, so a command may be there
/// twice; the second has no further effect.
package enum QuorumCommand: Hashable, Sendable {
  /// A session wants to use the queue; before this it cannot.
  case open(SessionID)
  /// Publish `sequence` of a session, which counts them from 1.
  case enqueue(SessionID, sequence: UInt64, payload: [UInt8], timeToLive: Duration?)
  /// A new consumer, which holds at most `prefetch` messages; 0 stands for 2000.
  case consume(ConsumerID, prefetch: UInt32, priority: Int32)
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
  /// A channel is closed. It is the last that its node sends for it.
  case close(SessionID)
  /// The connection to a node is lost; its channels may live on.
  case nodeDown(UInt32)
  /// The connection to a node is back.
  case nodeUp(UInt32)
  /// A node has left the cluster, with all its channels.
  case nodeRemoved(UInt32)
  /// Other limits, from a policy.
  indirect case configure(QueueLimits)
  /// Somebody declared the queue again, which counts as use.
  case touch
  /// Time has passed: `QuorumQueue.nextTimeout` is due.
  case timeout
  /// Dead letters that have arrived wherever they had to go.
  case deadLettersConfirmed(ClosedRange<UInt64>)
  /// From here on, priorities choose the single active consumer. It is a command because stored
  /// logs must replay under the rule that they were written with.
  case activateByPriority
}
