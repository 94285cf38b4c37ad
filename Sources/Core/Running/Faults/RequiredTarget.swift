import Environment
import Harness
import Operations
import SystemControl

/// Resolves the target of a step that is not optional, whatever state its nodes are in.
struct RequiredTarget {
  private let step: ActiveStep
  private let triggers: Triggers?
  private var cluster: FaultedCluster { step.cluster }

  init(of step: ActiveStep, triggers: Triggers?) {
    self.step = step
    self.triggers = triggers
  }

  /// Empty if any part of it cannot be resolved.
  func resolve() async -> [NodeID] {
    var nodes: [NodeID] = []
    for target in step.fault.target?.members ?? [] {
      let found = await resolve(target)
      // A fault on only a part of a list would be another fault.
      if found.isEmpty { return [] }
      for node in found where !nodes.contains(node) { nodes.append(node) }
    }
    return nodes
  }

  private func resolve(_ target: FaultTarget) async -> [NodeID] {
    let draws = TargetDraws(seed: cluster.seed, step: step.id)
    let survivors = cluster.system.nodes.filter { !cluster.lost.contains($0) }
    if let nodes = draws.resolve(target, among: survivors) { return nodes }
    switch target {
    case .sameAs(let earlier):
      // What is still being done cannot be undone yet: a node that is about to end runs.
      return await step.state.targets(of: earlier, onceActed: step.fault.kind.isRestoring)
    case .trigger: return triggers?.triggeringNode(of: step.id).map { [$0] } ?? []
    case .leader(let kind): return await leader(of: kind).map { [$0] } ?? []
    case .mirror(let kind):
      let mirrors = await mirrors(of: kind)
      return Array(draws.shuffled(mirrors.sorted()).prefix(1))
    case .oldestMirror(let kind): return Array(await mirrors(of: kind).prefix(1))
    case .node, .random, .minority, .half, .all, .list: return []
    }
  }

  /// Who leads the first queue of a kind. While nobody does, it waits for the next one.
  private func leader(of kind: QueueKind) async -> NodeID? {
    guard cluster.system is any QueueInspection, cluster.queues.contains(where: { $0.kind == kind })
    else {
      return nil
    }
    let deadline = cluster.clock.now() + cluster.patience
    while true {
      if let leader = await state(of: kind)?.leader { return leader }
      // There may be no leader until a later step ends a fault, so that step must not wait.
      if case let state = step.state.current, state.begun.contains(where: \.isInForce) {
        step.state.update { $0[step.id]?.note(lateness: state.lateness) }
      }
      if cluster.clock.now() >= deadline || Task.isCancelled { return nil }
      try? await cluster.clock.sleep(for: FaultedCluster.pollInterval)
    }
  }

  /// The replicas that do not lead, oldest first.
  private func mirrors(of kind: QueueKind) async -> [NodeID] {
    guard let state = await state(of: kind) else { return [] }
    return state.replicas.map(\.node).filter { $0 != state.leader && !cluster.lost.contains($0) }
  }

  /// The first queue of a kind as the first node sees it that knows its leader.
  private func state(of kind: QueueKind) async -> QueueState? {
    guard let queue = cluster.queues.first(where: { $0.kind == kind }) else { return nil }
    return await cluster.state(of: queue)
  }
}
