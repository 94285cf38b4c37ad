import AMQPServer
import DequeModule

/// A channel, as the broker sees it; it outlives the client's channel until all queues know that
/// it is closed.
struct ChannelSession: Sendable {
  /// A message that waits until the client can take it.
  struct Waiting: Sendable {
    var queue: UInt32
    /// Its consumer on the link and on the channel.
    var number: UInt32
    var consumer: UInt32
    var noAck: Bool
    var queueType: QueueType
    var message: HandedMessage
  }

  /// A publish that went to several queues.
  struct Spread: Sendable {
    var left: Int
    var isAccepted = true
  }

  /// A transaction that waits for its publishes.
  struct Commit: Sendable {
    var question: Question
    var left: Int
    var isAccepted = true
  }

  /// Publishes of transactions have numbers with this bit.
  static let commitBit: UInt64 = 1 << 63

  let id: SessionID
  /// Nil for the node's own session, which publishes dead letters.
  let client: ClientLink?
  let channel: ChannelID
  var links: [QueueLink] = []
  var pastLinks = PastLinks()
  var backlog: Deque<Waiting> = []
  var spread: [UInt64: Spread] = [:]
  var commit: Commit?
  var lastCommitted: UInt64 = 0
  /// Whether the client was told no: what it sent before it heard that does not count.
  var isRefused = false
  var isClosed = false
  /// The limit for all consumers together; 0 for none.
  var prefetch: UInt16 = 0
  /// How many messages the client has not settled.
  var held = 0

  func link(to queue: UInt32) -> Int? {
    links.firstIndex { $0.queue == queue }
  }

  /// The place of the next message that the client may have. What a common limit holds back waits
  /// here and not in its queue.
  var nextPlace: Int? {
    if prefetch == 0 || held < prefetch { return backlog.isEmpty ? nil : 0 }
    return backlog.firstIndex(where: \.noAck)
  }

  mutating func takeNext() -> Waiting? {
    guard let place = nextPlace else { return nil }
    let next = place == 0 ? backlog.removeFirst() : backlog.remove(at: place)
    if !next.noAck { held += 1 }
    return next
  }
}
