/// The arguments of a basic.consume with a chosen consumer tag or priority.
package struct Subscription: Hashable, Sendable {
  /// The name of the queue.
  package var queue: String
  /// The consumer tag.
  package var tag: String
  /// The prefetch to set first; nil keeps the channel's, which saves a round trip.
  package var prefetch: Int?
  /// The value of `x-priority`; nil sends none.
  package var priority: Int32?
  /// Where to attach to a stream, with 0 for its first message; nil for a queue.
  package var offset: Int?

  /// A subscription.
  package init(queue: String, tag: String, prefetch: Int?, priority: Int32? = nil) {
    self.queue = queue
    self.tag = tag
    self.prefetch = prefetch
    self.priority = priority
  }
}
