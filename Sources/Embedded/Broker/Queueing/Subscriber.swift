import DequeModule

/// A consumer or a getter, with what it holds.
struct Subscriber: Sendable {
  enum Status: UInt8, Sendable {
    /// It gets messages.
    case up
    /// The connection to its node is lost; it may still be there.
    case suspected
    /// It gets nothing more and is there only for what it holds.
    case cancelled
  }

  let id: ConsumerID
  var priority: Int32
  var prefetch: UInt32
  var status = Status.up
  /// The lowest becomes the single active one.
  var rank: UInt64
  /// Whether it stands in the line of those that are to be served.
  var isInLine = false
  var held = HeldMessages()

  static let unlimitedPrefetch: UInt32 = 2000
  static func bounded(_ prefetch: UInt32) -> UInt32 { prefetch == 0 ? unlimitedPrefetch : prefetch }
}

/// The consumers of one priority that can take a message, the next one first.
struct ServiceLine: Hashable, Sendable {
  let priority: Int32
  var consumers: Deque<ConsumerID> = []
}

/// A channel that publishes to the queue or consumes from it.
struct QuorumSession: Hashable, Sendable {
  let id: SessionID
  var nextPublish: UInt64 = 1
  var nextConsumer: UInt32 = 1
}
