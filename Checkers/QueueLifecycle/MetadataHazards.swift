import Environment
import Harness
import Operations

/// What happened in a run that lets a correct broker undo a declare or a delete.
///
/// With Mnesia, both sides of a partition accept changes, and those of the side that restarts are
/// discarded. A history cannot tell which side that was or when the split ended, so every change
/// from the first possible split on is uncertain.
struct MetadataHazards: Sendable {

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

  mutating func observe(_ event: TimedEvent) {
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
    lastStops[node].map { $0 >= instant } == true
  }

  /// Whether a fault or a failure can have reached a node or its client connections.
  func mayHaveReached(_ node: NodeID) -> Bool {
    firstSplit != nil || targets.contains(node) || lastStops[node] != nil
  }

  /// Whether a declare or delete that succeeded at this instant has to last.
  func isBinding(_ completed: Instant) -> Bool {
    firstSplit.map { completed < $0 } ?? true
  }

  /// Whether a queue may have had all its replicas on nodes whose data is gone. Only a quorum queue
  /// that was declared in a whole cluster is known to have others.
  func mayHaveDestroyed(_ kind: QueueKind, declared: Instant) -> Bool {
    guard isDataDestroyed, let firstFault else { return false }
    return kind != .quorum || declared >= firstFault
  }
}
