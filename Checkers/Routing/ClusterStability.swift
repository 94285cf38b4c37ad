import Environment
import Harness
import Operations

/// The periods in which the nodes of a cluster need not agree on its bindings.
struct ClusterStability: Sendable {
  /// From a fault or a failure until one net tick after the cluster is healthy again.
  struct Disturbance: Sendable {
    var start: Instant
    var end = Instant(nanoseconds: .max)
    var maySplit = false
    var failsNodes = false
    var destroysData = false
    var losesPower = false
    var stopped: Set<NodeID> = []
  }

  enum Reach {
    case reachable, uncertain, unreachable
  }

  /// How long a healthy cluster may take to apply a change on all nodes. Khepri answers a client
  /// before its followers have applied the change.
  private static let propagation = Duration.seconds(2)
  /// How long a poll may take to notice a failure that no fault caused.
  private static let detection = Duration.seconds(5)

  /// Mnesia's log is buffered for two seconds, and never synced.
  private static let writeDelay = Duration.seconds(5)

  private let netTick: Duration
  private let partitionsStopNodes: Bool
  private let nodes: Int
  private let usesKhepri: Bool
  /// The embedded broker commits a binding to a Raft log before it answers, and never undoes it.
  let keepsBindings: Bool
  private var condition: ClusterCondition
  private var periods: [Disturbance] = []
  private var isDisturbed = false
  private(set) var interruptions = NodeInterruptions()
  private(set) var faults: FaultEffectTracker
  /// Without the simulator's own brief delays and cuts, which begin with the load and hold no
  /// binding back for long.
  private var recordedFaults: FaultEffectTracker
  private let rules: RulesVersion
  /// Nil until `concluded`, and before rules 4, which use `interruptions` instead.
  private(set) var effects: FaultEffects?

  private(set) var powerLosses: [Instant] = []
  /// By then the run has undone some faults without an event.
  private var isDraining = false

  init(header: HistoryHeader, criteria: Criteria) {
    nodes = header.nodes.count
    let plan = criteria.liveness ?? LivenessPlan(assumingNodes: nodes)
    faults = FaultEffectTracker(header: header, plan: plan)
    recordedFaults = faults
    rules = criteria.rules
    netTick = plan.cluster.netTick
    partitionsStopNodes = plan.cluster.partitionHandling != .ignore
    condition = ClusterCondition(plan, nodes: header.nodes)
    usesKhepri = criteria.usesKhepri(on: header.system)
    keepsBindings =
      criteria.rules >= .account
      && ["stoat-node", "simulated"].contains(SystemLabel(header.system).name)
  }

  var gone: [NodeID] { condition.faults.gone }

  /// Whether the faults are over and the cluster has settled.
  func hasRecovered(by now: Instant) -> Bool {
    condition.faults.lastEvent ?? .zero <= now && disturbances(in: now...now).isEmpty
  }

  /// The stability for queues of one type. From rules 4 on, its periods are those of the effects
  /// that can delay or undo a binding.
  func concluded(for type: QueueKind) -> ClusterStability {
    guard rules >= .effects else { return self }
    var stability = self
    // The metadata store is affected whatever the queue type.
    func isRelevant(_ incident: Incident) -> Bool {
      incident.effect == .nodeStopped || incident.effect == .linkCut
        || incident.queueTypes.isEmpty || incident.queueTypes.contains(type)
    }
    stability.effects = FaultEffects(faults.effects.incidents.filter(isRelevant))
    let recorded = recordedFaults.effects.incidents.filter(isRelevant)
    stability.periods = []
    for incident in recorded.sorted(by: { $0.from < $1.from }) { stability.add(incident) }
    return stability
  }

