import Harness
import Operations

/// Decides whether a fault applies to a cluster in a given state. Each `obstacle` is the reason
/// why it does not, or nil.
///
/// An optional step is skipped if a step that it refers to was skipped, its target is not resolved
/// within a second, another step is operating on the node (a booting one can be killed or paused),
/// it would change nothing, or it conflicts with a partition in force. `wipe`, `replace-node`,
/// `remove-member` and `kill-forever` also need the other nodes to be healthy and able to carry
/// every queue.
struct Applicability: Sendable {
  /// What is known of one node.
  struct Node: Sendable {
    enum Process: Sendable { case down, paused, running, lost }

    let id: NodeID
    var process = Process.running
    var acceptsClients = true
    var isDrained = false
    var hasClientConnections = true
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

  let fault: Fault
  var nodes: [Node]
  /// The queues that the decision depends on.
  var queues: [Queue] = []
  var clients: [ClientDescription] = []
  /// Whether a link fault, disk fault or alarm is in force.
  var hasUnhealedFault = false

  /// Whether the fault destroys a replica or takes it away for good.
  static func isDestructive(_ kind: FaultKind) -> Bool {
    kind == .wipe || kind == .replaceNode || kind == .removeMember || kind == .killForever
  }

  var running: [NodeID] { nodes.filter { $0.process == .running }.map(\.id) }

  func obstacle(on id: NodeID) -> String? {
    guard let node = nodes.first(where: { $0.id == id }) else { return "there is no node \(id)" }
    if node.process == .lost { return "\(id) was killed forever" }
    if let step = node.occupant { return "step \(step) is still operating on \(id)" }
    switch fault.kind {
    case .start: return node.process == .down ? nil : "\(id) is not down"
    case .resume: return node.process == .paused ? nil : "\(id) is not paused"
    case .kill, .killHost, .powerLoss, .killForever:
      return node.process == .down ? "\(id) is down" : nil
    case .pause: return Self.obstacle(toRunning: node)
    case .upgrade: return node.process == .paused ? "\(id) is paused" : nil
    case .revive:
      return Self.obstacle(toRunning: node) ?? (node.isDrained ? nil : "\(id) is not drained")
    case .resetClients: return node.hasClientConnections ? nil : "\(id) has no client connections"
    case .resetLinks:
      return Self.obstacle(toRunning: node) ?? (running.count > 1 ? nil : "no peer is running")
    case .stop, .restart, .drain, .memoryAlarm, .diskAlarm, .transferLeader, .addMember,
      .removeMember:
      return Self.obstacle(toServing: node)
    default: return nil
    }
  }

  /// The obstacle to hitting these nodes together.
  func obstacle(onAll targets: [NodeID]) -> String? {
    for node in targets {
      if let reason = obstacle(on: node) { return reason }
    }
    if Self.isDestructive(fault.kind) { return obstacle(toLosing: targets) }
    guard let affected = affectedQueues(targets), affected.isEmpty else { return nil }
    switch fault.kind {
    case .transferLeader: return "the target is not an online follower of any queue"
    case .addMember: return "the target is a member of every quorum queue that has a leader"
    default: return "no mirror is unsynchronised"
    }
  }

  /// The queues that the fault would change; nil for a fault that does not select among queues.
  func affectedQueues(_ targets: [NodeID]) -> [QueuePlan]? {
    switch fault {
    case .transferLeader(let kind, _):
      return queues(of: kind) { state in
        state.replicas.contains {
          targets.contains($0.node) && $0.node != state.leader && $0.online && $0.synchronised
        }
      }
    case .addMember:
      return queues(of: .quorum) { state in !state.replicas.contains { targets.contains($0.node) } }
    case .synchronise:
      return queues(of: .mirrored) { state in
        state.replicas.allSatisfy(\.online) && !state.replicas.allSatisfy(\.synchronised)
      }
    default: return nil
    }
  }

  private func queues(of kind: QueueKind, where matches: (QueueState) -> Bool) -> [QueuePlan] {
    var found: [QueuePlan] = []
    for queue in queues where queue.plan.kind == kind {
      if let state = queue.state, matches(state) { found.append(queue.plan) }
    }
    return found
  }

  private static func obstacle(toRunning node: Node) -> String? {
    if node.process == .running { return nil }
    return "\(node.id) is \(node.process == .paused ? "paused" : "down")"
  }

  private static func obstacle(toServing node: Node) -> String? {
    if let reason = obstacle(toRunning: node) { return reason }
    return node.acceptsClients && !node.isDrained ? nil : "\(node.id) serves no clients"
  }

  /// The other nodes must be healthy, and able to carry every queue by themselves.
  private func obstacle(toLosing targets: [NodeID]) -> String? {
    if hasUnhealedFault { return "a link fault, disk fault or alarm is in force" }
    let others = nodes.filter { !targets.contains($0.id) && $0.process != .lost }
    for node in others {
      if let reason = Self.obstacle(toServing: node) { return reason }
      if let step = node.occupant { return "step \(step) is still operating on \(node.id)" }
    }
    let carriers = others.filter { !$0.wasWiped }.map(\.id)
    guard carriers.count * 2 > nodes.count else { return "no majority of the nodes would remain" }
    let changesMembersOnly = fault.kind == .removeMember
    for queue in queues where !changesMembersOnly || queue.plan.kind == .quorum {
      guard let state = queue.state else { return "\(queue.plan.name) has no leader" }
      if !Self.survives(queue.plan.kind, state, without: targets, on: carriers) {
        return "the other nodes cannot carry \(queue.plan.name)"
      }
    }
    if changesMembersOnly {
      let memberships = queues(of: .quorum) { $0.replicas.contains { targets.contains($0.node) } }
      return memberships.isEmpty ? "the target is a member of no quorum queue" : nil
    }
    return fault.kind == .killForever ? obstacle(toKeepingClientsOn: others.map(\.id)) : nil
  }

  private static func survives(
    _ kind: QueueKind, _ state: QueueState, without targets: [NodeID], on carriers: [NodeID]
  ) -> Bool {
    let intact = state.replicas.count { carriers.contains($0.node) && $0.online && $0.synchronised }
    switch kind {
    case .plain: return !targets.contains { $0 == state.leader }
    case .mirrored: return intact > 0
    case .quorum: return intact * 2 > state.replicas.count
    }
  }

  /// Clients stay with their node, and a queue without consumers cannot be drained.
  private func obstacle(toKeepingClientsOn survivors: [NodeID]) -> String? {
    let remaining = clients.filter { survivors.contains($0.node) }
    for client in clients where !survivors.contains(client.node) {
      if !remaining.contains(where: { $0.queue == client.queue && $0.role == client.role }) {
        return "a queue would lose its last \(client.role.rawValue)"
      }
    }
    return nil
  }
}
