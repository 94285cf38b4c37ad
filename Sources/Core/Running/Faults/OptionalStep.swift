import Environment
import Harness
import Operations

/// An optional step that is due: inspects the cluster, chooses the target, and injects the fault or
/// records why it is skipped.
struct OptionalStep: Sendable {
  /// How long a target such as `leader` may stay unresolved.
  private static let resolutionLimit = Duration.seconds(1)

  private struct Skip: Error {
    let reason: String

    init(_ reason: String) { self.reason = reason }
  }

  let step: FaultStep
  let injector: FaultInjector

  private var kind: FaultKind { step.fault.kind }
  private var members: [FaultTarget] { step.fault.target?.members ?? [] }
  private var draws: TargetDraws { TargetDraws(seed: injector.seed, step: step.id) }

  func run() async {
    do throws(Skip) {
      try await inject()
    } catch {
      if Task.isCancelled { return injector.board.giveUp(step.id) }
      injector.skip(step, because: error.reason)
    }
  }

  private func inject() async throws(Skip) {
    var acting = injector
    acting.optionalStep = step.id
    if case .setMirroring(let mirroring) = step.fault {
      acting.queues = try await queues(changedBy: mirroring)
    }
    // Queues first: asking for them can be slow, and the state of the nodes must be fresh.
    let inspected = injector.clock.now()
    let queueStates = await inspectQueues()
    let nodes = await inspectNodes()
    let cluster = Applicability(
      fault: step.fault, nodes: nodes, queues: queueStates, clients: injector.clients,
      hasUnhealedFault: injector.ledger.canHeal(nil))
    let targets = try await chooseTargets(in: cluster)
    if let reason = await versionObstacle(targets, in: cluster) { throw Skip(reason) }
    if let reason = obstacle(targets, in: cluster) { throw Skip(reason) }
    if let affected = cluster.affectedQueues(targets) { acting.queues = affected }
    guard !Task.isCancelled,
      injector.ledger.claim(step, on: targets, inspected: inspected, at: injector.clock.now())
    else { throw Skip("another step began at the same time") }
    await acting.perform(claimed: step, on: targets)
  }

  private func obstacle(_ targets: [NodeID], in cluster: Applicability) -> String? {
    if case .heal(let earlier) = step.fault, !injector.ledger.canHeal(earlier) {
      return "there is nothing to heal"
    }
    return cluster.obstacle(onAll: targets) ?? linkObstacle(targets)
  }

  private func linkObstacle(_ targets: [NodeID]) -> String? {
    let layout = PartitionLayout(nodes: injector.system.nodes, draws: draws)
    var ways: [LinkWay] = []
    switch step.fault {
    case .partition(let partition): ways = layout.ways(of: partition, target: targets)
    case .slowLinks: ways = layout.ways(of: .isolate(.all), target: targets)
    case .cutLink:
      if targets.count == 2 { ways = [LinkWay(from: .node(targets[0]), to: .node(targets[1]))] }
    default: return nil
    }
    if ways.isEmpty { return "the target leaves no link to affect" }
    if kind == .slowLinks { return nil }
    let other = injector.board.conflict(ways, .cut(onlyStream: kind == .oneWayStream))
    return other.map { "step \($0) cuts one of its links in another way" }
  }
}

// MARK: - Choosing the target

extension OptionalStep {
  private func chooseTargets(in cluster: Applicability) async throws(Skip) -> [NodeID] {
    var chosen: [NodeID] = []
    for target in members {
      let found = await resolve(target, besides: chosen, in: cluster)
      if found.isEmpty { throw Skip("the target (\(target.words)) could not be resolved") }
      for node in found where !chosen.contains(node) { chosen.append(node) }
    }
    let applicable = chosen.filter { cluster.obstacle(on: $0) == nil }
    return applicable.isEmpty ? chosen : applicable
  }

  private func resolve(
    _ target: FaultTarget, besides chosen: [NodeID], in cluster: Applicability
  ) async -> [NodeID] {
    let survivors = cluster.nodes.filter { $0.process != .lost }.map(\.id)
    switch target {
    case .random: return choose(among: survivors, besides: chosen, in: cluster)
    case .leader(let type): return Self.state(of: type, in: cluster)?.leader.map { [$0] } ?? []
    case .mirror(let type):
      return choose(among: Self.followers(of: type, in: cluster), besides: chosen, in: cluster)
    case .oldestMirror(let type): return Array(Self.followers(of: type, in: cluster).prefix(1))
    case .sameAs(let earlier): return await injector.board.target(of: earlier)
    case .trigger: return injector.occasions?.triggeringNode(of: step.id).map { [$0] } ?? []
    case .node, .minority, .half, .all, .list: return draws.resolve(target, among: survivors) ?? []
    }
  }

