import Environment
import Operations

/// Tells updates in transit from a lasting difference between a master and one of its mirrors.
struct MirrorComparison {
  /// Since when each message has been on only one of the two.
  private var differences: [MessageID: Instant] = [:]

  /// Returns the first message that only one of them has held for longer than `limit`.
  mutating func compare(
    master: [MessageID], mirror: [MessageID], at now: Instant, limit: Duration
  ) -> MessageID? {
    let messages = Set(master).symmetricDifference(mirror).sorted()
    let earlier = differences
    differences = [:]
    for message in messages { differences[message] = earlier[message] ?? now }
    return messages.first { now - (earlier[$0] ?? now) > limit }
  }
}
