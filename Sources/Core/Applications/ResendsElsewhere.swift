import Environment
import Operations

/// Recognises a resend by another program or to another queue, as by a second relay of an outbox.
/// It must have both the `message_id` and the body of the message.
struct ResendsElsewhere {
  /// A message that arrived more often is a recurring one.
  private static let maxArrivals = 3

  private var arrivals: [UInt64: (count: Int, last: Instant)] = [:]
  /// Whether the application also sends equal messages without a failure, as to two queues.
  private var repeatsMessages = false

  init(_ history: MessageTrails) {
    var total = 0
    // A worker may forward what it has received, which is no resend.
    for trail in history.trails
    where (trail.isConfirmed || trail.wasSeen) && !trail.wasPublishedWhileHolding {
      guard let key = Self.key(of: trail), arrivals[key]?.last != trail.publishedAt else {
        continue
      }
      arrivals[key] = ((arrivals[key]?.count ?? 0) + 1, trail.publishedAt)
      total += 1
    }
    repeatsMessages = (total - arrivals.count) * 10 > total
  }

  private static func key(of trail: MessageTrail) -> UInt64? {
    trail.facts.map { $0.bodyDigest &+ $0.messageIDDigest &* 0x9e37_79b9_7f4a_7c15 }
  }

  func contains(resendOf trail: MessageTrail) -> Bool {
    guard !repeatsMessages, let found = Self.key(of: trail).flatMap({ arrivals[$0] }) else {
      return false
    }
    return found.count <= Self.maxArrivals && found.last > trail.publishedAt
  }
}
