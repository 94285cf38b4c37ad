import Environment
import Harness
import Operations

/// Tells by their digests which publishes were sent again.
///
/// A property identifies a message only if the program does not repeat it for other messages.
struct ResendIndex {
  enum Answer { case resent, notResent, ambiguous }

  /// What two attempts to publish one message may have in common.
  enum Property: Int, CaseIterable {
    case body, messageID, correlationID, content

    func digest(of facts: PublishFacts) -> UInt64 {
      switch self {
      case .body: facts.bodyDigest
      case .messageID: facts.messageIDDigest
      case .correlationID: facts.correlationDigest
      case .content: facts.contentDigest
      }
    }

    /// Without confirms, a program has no reason to send the same body again.
    var isIdentifier: Bool { self == .messageID || self == .correlationID }
  }

  /// A program's publishes to one queue.
  private struct Tally {
    var publishes = 0
    /// By property: repeats of a message that had arrived, with no failure since.
    var repeats = Property.allCases.map { _ in 0 }
    /// The identifiers that the program has given to different messages.
    var reused: Set<Property> = []
    /// When each publish that failed was sent, in order.
    var failures: [Instant] = []
    var lastFailure = -1
    var lastConfirmed = Instant.zero
    var isAlwaysHolding = true
    var hasHeld = false
  }

  /// The redeliveries that have yet to explain a repeated publish.
  private struct Redeliveries {
    /// By program: when it lost each first delivery, in order.
    private var times: [Int: ArraySlice<Instant>] = [:]

    init(_ redeliveries: [MessageTrails.Redelivery]) {
      for redelivery in redeliveries.sorted(by: { $0.held.upperBound < $1.held.upperBound }) {
        times[redelivery.program, default: []].append(redelivery.held.upperBound)
      }
    }

    mutating func take(of program: Int, before time: Instant) -> Bool {
      guard let first = times[program]?.first, first <= time else { return false }
      times[program]?.removeFirst()
      return true
    }
  }

  private let history: MessageTrails
  private let rules: Rules
  private var latest: [UInt64: Int32] = [:]
  private var repeated: Set<UInt64> = []
  private var tallies: [UInt64: Tally] = [:]

  init(_ history: MessageTrails, rules: Rules) {
    self.history = history
    self.rules = rules
    // Only a flow with a failure can have a resend.
    for trail in history.trails where trail.wasSent && !trail.isConfirmed {
      tallies[flow(of: trail)] = Tally()
    }
    var redeliveries = Redeliveries(rules.followsRetries ? history.redeliveries : [])
    for (index, trail) in history.trails.enumerated() where trail.wasSent {
      guard var tally = tallies.removeValue(forKey: flow(of: trail)) else { continue }
      tally.publishes += 1
      // A worker that handles a message again also repeats what it publishes for it.
      lazy var isRepeatedWork =
        trail.wasPublishedWhileHolding
        && redeliveries.take(of: history.program(of: trail.id.client), before: trail.publishedAt)
      for property in Property.allCases {
        guard let key = key(property, of: trail),
          let earlier = latest.updateValue(Int32(index), forKey: key)
        else { continue }
        guard earlier > tally.lastFailure else {
          if rules.followsRetries, property.isIdentifier,
            Self.isAnotherMessage(trail, than: history.trails[Int(earlier)], after: tally.failures)
          {
            tally.reused.insert(property)
          }
          continue
        }
        if isRepeatedWork { continue }
        tally.repeats[property.rawValue] += 1
        // The same ID and body are the same message, as in a request that has timed out.
        let isRetry =
          rules.followsRetries && property.isIdentifier
          && history.trails[Int(earlier)].facts?.bodyDigest == trail.facts?.bodyDigest
        if !isRetry { repeated.insert(key) }
      }
      if trail.isConfirmed {
        tally.lastConfirmed = trail.publishedAt
      } else if trail.facts?.awaitsConfirm != false || !trail.wasSeen {
        tally.lastFailure = index
        tally.failures.append(trail.publishedAt)
      }
      // A worker may publish its own first tasks.
      if trail.wasPublishedWhileHolding {
        tally.hasHeld = true
      } else if tally.hasHeld || !rules.followsRetries {
        tally.isAlwaysHolding = false
      }
      tallies[flow(of: trail)] = tally
    }
  }

