import Environment
import Operations

/// Tells which of the publishes that reached no queue their program sent again.
///
/// A program may also send each message to several queues. So a later publish is a resend only if
/// it goes to a queue that gets messages without a twin too.
struct ReturnedPublishes {
  private typealias Key = (property: ResendIndex.Property, value: UInt64)

  private struct Occurrences {
    var count = 0
    /// The last attempt that reached no queue, as an index of `MessageTrails.unrouted`.
    var lastUnrouted: Int?
    /// The position of the last attempt that reached one.
    var lastRouted: Int?
    /// Whether two of its publishes arrived in one queue, so that they are different messages.
    var isRepeated = false
  }

  private let history: MessageTrails
  private let resends: ResendIndex
  private var occurrences: [UInt64: Occurrences] = [:]
  /// Each is a flow and a property.
  private var flowsWithSingles: Set<[UInt64]> = []

  init(_ history: MessageTrails, resends: ResendIndex) {
    self.history = history
    self.resends = resends
    for (index, entry) in history.unrouted.enumerated() where entry.facts.unrouted != .dropped {
      for key in Self.keys(of: entry.facts) {
        occurrences[key.value, default: Occurrences()].count += 1
        occurrences[key.value]?.lastUnrouted = index
      }
    }
    if occurrences.isEmpty { return }
    for (position, trail) in history.trails.enumerated() where trail.wasSent {
      for key in Self.keys(of: trail.facts) {
        var found = occurrences[key.value] ?? Occurrences()
        if let earlier = found.lastRouted.map({ history.trails[$0] }), earlier.queue == trail.queue,
          earlier.isConfirmed || earlier.wasSeen && earlier.facts?.awaitsConfirm == false
        {
          found.isRepeated = true
        }
        found.count += 1
        found.lastRouted = position
        occurrences[key.value] = found
      }
    }
    for trail in history.trails where trail.wasSent {
      for key in Self.keys(of: trail.facts) where occurrences[key.value]?.count == 1 {
        flowsWithSingles.insert([resends.flow(of: trail), UInt64(key.property.rawValue)])
      }
    }
  }

  private static func keys(of facts: PublishFacts?) -> [Key] {
    ResendIndex.Property.allCases.compactMap { property in
      ResendIndex.key(property, of: facts, in: UInt64(facts?.program ?? 0)).map { (property, $0) }
    }
  }

  /// Nil for an attempt that was followed by another that reached no queue either.
  func answer(at index: Int) -> ResendIndex.Answer? {
    let (facts, time) = history.unrouted[index]
    if facts.unrouted == .dropped { return .notResent }
    let keys = Self.keys(of: facts).filter { occurrences[$0.value]?.isRepeated == false }
    var mayBeResent = keys.allSatisfy { $0.property == .content }
    // The same body on another exchange does not make up for one that is missing.
    for key in keys where facts.unrouted != .refused || key.property != .body {
      guard let later = occurrences[key.value]?.lastRouted.map({ history.trails[$0] }),
        later.publishedAt > time
      else { continue }
      let flow = [resends.flow(of: later), UInt64(key.property.rawValue)]
      if flowsWithSingles.contains(flow) { return .resent }
      mayBeResent = true
    }
    if mayBeResent { return .ambiguous }
    let isTriedAgain = keys.contains {
      [.messageID, .content].contains($0.property) && occurrences[$0.value]?.lastUnrouted != index
    }
    return isTriedAgain ? nil : .notResent
  }
}