  /// A random candidate, preferably one on which the fault applies, and of those a running one.
  private func choose(
    among candidates: [NodeID], besides chosen: [NodeID], in cluster: Applicability
  ) -> [NodeID] {
    let order = draws.shuffled(candidates.sorted()).filter { !chosen.contains($0) }
    let applicable = order.filter { node in
      members.count > 1 ? cluster.obstacle(on: node) == nil : obstacle([node], in: cluster) == nil
    }
    let running = cluster.running
    let preferred = applicable.filter { running.contains($0) }
    return Array((preferred + applicable + order).prefix(1))
  }

  private static func state(of kind: QueueKind, in cluster: Applicability) -> QueueState? {
    cluster.queues.first { $0.plan.kind == kind }?.state
  }

  private static func followers(of kind: QueueKind, in cluster: Applicability) -> [NodeID] {
    guard let state = state(of: kind, in: cluster) else { return [] }
    return state.replicas.map(\.node).filter { $0 != state.leader }
  }
}

// MARK: - Inspecting the cluster

extension OptionalStep {
  private func inspectNodes() async -> [Applicability.Node] {
    let (system, ledger) = (injector.system, injector.ledger)
    let wiped = ledger.nodes(hitBy: .wipe)
    var drained: [NodeID] = []
    if kind == .revive { drained = await injector.drainedNodes(among: injector.runningNodes()) }
    var nodes: [Applicability.Node] = []
    for id in system.nodes {
      var node = Applicability.Node(id: id)
      node.wasWiped = wiped.contains(id)
      node.isDrained = drained.contains(id)
      if injector.lost.contains(id) {
        node.process = .lost
      } else if let processes = system as? any ProcessFaults {
        let isPaused = await processes.isSuspended(id)
        if isPaused == nil { node.process = .down }
        if isPaused == true { node.process = .paused }
        if isPaused == false { node.acceptsClients = await processes.acceptsClients(id) }
      }
      if kind == .resetClients, let links = system as? any LinkFaults {
        let probe = try? await links.probe([LinkWay(from: .clients(id), to: .node(id))])
        node.hasClientConnections = (probe?.connections ?? 0) > 0
      }
      node.occupant = ledger.occupant(of: id, blocking: kind)
      nodes.append(node)
    }
    return nodes
  }

  /// The queues that the target or the decision depends on, in the order of the plan.
  private var relevantQueues: [QueuePlan] {
    let selectsQueues = kind == .transferLeader || kind == .addMember || kind == .synchronise
    if selectsQueues || Applicability.isDestructive(kind) { return injector.queues }
    var named: [QueueID] = []
    for target in members {
      switch target {
      case .leader(let type), .mirror(let type), .oldestMirror(let type):
        if let first = injector.queues.first(where: { $0.kind == type }) { named.append(first.id) }
      default: break
      }
    }
    return injector.queues.filter { named.contains($0.id) }
  }

  /// Asks the running nodes until each queue has a leader, for at most `resolutionLimit`.
  private func inspectQueues() async -> [Applicability.Queue] {
    var queues = relevantQueues.map { Applicability.Queue(plan: $0) }
    guard !queues.isEmpty, let inspected = injector.system as? any QueueInspection else {
      return queues
    }
    let clock = injector.clock
    let deadline = clock.now() + Self.resolutionLimit
    while true {
      for node in await injector.runningNodes() {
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
      try? await clock.sleep(for: FaultInjector.probeInterval)
    }
  }

  private func queues(changedBy mirroring: Mirroring) async throws(Skip) -> [QueuePlan] {
    let mirrored = injector.queues.filter { $0.kind == .mirrored }
    guard let broker = injector.system as? any QueueAdministration,
      let policies = try? await broker.mirroring(of: mirrored)
    else { throw Skip("no node reports the policies") }
    var changed: [QueuePlan] = []
    for (queue, policy) in zip(mirrored, policies)
    where policy != broker.words(for: mirroring.replacing(queue.mirroring)) {
      changed.append(queue)
    }
    if changed.isEmpty { throw Skip("every mirrored queue has this policy already") }
    return changed
  }

  /// Why there is nothing to upgrade or to enable.
  private func versionObstacle(_ targets: [NodeID], in cluster: Applicability) async -> String? {
    if kind == .upgrade {
      let upgraded = injector.ledger.nodes(hitBy: .upgrade)
      return targets.first { upgraded.contains($0) }.map { "\($0) is upgraded already" }
    }
    guard kind == .enableFeatureFlags, let broker = injector.system as? any FeatureFlags else {
      return nil
    }
    guard let node = cluster.running.first else { return "no node is running" }
    let disabled = try? await broker.disabledFeatureFlags(on: node)
    return disabled?.isEmpty == false ? nil : "\(node) reports no disabled feature flag"
  }
}
