import Environment
import Operations

/// Finds pairs of sessions to which one queue delivers in turns.
///
/// A *switch* is a delivery that was definitely sent after the other session of the pair had
/// received the previous one in the sequence. Taking the earliest such delivery each time gives the
/// longest sequence. Each delivery takes constant time, because few sessions are compared.
struct Alternations: Sendable {
  /// A delivery, with the interval in which the broker sent it.
  struct Step: Sendable {
    var session: SessionID
    var message: MessageID
    /// The publish of the message, if the history has it.
    var publish: OperationID?
    var sentAfter: Instant
    var receivedAt: Instant
  }

  /// How many switches no correct broker makes, and within what time; nil for any time.
  struct Limit: Sendable {
    var switches: Int
    var window: Duration?
  }

  private struct Pair: Sendable {
    let first: SessionID
    let second: SessionID
    var steps: [Step]
    var isReported = false

    func contains(_ session: SessionID) -> Bool { session == first || session == second }
  }

  private static let maximumSessions = 8

  /// The first delivery to each session that is compared.
  private var firstSteps: [Step] = []
  private var pairs: [Pair] = []
  /// The pairs that switched three times, and stayed below a higher limit.
  private(set) var tolerated = 0

  /// Forgets all deliveries, because the broker had a reason to change its active consumer.
  mutating func reset() {
    firstSteps.removeAll(keepingCapacity: true)
    pairs.removeAll(keepingCapacity: true)
  }

  /// Takes a delivery; returns the sequence of each pair that reaches the limit for the first time.
  mutating func add(_ step: Step, limit: Limit) -> [[Step]] {
    if !firstSteps.contains(where: { $0.session == step.session }) { admit(step) }
    var found: [[Step]] = []
    for place in pairs.indices where pairs[place].contains(step.session) {
      guard !pairs[place].isReported, let last = pairs[place].steps.last,
        last.session != step.session, last.receivedAt < step.sentAfter
      else { continue }
      pairs[place].steps.append(step)
      if limit.switches > 3, pairs[place].steps.count == 4 { tolerated += 1 }
      guard pairs[place].steps.count > limit.switches else { continue }
      if let window = limit.window, step.receivedAt - pairs[place].steps[0].receivedAt > window {
        pairs[place].steps.removeFirst()
      } else {
        pairs[place].isReported = true
        if limit.switches > 3 { tolerated -= 1 }
        found.append(pairs[place].steps)
      }
    }
    return found
  }

  private mutating func admit(_ step: Step) {
    if firstSteps.count == Self.maximumSessions {
      let oldest = firstSteps.removeFirst().session
      pairs.removeAll { $0.contains(oldest) }
    }
    for other in firstSteps {
      pairs.append(Pair(first: other.session, second: step.session, steps: [other]))
    }
    firstSteps.append(step)
  }
}
