import Environment
import Harness
import Operations

/// Tells by the digests of bodies which publishes were sent again.
struct ResendIndex {
  /// A program's publishes to one queue.
  struct Flow: Hashable {
    let program: Int
    let queue: QueueID
  }

  struct Body: Hashable {
    let flow: Flow
    let digest: UInt64?
  }

  private struct Tally {
    var publishes = 0
    /// Of bodies that were confirmed, with no failure since: those are no resends.
    var repeats = 0
    var lastFailure = -1
    var lastConfirmed = Instant.zero
  }

  private var latest: [Body: Int] = [:]
  private var repeated: Set<Body> = []
  private var tallies: [Flow: Tally] = [:]

  init(_ history: MessageTrails) {
    for (index, trail) in history.trails.enumerated() where trail.wasSent {
      let body = history.body(of: trail)
      var tally = tallies[body.flow] ?? Tally()
      tally.publishes += 1
      if let earlier = latest.updateValue(index, forKey: body), earlier > tally.lastFailure {
        tally.repeats += 1
        repeated.insert(body)
      }
      if trail.outcome.isConfirmed {
        tally.lastConfirmed = trail.publishedAt
      } else {
        tally.lastFailure = index
      }
      tallies[body.flow] = tally
    }
  }

  /// Whether the body was published again after the message at this position.
  func recurs(_ body: Body, after index: Int) -> Bool { latest[body] != index }

  /// Whether different messages have this body, or a tenth of the flow repeats one.
  func isAmbiguous(_ body: Body) -> Bool {
    repeated.contains(body) || tallies[body.flow].map { $0.repeats * 10 > $0.publishes } == true
  }

  /// Whether the program has published successfully since then.
  func hasMovedOn(_ flow: Flow, since instant: Instant) -> Bool {
    tallies[flow]?.lastConfirmed ?? .zero > instant
  }
}

extension MessageTrails {
  func body(of trail: Trail) -> ResendIndex.Body {
    ResendIndex.Body(
      flow: ResendIndex.Flow(program: program(of: trail.id.client), queue: trail.queue),
      digest: trail.facts?.digest)
  }
}
