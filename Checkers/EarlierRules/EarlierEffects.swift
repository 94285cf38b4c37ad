import Environment
import Harness
import Operations

/// Every effect is possible everywhere, from the first fault on.
struct FirstFault: EffectModel {
  private var disturbance: BrokerDisturbance

  init(_ disturbance: BrokerDisturbance) { self.disturbance = disturbance }

  mutating func observe(_ event: TimedEvent) -> Bool { disturbance.observe(event) }

  var effects: FaultEffects { .anything(from: disturbance.from) }

  func scope(of queue: QueueDescription, from peers: [NodeID]?) -> EffectScope { .cluster }
}

/// Under rules 3, a stream's writer may change in a node fault, or before a poll shows a leader.
struct EarlierStreamWriters: EffectModel {
  private static let detection = Duration.seconds(10)

  private var condition: ClusterCondition
  private var stability: EarlierStability
  private var disturbance = BrokerDisturbance(rules: Rules(.account), ignoresClientFaults: true)
  private var leaderChanges: [Incident] = []

  init(header: HistoryHeader, criteria: Criteria) {
    let plan = criteria.liveness ?? LivenessPlan(assumingNodes: header.nodes.count)
    condition = ClusterCondition(plan, nodes: header.nodes)
    stability = EarlierStability(plan.cluster)
  }

  mutating func observe(_ event: TimedEvent) -> Bool {
    disturbance.observe(event)
    switch event.event {
    case .fault, .broker: condition.observe(event)
    default: break
    }
    stability.observe(event, in: condition)
    if case .broker(let seen) = event.event, seen.kind == .leader, seen.queue != nil,
      !disturbance.isNone
    {
      var change = Incident(.leaderMoved, from: event.at.earlier(by: Self.detection))
      (change.queue, change.settled) = (seen.queue, event.at)
      leaderChanges.append(change)
    }
    return true
  }

  var effects: FaultEffects {
    if disturbance.cameUnplanned { return .anything(from: .min) }
    let periods = stability.interruptions.during(Instant.always...Instant.never).flatMap {
      FaultEffects.anything(from: $0.start.nanoseconds, to: $0.end.nanoseconds).incidents
    }
    return FaultEffects(periods + leaderChanges)
  }

  func scope(of queue: QueueDescription, from peers: [NodeID]?) -> EffectScope { .cluster }
}

extension FaultEffects {
  /// Every effect on every node, in nanoseconds; none if the period never begins.
  static func anything(from start: Int64, to end: Int64 = .max) -> FaultEffects {
    guard start < .max else { return FaultEffects() }
    return FaultEffects(
      FaultEffect.allCases.map { effect in
        var incident = Incident(effect, from: Instant(nanoseconds: start))
        incident.settled = Instant(nanoseconds: end)
        incident.verified = incident.from...incident.from
        return incident
      })
  }
}
