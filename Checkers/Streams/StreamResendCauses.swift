import Environment
import Harness
import Operations

/// Tells whether a channel can have sent a publish to a stream twice.
///
/// RabbitMQ resends the unconfirmed publishes of a channel when the stream gets a new writer, and
/// the log may then hold both copies. That needs a fault of the nodes or a leader change.
struct StreamResendCauses: Sendable {
  /// How long a poll may take to notice a new leader.
  private static let detection = Duration.seconds(10)

  private var stability: ClusterStability
  private let rules: RulesVersion
  /// Only rules before 4 use this and `leaderChanges`.
  private var disturbance = BrokerDisturbance(rules: .account, ignoresClientFaults: true)
  /// By stream: when it was seen with another leader than before.
  private var leaderChanges: [QueueID: [Instant]] = [:]

  init(header: HistoryHeader, criteria: Criteria) {
    stability = ClusterStability(header: header, criteria: criteria)
    rules = criteria.rules
  }

  @inline(__always)
  mutating func observe(_ event: TimedEvent) {
    disturbance.observe(event)
    switch event.event {
    case .fault, .phase: stability.observe(event)
    case .broker(let broker):
      stability.observe(event)
      guard broker.kind == .leader, let queue = broker.queue, !disturbance.isNone else { return }
      leaderChanges[queue, default: []].append(event.at)
    default: break
    }
  }

  /// The test of whether a writer may have changed while a publish was unconfirmed during a span.
  func explanation(for stream: QueueID) -> (ClosedRange<Instant>) -> Bool {
    guard rules >= .effects else { return { explainByEarlierRules($0, in: stream) } }
    let failures = stability.faults.effects.only(
      .failures, in: EffectScope(type: .stream, queue: stream))
    return { failures.occur(from: $0.lowerBound, to: $0.upperBound) }
  }

  private func explainByEarlierRules(_ span: ClosedRange<Instant>, in stream: QueueID) -> Bool {
    if disturbance.cameUnplanned { return true }
    if !stability.interruptions.during(span).isEmpty { return true }
    return (leaderChanges[stream] ?? []).contains { seen in
      seen >= span.lowerBound && seen + (.zero - Self.detection) <= span.upperBound
    }
  }
}
