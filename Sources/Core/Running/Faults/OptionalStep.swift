import Environment
import Harness
import Operations
import SystemControl

/// Decides about an optional step that is due: inspects the cluster, and chooses its target or the
/// reason to skip it. It is skipped if its target is not resolved in time, another step operates on
/// the node (a booting one can be killed or paused), or its `FaultAction` finds an obstacle.
struct OptionalStep: Sendable {
  /// How long a target such as `leader` may stay unresolved.
  private static let resolutionLimit = Duration.seconds(1)

  struct Skip: Error {
    let reason: String

    init(_ reason: String) { self.reason = reason }
  }

  struct Choice {
    let targets: [NodeID]
    /// The queues that the fault is to change.
    let queues: [QueuePlan]
    /// When the inspection began on which the choice rests.
    let inspected: Instant
  }

  private let step: ActiveStep
  private let triggers: Triggers?
  private var action: any FaultAction

  private var kind: FaultKind { step.fault.kind }
  private var members: [FaultTarget] { step.fault.target?.members ?? [] }
  private var draws: TargetDraws { TargetDraws(seed: step.cluster.seed, step: step.id) }

  init(_ step: ActiveStep, triggers: Triggers?) {
    self.step = step
    self.triggers = triggers
    action = step.action
  }

  mutating func choose() async throws(Skip) -> Choice {
    // Queues first: asking for them can be slow, and the state of the nodes must be fresh.
    let inspected = step.cluster.clock.now()
    let queueStates = await inspectQueues()
    await action.inspect()
    let nodes = await inspectNodes()
    let cluster = ClusterSnapshot(
      nodes: nodes, queues: queueStates, hasUnhealedFault: step.state.current.canHeal(nil))
    let targets = try await chooseTargets(in: cluster)
    if let reason = await action.redundancy(on: targets, in: cluster) { throw Skip(reason) }
    if let reason = obstacle(targets, in: cluster) { throw Skip(reason) }
    let queues = action.affectedQueues(of: targets, in: cluster) ?? step.cluster.queues
    return Choice(targets: targets, queues: queues, inspected: inspected)
  }

  private func obstacle(_ targets: [NodeID], in cluster: ClusterSnapshot) -> String? {
    for node in targets {
      if let reason = obstacle(on: node, in: cluster) { return reason }
    }
    return action.obstacle(onAll: targets, in: cluster)
  }

  private func obstacle(on id: NodeID, in cluster: ClusterSnapshot) -> String? {
    guard let node = cluster.nodes.first(where: { $0.id == id }) else {
      return "there is no node \(id)"
    }
    if node.process == .lost { return "\(id) was killed forever" }
    if let step = node.occupant { return "step \(step) is still operating on \(id)" }
    return action.requirement.obstacle(on: node) ?? action.obstacle(on: node, in: cluster)
  }
}

// MARK: - Choosing the target

extension OptionalStep {
  private func chooseTargets(in cluster: ClusterSnapshot) async throws(Skip) -> [NodeID] {
    var chosen: [NodeID] = []
    for target in members {
      let found = await resolve(target, besides: chosen, in: cluster)
      if found.isEmpty { throw Skip("the target (\(target.words)) could not be resolved") }
      for node in found where !chosen.contains(node) { chosen.append(node) }
    }
    let applicable = chosen.filter { obstacle(on: $0, in: cluster) == nil }
    return applicable.isEmpty ? chosen : applicable
  }

  private func resolve(
    _ target: FaultTarget, besides chosen: [NodeID], in cluster: ClusterSnapshot
  ) async -> [NodeID] {
    let survivors = cluster.nodes.filter { $0.process != .lost }.map(\.id)
    switch target {
    case .random: return choose(among: survivors, besides: chosen, in: cluster)
    case .leader(let type): return Self.state(of: type, in: cluster)?.leader.map { [$0] } ?? []
    case .mirror(let type):
      return choose(among: Self.followers(of: type, in: cluster), besides: chosen, in: cluster)
    case .oldestMirror(let type): return Array(Self.followers(of: type, in: cluster).prefix(1))
    case .sameAs(let earlier): return await step.state.targets(of: earlier)
    case .trigger: return triggers?.triggeringNode(of: step.id).map { [$0] } ?? []
    case .node, .minority, .half, .all, .list: return draws.resolve(target, among: survivors) ?? []
    }
  }

