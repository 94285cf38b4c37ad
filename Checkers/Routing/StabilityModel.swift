import Environment
import Harness
import Operations

/// Says when a cluster was disturbed, and which queues its nodes could reach.
protocol StabilityModel: Sendable {
  var periods: [ClusterStability.Disturbance] { get }
  mutating func observe(_ event: TimedEvent, in condition: ClusterCondition)
  mutating func conclude(for type: QueueKind, gone: [NodeID], powerLosses: [Instant])
  /// Whether a channel on `node` could reach a queue on `home`; nil stands for any node.
  func reach(of home: NodeID?, from node: NodeID, in span: ClosedRange<Instant>)
    -> ClusterStability.Reach
  /// Whether a transient queue on `home` lasted through `span`; a failure deletes it.
  func survival(ofTransientOn home: NodeID, in span: ClosedRange<Instant>) -> ClusterStability.Reach
}

/// Its periods are those of the effects that can delay or undo a binding.
struct EffectStability: StabilityModel {
  private(set) var periods: [ClusterStability.Disturbance] = []
  private let netTick: Duration
  private var faults: FaultEffectTracker
  /// Without the simulator's own brief delays and cuts, which begin with the load and hold no
  /// binding back for long.
  private var recordedFaults: FaultEffectTracker
  private var effects = FaultEffects()

  init(_ tracker: FaultEffectTracker, netTick: Duration) {
    (faults, recordedFaults) = (tracker, tracker)
    self.netTick = netTick
  }

  mutating func observe(_ event: TimedEvent, in condition: ClusterCondition) {
    faults.observe(event)
    if case .phase(.load) = event.event {} else { recordedFaults.observe(event) }
  }

  mutating func conclude(for type: QueueKind, gone: [NodeID], powerLosses: [Instant]) {
    // The metadata store is affected whatever the queue type.
    func isRelevant(_ incident: Incident) -> Bool {
      incident.effect == .nodeStopped || incident.effect == .linkCut || incident.queueTypes.isEmpty
        || incident.queueTypes.contains(type)
    }
    effects = FaultEffects(faults.effects.incidents.filter(isRelevant))
    let recorded = recordedFaults.effects.incidents.filter(isRelevant)
    for incident in recorded.sorted(by: { $0.from < $1.from }) {
      add(incident, gone: gone, powerLosses: powerLosses)
    }
  }

  private mutating func add(_ incident: Incident, gone: [NodeID], powerLosses: [Instant]) {
    let causes: [FaultEffect] = [
      .nodeStopped, .linkCut, .processCrashed, .leaderMoved, .diskFailed, .delayed, .dataDestroyed,
    ]
    guard causes.contains(incident.effect) else { return }
    var ended = incident.ended
    // The cluster goes on without a node that never returns.
    if !incident.nodes.isEmpty, incident.nodes.allSatisfy(gone.contains), ended == .never {
      ended = incident.from + netTick * 2
    }
    var period = ClusterStability.Disturbance(start: incident.from, end: ended + netTick)
    if let last = periods.last, last.end >= period.start {
      period = periods.removeLast()
      period.end = max(period.end, ended + netTick)
    }
    if [.linkCut, .diskFailed, .dataDestroyed].contains(incident.effect) { period.maySplit = true }
    if incident.effect != .delayed { period.failsNodes = true }
    if incident.effect == .dataDestroyed { period.destroysData = true }
    if incident.effect == .nodeStopped { period.stopped.formUnion(incident.nodes) }
    if powerLosses.contains(where: { period.start <= $0 && $0 <= period.end }) {
      period.losesPower = true
    }
    periods.append(period)
  }

  func reach(of home: NodeID?, from node: NodeID, in span: ClosedRange<Instant>)
    -> ClusterStability.Reach
  {
    let scope = EffectScope(nodes: home.map { [$0] } ?? [], peers: [node])
    let causes = effects.during(from: span.lowerBound, to: span.upperBound).filter {
      Exemption.unreachableQueue.causes.contains($0.effect) && scope.includes($0)
    }
    let isCertain = causes.contains { incident in
      guard let home, let verified = incident.verified,
        verified.contains(span.lowerBound), verified.contains(span.upperBound)
      else { return false }
      let isSeparated = incident.nodes.contains(home) != incident.nodes.contains(node)
      return incident.effect == .linkCut
        ? isSeparated : incident.effect == .nodeStopped && incident.nodes.contains(home)
    }
    return isCertain ? .unreachable : causes.isEmpty ? .reachable : .uncertain
  }

  func survival(ofTransientOn home: NodeID, in span: ClosedRange<Instant>) -> ClusterStability.Reach
  {
    let causes = effects.only(Exemption.unreachableQueue.causes)
      .during(from: span.lowerBound, to: span.upperBound)
    let isCertain = causes.contains {
      $0.effect == .nodeStopped && $0.verified != nil && $0.nodes.contains(home)
    }
    return isCertain ? .unreachable : causes.isEmpty ? .reachable : .uncertain
  }
}
