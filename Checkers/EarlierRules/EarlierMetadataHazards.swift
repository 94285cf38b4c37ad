import Environment
import Harness
import Operations

/// Before rules 4, every change from the first possible split on was uncertain.
struct EarlierMetadataHazards: MetadataHazards {
  private(set) var faults = FaultSummary()
  private var firstSplit: Instant?
  /// When each node was last stopped, started or seen down.
  private var lastStops: [NodeID: Instant] = [:]
  /// The nodes that any fault has named.
  private var targets: Set<NodeID> = []

  mutating func observe(_ event: TimedEvent) {
    faults.observe(event)
    switch event.event {
    case .fault(let fault):
      let kind = FaultKind(rawValue: fault.name)
      targets.formUnion(fault.nodes)
      if kind?.disturbsClassicQueues != false, kind?.disconnectsPeers != true {
        for node in fault.nodes { lastStops[node] = event.at }
      }
      if kind?.maySplitCluster != false { firstSplit = firstSplit ?? event.at }
    case .broker(let broker) where broker.kind == .nodeDown:
      if let node = broker.node { lastStops[node] = event.at }
    case .broker(let broker) where broker.kind == .partitioned:
      // A partition is reported only after it has ended, so an unplanned one has no known start.
      firstSplit = firstSplit ?? faults.first ?? .always
    default: break
    }
  }

  func finish() {}

  func wasStopped(_ node: NodeID, after instant: Instant) -> Bool {
    lastStops[node].map { $0 >= instant } == true
  }

  func mayLoseMemory(of type: QueueKind, on node: NodeID, since instant: Instant) -> Bool {
    faults.hadNodeFailure
  }

  func mayHaveDisconnected(_ node: NodeID, since instant: Instant, lastDoubt: Instant?) -> Bool {
    firstSplit != nil || targets.contains(node) || lastStops[node] != nil
      || faults.first != nil && lastDoubt != nil
  }

  func isBinding(_ completed: Instant) -> Bool { firstSplit.map { completed < $0 } ?? true }

  func mayHaveDestroyed(_ kind: QueueKind, declared: Instant) -> Bool {
    faults.mayHaveDestroyed(kind, declared: declared)
  }
}
