import Harness
import Operations
import SystemControl

/// The state of a cluster when an optional step is due.
struct ClusterSnapshot: Sendable {
  /// What is known of one node.
  struct Node: Sendable {
    enum Process: Sendable { case down, paused, running, lost }

    let id: NodeID
    var process = Process.running
    var acceptsClients = true
    /// Whether a step has erased its data. It may have forgotten what it acknowledged.
    var wasWiped = false
    /// The step whose operation on it excludes this fault.
    var occupant: FaultID?
  }

  /// A queue, and its state if a running node knows its leader.
  struct Queue: Sendable {
    let plan: QueuePlan
    var state: QueueState?
  }

  var nodes: [Node]
  /// The queues that the decision depends on.
  var queues: [Queue] = []
  /// Whether a link fault, disk fault or alarm is in force.
  var hasUnhealedFault = false

  var running: [NodeID] { nodes.filter { $0.process == .running }.map(\.id) }

  func survivors(without targets: [NodeID]) -> [Node] {
    nodes.filter { !targets.contains($0.id) && $0.process != .lost }
  }

  func queues(of kind: QueueKind, where matches: (QueueState) -> Bool) -> [QueuePlan] {
    queues.filter { $0.plan.kind == kind && $0.state.map(matches) == true }.map(\.plan)
  }

  /// Why the targets cannot lose their replicas of all queues, or of one type. The other nodes must
  /// be healthy, and able to carry those queues by themselves.
  func obstacle(toLosing targets: [NodeID], from type: QueueKind? = nil) -> String? {
    if hasUnhealedFault { return "a link fault, disk fault or alarm is in force" }
    let others = survivors(without: targets)
    for node in others {
      if let reason = NodeRequirement.serving.obstacle(on: node) { return reason }
      if let step = node.occupant { return "step \(step) is still operating on \(node.id)" }
    }
    let carriers = others.filter { !$0.wasWiped }.map(\.id)
    guard carriers.count * 2 > nodes.count else { return "no majority of the nodes would remain" }
    for queue in queues where type == nil || queue.plan.kind == type {
      guard let state = queue.state else { return "\(queue.plan.name) has no leader" }
      if !Self.survives(queue.plan.kind, state, without: targets, on: carriers) {
        return "the other nodes cannot carry \(queue.plan.name)"
      }
    }
    return nil
  }

  private static func survives(
    _ kind: QueueKind, _ state: QueueState, without targets: [NodeID], on carriers: [NodeID]
  ) -> Bool {
    let intact = state.replicas.count { carriers.contains($0.node) && $0.online && $0.synchronised }
    switch kind {
    case .plain: return !targets.contains { $0 == state.leader }
    case .mirrored: return intact > 0
    case .quorum, .stream: return intact * 2 > state.replicas.count
    }
  }
}
