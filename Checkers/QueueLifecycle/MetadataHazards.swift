import Environment
import Harness
import Operations

/// What happened in a run that lets a correct broker undo a declare or a delete.
///
/// With Mnesia, both sides of a partition accept changes, and those of the side that restarts are
/// discarded. A history cannot tell which side that was, so every change during a split is
/// uncertain.
protocol MetadataHazards: Sendable {
  var faults: FaultSummary { get }
  mutating func observe(_ event: TimedEvent)
  /// Called once, after the last event.
  mutating func finish()
  /// Whether a node stopped after an instant. A partition may cause that, but is no evidence of it.
  func wasStopped(_ node: NodeID, after instant: Instant) -> Bool
  /// Whether a queue of this type on `node` can have lost its transient messages since an instant.
  func mayLoseMemory(of type: QueueKind, on node: NodeID, since instant: Instant) -> Bool
  /// Whether a node or its client connections can have failed since an instant. `lastDoubt` is the
  /// last indeterminate operation of its client.
  func mayHaveDisconnected(_ node: NodeID, since instant: Instant, lastDoubt: Instant?) -> Bool
  /// Whether a declare or delete that succeeded at this instant has to last.
  func isBinding(_ completed: Instant) -> Bool
  /// Whether a queue may have had all its replicas on nodes whose data is gone.
  func mayHaveDestroyed(_ kind: QueueKind, declared: Instant) -> Bool
}

/// Which kinds of fault a run had.
struct FaultSummary: Sendable {
  private(set) var first: Instant?
  /// Whether nodes were stopped or separated.
  private(set) var hadNodeFailure = false
  private(set) var hadClockFault = false
  /// The nodes that never return, so that their clients cannot audit.
  private(set) var goneNodes: Set<NodeID> = []
  private var isDataDestroyed = false

  mutating func observe(_ event: TimedEvent) {
    switch event.event {
    case .fault(let fault):
      let kind = FaultKind(rawValue: fault.name)
      first = first ?? event.at
      if kind?.disturbsClassicQueues != false { hadNodeFailure = true }
      if kind?.form.tries == [.clocks] { hadClockFault = true }
      if kind?.isPermanent == true { goneNodes.formUnion(fault.nodes) }
      if kind?.destroysData == true { isDataDestroyed = true }
    case .broker(let seen) where seen.kind == .nodeDown || seen.kind == .partitioned:
      hadNodeFailure = true
    default: break
    }
  }

  /// Only a quorum queue that was declared in a whole cluster is known to have other replicas.
  func mayHaveDestroyed(_ kind: QueueKind, declared: Instant) -> Bool {
    guard isDataDestroyed, let first else { return false }
    return kind != .quorum || declared >= first
  }
}

struct EffectMetadataHazards: MetadataHazards {
  private(set) var faults = FaultSummary()
  private var tracker: FaultEffectTracker
  private var effects = FaultEffects()

  init(_ tracker: FaultEffectTracker) { self.tracker = tracker }

  mutating func observe(_ event: TimedEvent) {
    faults.observe(event)
    tracker.observe(event)
  }

  mutating func finish() { effects = tracker.effects }

  func wasStopped(_ node: NodeID, after instant: Instant) -> Bool {
    effects.only([.nodeStopped]).incidents.contains {
      $0.nodes.contains(node) && $0.verified?.lowerBound ?? .always >= instant
    }
  }

  func mayLoseMemory(of type: QueueKind, on node: NodeID, since instant: Instant) -> Bool {
    let scope = EffectScope(type: type, nodes: type == .plain ? [node] : [], peers: [])
    return effects.only(Exemption.transientMessages.causes, in: scope).occur(from: instant)
  }

  func mayHaveDisconnected(_ node: NodeID, since instant: Instant, lastDoubt: Instant?) -> Bool {
    let scope = EffectScope(type: .plain, nodes: [node])
    return effects.only(Exemption.transientQueue.causes, in: scope).occur(from: instant)
      || faults.first != nil && lastDoubt.map { $0 >= instant } == true
  }

  func isBinding(_ completed: Instant) -> Bool {
    !effects.only(Exemption.metadataPartition.causes).occur(from: completed, to: completed)
  }

  func mayHaveDestroyed(_ kind: QueueKind, declared: Instant) -> Bool {
    faults.mayHaveDestroyed(kind, declared: declared)
      && effects.only([.dataDestroyed]).occur(from: declared)
  }
}
