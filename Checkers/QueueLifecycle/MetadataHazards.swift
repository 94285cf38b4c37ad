import Environment
import Harness
import Operations

/// What happened in a run that lets a correct broker undo a declare or a delete.
///
/// With Mnesia, both sides of a partition accept changes, and those of the side that restarts are
/// discarded. A history cannot tell which side that was, so every change during a split is
/// uncertain; before rules 4, every change from the first possible split on.
struct MetadataHazards: Sendable {
  private var faults: FaultEffectTracker
  private let rules: RulesVersion
  /// Nil until `finish`, and before rules 4.
  private var effects: FaultEffects?
  private var firstFault: Instant?
  private var firstSplit: Instant?
  private var isDataDestroyed = false
  /// Whether nodes were stopped or separated.
  private(set) var hadNodeFailure = false
  private(set) var hadClockFault = false
  /// The nodes that never return, so that their clients cannot audit.
  private(set) var goneNodes: Set<NodeID> = []
  /// When each node was last stopped, started or seen down.
  private var lastStops: [NodeID: Instant] = [:]
  /// The nodes that any fault has named.
  private var targets: Set<NodeID> = []

  init(header: HistoryHeader, criteria: Criteria) {
    faults = FaultEffectTracker(header: header, plan: criteria.liveness)
    rules = criteria.rules
  }

  /// Called once, after the last event.
  mutating func finish() {
    if rules >= .effects { effects = faults.effects }
  }

  mutating func observe(_ event: TimedEvent) {
    faults.observe(event)
    switch event.event {
    case .fault(let fault):
      let kind = FaultKind(rawValue: fault.name)
      firstFault = firstFault ?? event.at
      targets.formUnion(fault.nodes)
      if kind?.disturbsClassicQueues != false { hadNodeFailure = true }
      if kind?.disturbsClassicQueues != false, kind?.disconnectsPeers != true {
        for node in fault.nodes { lastStops[node] = event.at }
      }
      if kind?.form.tries == [.clocks] { hadClockFault = true }
      if kind?.isPermanent == true { goneNodes.formUnion(fault.nodes) }
      if kind?.destroysData == true { isDataDestroyed = true }
      if kind?.maySplitCluster != false {
        firstSplit = firstSplit ?? event.at
      }
    case .broker(let broker) where broker.kind == .nodeDown:
      hadNodeFailure = true
      if let node = broker.node { lastStops[node] = event.at }
    case .broker(let broker) where broker.kind == .partitioned:
      hadNodeFailure = true
      // A partition is reported only after it has ended, so an unplanned one has no known start.
      firstSplit = firstSplit ?? firstFault ?? Instant(nanoseconds: .min)
    default: break
    }
  }

  var hadFault: Bool { firstFault != nil }

  /// Whether a node stopped after an instant. A partition may cause that, but is no evidence of it.
  func wasStopped(_ node: NodeID, after instant: Instant) -> Bool {
    guard let effects else { return lastStops[node].map { $0 >= instant } == true }
    return effects.only([.nodeStopped]).incidents.contains {
      $0.nodes.contains(node) && $0.verified?.lowerBound ?? .always >= instant
    }
  }

  /// Whether a queue of this type on `node` can have lost its transient messages since an instant.
  func mayLoseMemory(of type: QueueKind, on node: NodeID, since instant: Instant) -> Bool {
    let scope = EffectScope(type: type, nodes: type == .plain ? [node] : [], peers: [])
    return effects?.only(Exemption.transientMessages.causes, in: scope).occur(from: instant)
      ?? hadNodeFailure
  }

  /// Whether a fault or a failure can have reached a node or its client connections since an
  /// instant.
  func mayHaveReached(_ node: NodeID, since instant: Instant) -> Bool {
    let scope = EffectScope(type: .plain, nodes: [node])
    return effects?.only(Exemption.transientQueue.causes, in: scope).occur(from: instant)
      ?? (firstSplit != nil || targets.contains(node) || lastStops[node] != nil)
  }

  /// Whether a declare or delete that succeeded at this instant has to last.
  func isBinding(_ completed: Instant) -> Bool {
    guard let effects else { return firstSplit.map { completed < $0 } ?? true }
    return !effects.only(Exemption.metadataPartition.causes).occur(from: completed, to: completed)
  }

  /// Whether a queue may have had all its replicas on nodes whose data is gone. Only a quorum queue
  /// that was declared in a whole cluster is known to have others.
  func mayHaveDestroyed(_ kind: QueueKind, declared: Instant) -> Bool {
    guard isDataDestroyed, let firstFault else { return false }
    if effects?.only([.dataDestroyed]).occur(from: declared) == false { return false }
    return kind != .quorum || declared >= firstFault
  }
}