  /// Whether an ID comes again with another body, although its first message had arrived well
  /// before the next failure and so needed no resend.
  private static func isAnotherMessage(
    _ trail: MessageTrail, than earlier: MessageTrail, after failures: [Instant]
  ) -> Bool {
    let hasArrived = earlier.isConfirmed || earlier.wasSeen && earlier.facts?.awaitsConfirm == false
    guard hasArrived, earlier.facts?.bodyDigest != trail.facts?.bodyDigest,
      let failure = failures.first(where: { $0 > earlier.publishedAt })
    else { return false }
    return earlier.completedAt + .milliseconds(500) < failure
  }

  func flow(of trail: MessageTrail) -> UInt64 {
    UInt64(trail.queue.rawValue) << 8 | UInt64(history.program(of: trail.id.client))
  }

  static func key(_ property: Property, of facts: PublishFacts?, in scope: UInt64)
    -> UInt64?
  {
    guard let digest = facts.map(property.digest), digest != 0 else { return nil }
    return digest &+ (scope << 2 | UInt64(property.rawValue)) &* 0x9e37_79b9_7f4a_7c15
  }

  private func key(_ property: Property, of trail: MessageTrail) -> UInt64? {
    Self.key(property, of: trail.facts, in: flow(of: trail))
  }

  /// Whether different messages have this value, or a tenth of the flow repeats one.
  private func isAmbiguous(_ property: Property, of trail: MessageTrail) -> Bool {
    guard let tally = tallies[flow(of: trail)] else { return false }
    return tally.reused.contains(property)
      || key(property, of: trail).map(repeated.contains) == true
      || tally.repeats[property.rawValue] * 10 > tally.publishes
  }

  /// The keys that the attempts to publish this message share with no other message.
  func identifiers(of trail: MessageTrail) -> [UInt64] {
    Property.allCases.filter { !isAmbiguous($0, of: trail) }.compactMap { key($0, of: trail) }
  }

  /// Whether the unconfirmed message at this position was published again.
  func answer(at index: Int) -> Answer {
    let trail = history.trails[index]
    var (mayRecur, isIdentified) = (false, false)
    for property in Property.allCases
    where property.isIdentifier || trail.facts?.awaitsConfirm == true {
      guard let key = key(property, of: trail) else { continue }
      let recurs = latest[key] != Int32(index)
      if isAmbiguous(property, of: trail) {
        mayRecur = mayRecur || recurs
      } else if recurs {
        return property == .correlationID && mayBeFollowUp(at: index) ? .ambiguous : .resent
      } else if property != .content {
        // A resend may differ in its content, such as in a timestamp.
        isIdentified = true
      }
    }
    return mayRecur && !isIdentified ? .ambiguous : .notResent
  }

  /// Whether a later message with its `correlation_id` has another `message_id` and another body.
  private func mayBeFollowUp(at index: Int) -> Bool {
    rules.followsRetries
      && [Property.messageID, .body].allSatisfy { property in
        key(property, of: history.trails[index]).flatMap { latest[$0] } == Int32(index)
      }
  }

  /// Whether the program has had a confirm from the same queue since then.
  func hasMovedOn(from trail: MessageTrail) -> Bool {
    tallies[flow(of: trail)]?.lastConfirmed ?? .zero > trail.completedAt
  }

  /// Whether the program publishes to this queue only while it holds a delivery.
  func isPartOfHandling(_ trail: MessageTrail) -> Bool {
    trail.wasPublishedWhileHolding && tallies[flow(of: trail)]?.isAlwaysHolding == true
  }
}
