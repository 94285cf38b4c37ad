import Environment
import Operations

/// Recognises a retry in which a consumer publishes a copy of a message and rejects the original.
/// A copy has the same body or the same `message_id`.
struct RetryCopies {
  /// A publisher may have sent one message so often. A value that is more common identifies none.
  private static let maxAttempts = 3
  /// A copy on another connection may reach the proxy after the rejection.
  private static let reordering = Duration.milliseconds(100)

  /// By the digests of the rejected messages.
  private var copies: [UInt64: [(id: MessageID, program: Int, at: Instant)]] = [:]
  private var originals: [UInt64: Int] = [:]
  private var taken: Set<MessageID> = []

  init(_ history: MessageTrails) {
    for trail in history.trails where trail.wasDiscarded {
      for digest in Self.digests(of: trail) { originals[digest] = 0 }
    }
    if originals.isEmpty { return }
    var lastOriginals: [UInt64: Instant] = [:]
    for trail in history.trails where trail.isConfirmed || trail.wasSeen {
      let (publisher, at) = (history.program(of: trail.id.client), trail.publishedAt)
      for digest in Self.digests(of: trail) where originals[digest] != nil {
        if trail.wasPublishedWhileHolding {
          copies[digest, default: []].append((trail.id, publisher, at))
        } else if lastOriginals.updateValue(at, forKey: digest) != at {
          // One publish to several queues counts once.
          originals[digest, default: 0] += 1
        }
      }
    }
  }

  private static func digests(of trail: MessageTrail) -> [UInt64] {
    trail.facts.map { [$0.bodyDigest, $0.messageIDDigest].filter { $0 != 0 } } ?? []
  }

  /// Whether a copy arrived that the consumer published while it held the message. Each copy
  /// explains one rejection.
  mutating func take(copyOf trail: MessageTrail, rejectedFrom queue: QueueID) -> Bool {
    let visit = trail[queue]
    let copy = Self.digests(of: trail).filter { originals[$0, default: 0] <= Self.maxAttempts }
      .flatMap { copies[$0] ?? [] }
      .first {
        $0.id != trail.id && !taken.contains($0.id) && $0.program == visit.consumer.map(Int.init)
          && visit.deliveredAt <= $0.at && $0.at <= visit.settledAt + Self.reordering
      }
    return copy.map { taken.insert($0.id).inserted } ?? false
  }
}