  /// A random candidate, preferably one on which the fault applies, and of those a running one.
  private func choose(
    among candidates: [NodeID], besides chosen: [NodeID], in cluster: ClusterSnapshot
  ) -> [NodeID] {
    let order = draws.shuffled(candidates.sorted()).filter { !chosen.contains($0) }
    let applicable = order.filter { node in
      members.count > 1
        ? obstacle(on: node, in: cluster) == nil : obstacle([node], in: cluster) == nil
    }
    let running = cluster.running
    let preferred = applicable.filter { running.contains($0) }
    return Array((preferred + applicable + order).prefix(1))
  }

  private static func state(of kind: QueueKind, in cluster: ClusterSnapshot) -> QueueState? {
    cluster.queues.first { $0.plan.kind == kind }?.state
  }

  private static func followers(of kind: QueueKind, in cluster: ClusterSnapshot) -> [NodeID] {
    guard let state = state(of: kind, in: cluster) else { return [] }
    return state.replicas.map(\.node).filter { $0 != state.leader }
  }
}

// MARK: - Inspecting the cluster

extension OptionalStep {
  private func inspectNodes() async -> [ClusterSnapshot.Node] {
    let system = step.cluster.system
    let wiped = step.state.current.nodes(hitBy: \.leavesBlankNode)
    var nodes: [ClusterSnapshot.Node] = []
    for id in system.nodes {
      var node = ClusterSnapshot.Node(id: id)
      node.wasWiped = wiped.contains(id)
      if step.cluster.lost.contains(id) {
        node.process = .lost
      } else if let processes = system as? any ProcessFaults {
        let isPaused = await processes.isSuspended(id)
        if isPaused == nil { node.process = .down }
        if isPaused == true { node.process = .paused }
        if isPaused == false { node.acceptsClients = await processes.acceptsClients(id) }
      }
      node.occupant = step.state.current.occupant(of: id, blocking: kind)
      nodes.append(node)
    }
    return nodes
  }

  /// The queues that the target or the decision depends on, in the order of the plan.
  private var relevantQueues: [QueuePlan] {
    if action.dependsOnQueues || kind.removesReplica { return step.cluster.queues }
    let types = members.compactMap(\.arguments.queue)
    let named = types.compactMap { type in step.cluster.queues.first { $0.kind == type }?.id }
    return step.cluster.queues.filter { named.contains($0.id) }
  }

  /// Asks the running nodes until each queue has a leader, for at most `resolutionLimit`.
  private func inspectQueues() async -> [ClusterSnapshot.Queue] {
    var queues = relevantQueues.map { ClusterSnapshot.Queue(plan: $0) }
    guard !queues.isEmpty, let inspected = step.cluster.system as? any QueueInspection else {
      return queues
    }
    let clock = step.cluster.clock
    let deadline = clock.now() + Self.resolutionLimit
    while true {
      for node in await step.cluster.runningNodes() {
        let names = queues.filter { $0.state == nil }.map(\.plan.name)
        let states = (try? await inspected.queueStates(names, on: node)) ?? []
        for state in states where state.leader != nil {
          guard let index = queues.firstIndex(where: { $0.plan.name == state.name }) else {
            continue
          }
          queues[index].state = state
        }
        if queues.allSatisfy({ $0.state != nil }) { return queues }
      }
      if clock.now() >= deadline || Task.isCancelled { return queues }
      try? await clock.sleep(for: FaultedCluster.pollInterval)
    }
  }
}