  private mutating func add(_ incident: Incident) {
    let causes: [FaultEffect] = [
      .nodeStopped, .linkCut, .processCrashed, .leaderMoved, .diskFailed, .delayed, .dataDestroyed,
    ]
    guard causes.contains(incident.effect) else { return }
    var ended = incident.ended
    // The cluster goes on without a node that never returns.
    if !incident.nodes.isEmpty, incident.nodes.allSatisfy(gone.contains), ended == .never {
      ended = incident.from + netTick * 2
    }
    var period = Disturbance(start: incident.from, end: ended + netTick)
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

  mutating func observe(_ event: TimedEvent) {
    faults.observe(event)
    if case .phase(.load) = event.event {} else { recordedFaults.observe(event) }
    switch event.event {
    case .fault(let fault):
      condition.observe(event)
      let kind = FaultKind(rawValue: fault.name)
      var period = reopen(at: event.at)
      if kind?.maySplitCluster != false { period.maySplit = true }
      if kind?.disturbsClassicQueues != false { period.failsNodes = true }
      if kind?.destroysData == true { period.destroysData = true }
      if kind == .powerLoss { period.losesPower = true }
      if fault.mayInterruptNodes {
        interruptions.add(
          fault.nodes, from: event.at, maySplit: kind?.maySplitCluster != false,
          isSilent: kind?.has(.resemblesPartition) == true)
      }
      if fault.completesPowerLoss { powerLosses.append(event.at) }
      if kind?.stopsNode == true { period.stopped.formUnion(fault.nodes) }
      periods.append(period)
    case .broker(let broker):
      condition.observe(event)
      guard broker.kind == .partitioned || (condition.isPolled && !condition.isWhole) else { break }
      let start = event.at + (.zero - Self.detection)
      var period = reopen(at: start)
      period.failsNodes = true
      let down = broker.kind == .nodeDown ? broker.node.map { [$0] } : nil
      interruptions.add(
        down ?? [], from: start, maySplit: broker.kind == .partitioned, isSilent: false)
      if broker.kind == .partitioned { period.maySplit = true }
      periods.append(period)
    case .phase(.drain): isDraining = true
    default: return
    }
    let hasFault = isDraining ? condition.faults.outlastsRun : condition.faults.isActive
    guard isDisturbed, condition.isWhole, !hasFault else { return }
    isDisturbed = false
    periods[periods.count - 1].end = event.at + netTick
    interruptions.end(healthyAt: event.at, netTick: netTick)
  }

  /// Takes out the period that lasts until `start`, or makes one.
  private mutating func reopen(at start: Instant) -> Disturbance {
    isDisturbed = true
    guard let last = periods.last, last.end >= start else { return Disturbance(start: start) }
    var period = periods.removeLast()
    period.end = Instant(nanoseconds: .max)
    return period
  }

  func disturbances(in span: ClosedRange<Instant>) -> [Disturbance] {
    periods.filter { $0.start <= span.upperBound && $0.end >= span.lowerBound }
  }

  /// Whether a channel on `node` could reach a queue on `home`; nil stands for any node.
  func reach(of home: NodeID?, from node: NodeID, in span: ClosedRange<Instant>) -> Reach {
    guard let effects else {
      let isInterrupted = interruptions.during(span).contains { period in
        guard let home else { return true }
        if period.maySplit, home != node || partitionsStopNodes { return true }
        return period.affected.contains(home) || period.affected.contains(node)
      }
      return isInterrupted ? .unreachable : .reachable
    }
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

  /// Whether a transient queue on `home` lasted through `span`; a failure deletes it.
  func survival(ofTransientOn home: NodeID, in span: ClosedRange<Instant>) -> Reach {
    guard let effects else { return interruptions.during(span).isEmpty ? .reachable : .unreachable }
    let causes = effects.only(Exemption.unreachableQueue.causes)
      .during(from: span.lowerBound, to: span.upperBound)
    let isCertain = causes.contains {
      $0.effect == .nodeStopped && $0.verified != nil && $0.nodes.contains(home)
    }
    return isCertain ? .unreachable : causes.isEmpty ? .reachable : .uncertain
  }

  /// Whether every node has applied a change that succeeded at `completed`.
  func hasSpread(_ completed: Instant, by now: Instant) -> Bool {
    let due = completed + Self.propagation
    return (disturbances(in: due...due).first?.end ?? due) < now
  }

  /// Whether Mnesia may have discarded a change. It does so on the losing side of a partition, and
  /// when all nodes stop, because it answers before it has written to disk.
  func mayUndo(_ change: ClosedRange<Instant>, by now: Instant) -> Bool {
    if usesKhepri, !condition.hasReportedPartition { return false }
    return disturbances(in: change.lowerBound...max(change.upperBound, now)).contains {
      let mayBeUnwritten = $0.losesPower || $0.start <= change.upperBound + Self.writeDelay
      return ($0.stopped.count >= nodes && mayBeUnwritten)
        || ($0.maySplit && $0.start <= change.upperBound)
    }
  }
}
