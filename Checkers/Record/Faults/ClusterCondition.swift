package import Environment
package import Harness
package import Operations

/// The state of a cluster at a point of a history, from its faults and the polls of its nodes.
///
/// The liveness checkers and the run share it, so that a run waits as long as they need.
package struct ClusterCondition: Sendable {
  private enum Status: Hashable, Sendable {
    /// `silent` is a node that was serving and did not answer the last poll.
    case unpolled, down, silent, serving
  }
  private struct Node: Hashable, Sendable {
    let id: NodeID
    var status = Status.unpolled
    /// The nodes that it does not see, or from which it reports a partition.
    var missing: [NodeID] = []
  }

  private var nodes: [Node]
  private let plannedDeadline: Duration
  private let blockingSyncs: Set<QueueID>
  private var leaders: [QueueID: [NodeID]] = [:]
  private var synchronising: Set<QueueID> = []
  private var partitionedSince: Instant?
  /// Since when, after the last fault event, the cluster has not been whole.
  package private(set) var outageStart: Instant?
  package private(set) var faults: FaultExposure
  /// When a fault, the state of a node in service or the leader of a queue last changed.
  package private(set) var lastChange = Instant.zero
  /// Whether a node has reported a Mnesia partition so far.
  package private(set) var hasReportedPartition = false

  package init(_ plan: LivenessPlan, nodes: [NodeID]) {
    self.nodes = nodes.map { Node(id: $0) }
    faults = FaultExposure(plan)
    plannedDeadline = plan.progressDeadline
    blockingSyncs = Set(
      plan.queues.filter { $0.kind == .mirrored && $0.mirroring.syncMode == .automatic }.map(\.id))
  }

  /// Takes the next event of the history.
  package mutating func observe(_ event: TimedEvent) {
    switch event.event {
    case .fault(let fault):
      faults.observe(fault, at: event.at)
      lastChange = event.at
      (partitionedSince, outageStart) = (nil, nil)
      updateTimes(at: event.at)
    case .broker(let found): observe(found, at: event.at)
    case .phase(.load): lastChange = event.at
    default: break
    }
  }

  private mutating func observe(_ event: BrokerEvent, at now: Instant) {
    switch event.evidence {
    case .node(let state)? where event.kind == .nodeState:
      if let place = nodes.firstIndex(where: { $0.id == event.node }) {
        update(place, to: state, at: now)
      }
    case .leaders(let found)?:
      if let queue = event.queue { leaders[queue] = found }
      lastChange = now
    case .lacking(let lacking)?:
      guard let queue = event.queue, blockingSyncs.contains(queue) else { return }
      if lacking.isEmpty { synchronising.remove(queue) } else { synchronising.insert(queue) }
      lastChange = now
    default: break
    }
  }

  private mutating func update(_ place: Int, to state: NodeState, at now: Instant) {
    var node = nodes[place]
    let (partitioned, unseen) = (state.partitioned ?? [], state.unseen ?? [])
    if state.hasProcess == false || state.isPortOpen == false || unseen.contains(node.id) {
      node = Node(id: node.id, status: .down)
    } else if state.isServing == true {
      node.status = .serving
      node.missing = nodes.map(\.id).filter { partitioned.contains($0) || unseen.contains($0) }
    } else if state.isServing == false, node.status == .serving {
      node.status = .silent
    }
    if !partitioned.isEmpty { hasReportedPartition = true }
    if node != nodes[place], !faults.isOutOfService(node.id) { lastChange = now }
    nodes[place] = node
    updateTimes(at: now)
  }

  private mutating func updateTimes(at now: Instant) {
    let isRunning = members.allSatisfy { $0.status == .serving || $0.status == .silent }
    partitionedSince = isRunning && !Self.agree(members) ? partitionedSince ?? now : nil
    outageStart = isWhole ? nil : outageStart ?? now
  }

  /// The nodes that are expected to return.
  private var members: [Node] { nodes.filter { !faults.gone.contains($0.id) } }

  private static func agree(_ group: [Node]) -> Bool {
    group.allSatisfy { node in !group.contains { node.missing.contains($0.id) } }
  }

  /// How long a client of a healthy node may go without progress, after the faults so far.
  package var progressDeadline: Duration {
    let hasOnlyStorms = faults.includes { $0 == .storm } && !faults.includes { $0 != .storm }
    return hasOnlyStorms ? LivenessPlan.stormDeadline : plannedDeadline
  }

  /// Whether the state of every node is known.
  package var isPolled: Bool { nodes.allSatisfy { $0.status != .unpolled } }

  /// Whether all nodes serve clients and see each other, except those that were killed forever.
  package var isWhole: Bool { members.allSatisfy { $0.status == .serving } && Self.agree(members) }

  /// The first node that serves no clients although no fault keeps it out of service.
  package var absentNode: NodeID? {
    nodes.first { $0.status != .serving && !faults.isOutOfService($0.id) }?.id
  }

  /// Since when, after the last fault event, all nodes have run without seeing each other.
  package var partitionStart: Instant? {
    members.allSatisfy { $0.status == .serving } ? partitionedSince : nil
  }

  /// What keeps the cluster from being whole, such as `n1 is cut off from n2, n3`.
  package var diagnosis: String {
    let members = members
    let parts = members.compactMap { node -> String? in
      if node.status != .serving { return "\(node.id) serves no clients" }
      let missing = members.filter { $0.status == .serving && node.missing.contains($0.id) }
      if missing.isEmpty { return nil }
      return "\(node.id) is cut off from " + missing.map(\.id.description).joined(separator: ", ")
    }
    return parts.joined(separator: "; ")
  }

  /// The nodes whose clients a queue has to serve now; empty if it promises nothing.
  package func healthyNodes(
    for queue: QueuePlan, by standard: HealthStandard
  ) -> [NodeID] {
    let group = nodes.filter { !faults.isOutOfService($0.id) }
    guard !faults.affectsAllNodes(by: standard), absentNode == nil,
      group.count * 2 > nodes.count,
      queue.kind.usesMajority
        ? hasQuorum(queue, in: group, standard) : hasLeader(queue, in: group)
    else { return [] }
    return group.map(\.id).filter { !faults.cutsClients(of: $0) }
  }

  /// Raft does not depend on Mnesia, so a partition that only Mnesia remembers is no excuse.
  private func hasQuorum(
    _ queue: QueuePlan, in group: [Node], _ standard: HealthStandard
  ) -> Bool {
    let isEverywhere =
      (queue.groupSize == 0 || queue.groupSize >= nodes.count)
      && !faults.includes { $0 == .removeMember }
    // A channel finds a stream's leader in the metadata store.
    if queue.kind == .stream, !Self.agree(group) { return false }
    guard faults.wiped.isEmpty else {
      return isEverywhere && group.count == nodes.count && faults.wiped.count * 2 < nodes.count
    }
    if group.count == nodes.count || standard == .possible { return true }
    let survivesAnyway =
      standard == .certain && queue.kind == .quorum
      && (nodes.count - group.count) * 2 < queue.groupSize
      && !faults.includes { $0 == .removeMember }
    return (isEverywhere || survivesAnyway) && !faults.includes(where: \.erasesData)
  }

  /// Classic and mirrored queues need their leader, its data, and nodes that agree on who is up.
  private func hasLeader(_ queue: QueuePlan, in group: [Node]) -> Bool {
    let known = leaders[queue.id] ?? []
    return group.count(where: { known.contains($0.id) }) == 1 && Self.agree(group)
      && !synchronising.contains(queue.id)
      && !faults.includes { $0.erasesData || $0.damagesDisk }
  }
}
