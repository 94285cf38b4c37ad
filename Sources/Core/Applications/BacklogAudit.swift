package import CanonicalJSON
import Environment
import Harness
import Operations

/// The messages that the programs left in one queue, and that Stoat drained.
package struct Backlog: Hashable, Sendable, JSONRecord {
  package let queue: String
  package let count: Int
  /// Whether any program asked for the queue's messages.
  package let hasConsumer: Bool

  package static let codec = JSONCodec<Self>.object { field in
    try Self(
      queue: field("queue", \.queue, .string), count: field("count", \.count, .count),
      hasConsumer: field("has_consumer", \.hasConsumer, .bool))
  }
}

/// Finds the consumers whose work Stoat's drain did.
struct BacklogAudit {
  /// How long messages may wait without any ack before the consumer's recovery is in doubt.
  private static let patience = Duration.seconds(5)

  private let history: MessageTrails
  private let deadline: Duration
  private var counts: [QueueID: Int] = [:]
  /// By queue: the time by which a drained message was in it.
  private var oldest: [QueueID: Instant] = [:]

  init(_ history: MessageTrails, walk: DeadLetterWalk, plan: TestPlan) {
    self.history = history
    deadline = LivenessPlan(plan).progressDeadline
    for trail in history.trails where trail.first.isDrained || !trail.later.isEmpty {
      let visits = [trail.first] + trail.later
      for visit in visits where visit.isDrained {
        counts[visit.queue, default: 0] += 1
        var entered = trail.isConfirmed ? trail.completedAt : trail.publishedAt
        // The time of a rejection is gone with the next delivery.
        if trail.wasDiscarded { continue }
        for hop in trail.hasMoved ? walk.hops(of: trail) : [] where hop.queue != visit.queue {
          var stay = DeadLetterWalk.Stay(queue: hop.queue, since: entered, enteredAt: entered)
          stay.isFirst = hop.queue == trail.queue
          entered = entered + walk.timeToLive(of: trail, in: stay)
        }
        oldest[visit.queue] = min(oldest[visit.queue] ?? entered, entered)
      }
    }
    includeExpired(walk)
  }

  /// What expires after the last ack has waited too, although the drain does not find it there.
  private mutating func includeExpired(_ walk: DeadLetterWalk) {
    for trail in history.trails where trail.first.state == .unseen && trail.wasSent {
      let expiry =
        trail.publishedAt + walk.timeToLive(of: trail, in: DeadLetterWalk.firstStay(of: trail))
      guard expiry < history.stoppedAt,
        trail.publishedAt > history.uses[trail.queue]?.lastAck ?? .zero
      else { continue }
      oldest[trail.queue] = min(oldest[trail.queue] ?? trail.publishedAt, trail.publishedAt)
    }
  }

  var backlogs: [Backlog] {
    history.header.queues.compactMap { queue in
      let hasConsumer = history.uses[queue.id]?.consumers.isEmpty == false
      return counts[queue.id].map {
        Backlog(queue: queue.name, count: $0, hasConsumer: hasConsumer)
      }
    }
  }

  /// Adds findings about the programs whose trouble the proxy has not already seen.
  func judge(adding findings: inout [ApplicationFinding]) {
    let troubles: [ApplicationFinding.Kind] = [
      .refused, .exited, .neverConsumed, .neverConsumedAgain, .neverReconnected, .unknownRecovery,
    ]
    let known = findings.filter { troubles.contains($0.kind) }.map(\.program)
    let queues = history.header.queues
    for queue in queues {
      guard let use = history.uses[queue.id], let program = use.consumers.last,
        !known.contains(program), !use.wasHeldAtStop, let oldest = oldest[queue.id]
      else { continue }
      let since = max(oldest, use.lastAck ?? .zero)
      guard since + Self.patience < history.stoppedAt else { continue }
      let quietSince = max(since, history.faultPeriod?.upperBound ?? .zero, use.lastDiscard)
      // A subscribed consumer that gets nothing may be the broker's fault.
      let isCertain = quietSince + deadline <= history.stoppedAt && !use.wasSubscribedAtStop
      let stall: ApplicationFinding.Kind = use.lastAck == nil ? .neverConsumed : .neverConsumedAgain
      findings.add(
        isCertain ? stall : .unknownRecovery, of: program,
        "messages waited in \(queue.name) from \(since.inSeconds) on, and none was acked")
    }
    guard let unread = backlogs.first(where: { !$0.hasConsumer }) else { return }
    for program in history.record.programs.indices where !known.contains(program) {
      let own = queues.filter { history.uses[$0.id]?.consumers.contains(program) == true }
      guard let first = own.first,
        own.allSatisfy({ history.uses[$0.id]?.lastAck == nil })
      else { continue }
      findings.add(
        .starved, of: program,
        "it consumes from \(first.name), while no program consumes from \(unread.queue)")
    }
  }
}
