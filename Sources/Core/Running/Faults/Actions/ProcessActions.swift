import Environment
import Harness
import Operations
import SystemControl

struct Kill: FaultAction {
  let step: ActiveStep
  let requirement = NodeRequirement.process

  func inject(on nodes: [NodeID]) async throws(SystemFailure) -> Verification {
    let probe = try await ProcessProbe(nodes, cluster.capability("killing processes"), cluster)
    try await cluster.together(nodes) { (node) async throws(SystemFailure) in
      try await probe.processes.kill(node)
    }
    return { await probe.verifyDeath() }
  }
}

struct KillHost: FaultAction {
  let step: ActiveStep
  let requirement = NodeRequirement.process

  func inject(on nodes: [NodeID]) async throws(SystemFailure) -> Verification {
    let hosts: any HostFaults = try cluster.capability("taking hosts off the network")
    let probe = try await ProcessProbe(nodes, hosts, cluster)
    try await cluster.together(nodes) { (node) async throws(SystemFailure) in
      try await hosts.killHost(node)
    }
    return { await probe.verifySilentDeath(hosts) }
  }
}

/// Kills the nodes and takes them out of the rest of the run.
struct KillForever: FaultAction {
  let step: ActiveStep
  let requirement = NodeRequirement.process

  /// Clients stay with their node, and a queue without consumers cannot be drained.
  func obstacle(onAll targets: [NodeID], in snapshot: ClusterSnapshot) -> String? {
    if let reason = snapshot.obstacle(toLosing: targets) { return reason }
    let survivors = snapshot.survivors(without: targets).map(\.id)
    let clients = cluster.clients
    let remaining = clients.filter { survivors.contains($0.node) }
    for client in clients where !survivors.contains(client.node) {
      if !remaining.contains(where: { $0.queue == client.queue && $0.role == client.role }) {
        return "a queue would lose its last \(client.role.rawValue)"
      }
    }
    return nil
  }

  func inject(on nodes: [NodeID]) async throws(SystemFailure) -> Verification {
    guard cluster.lost.add(nodes, clusterSize: cluster.system.nodes.count) else {
      throw SystemFailure(.failed, "without \(nodes), no majority of the nodes would remain")
    }
    do throws(SystemFailure) {
      return try await Kill(step: step).inject(on: nodes)
    } catch {
      cluster.lost.remove(nodes)
      throw error
    }
  }
}

struct Stop: FaultAction {
  let step: ActiveStep
  let requirement = NodeRequirement.serving

  func inject(on nodes: [NodeID]) async throws(SystemFailure) -> Verification {
    let probe = try await ProcessProbe(nodes, cluster.capability("stopping processes"), cluster)
    for node in nodes { try await probe.processes.shutDown(node) }
    return { await probe.verifyDeath() }
  }
}

/// Another step may have started some of the nodes: what counts is that all run in the end. If none
/// had to be started, there is nothing to verify.
struct Start: FaultAction {
  let step: ActiveStep
  let requirement = NodeRequirement.down

  func inject(on targets: [NodeID]) async throws(SystemFailure) -> Verification {
    let processes: any ProcessFaults = try cluster.capability("starting processes")
    // A drained node accepts no clients, and would be mistaken for one whose boot hangs.
    let drained = await step.drainedNodes(among: targets)
    let nodes = targets.filter { !drained.contains($0) }
    guard !nodes.isEmpty else {
      throw SystemFailure(.failed, "\(targets) are running in maintenance mode: use revive")
    }
    let probe = try await ProcessProbe(nodes, processes, cluster)
    let launched = try await processes.launchStopped(among: nodes)
    // A repair also verifies the nodes that an interrupted step has launched.
    let isIdle = launched == 0 && !step.isOptionalOrRepair
    let refusing = try await step.awaitBootOrRefusal(of: nodes, processes)
    let repairs = cluster.setup.noteRemovals(by: cluster.system)
    return {
      var result = await probe.verifyRunning(isNew: isIdle, refusing: refusing)
      for repair in repairs { result.add(true, "Stoat first " + repair) }
      return result
    }
  }
}

struct Restart: FaultAction {
  let step: ActiveStep
  let requirement = NodeRequirement.serving

  func inject(on nodes: [NodeID]) async throws(SystemFailure) -> Verification {
    let processes: any ProcessFaults = try cluster.capability("restarting processes")
    let probe = try await ProcessProbe(nodes, processes, cluster)
    for node in nodes { try await processes.shutDown(node) }
    try await processes.launchStopped(among: nodes)
    try await step.awaitBoot(of: nodes, processes)
    return { await probe.verifyRunning(isNew: true) }
  }
}

/// Pauses or resumes processes.
struct Pause: FaultAction {
  let step: ActiveStep
  let isPaused: Bool
  var requirement: NodeRequirement { isPaused ? .running : .paused }

  func inject(on nodes: [NodeID]) async throws(SystemFailure) -> Verification {
    let processes: any ProcessFaults = try cluster.capability("pausing processes")
    let before = await states(of: nodes, processes)
    for node in nodes {
      if isPaused { try await processes.suspend(node) } else { try await processes.resume(node) }
    }
    return {
      await cluster.poll {
        let now = await states(of: nodes, processes)
        var result = VerificationResult()
        for (index, node) in nodes.enumerated() {
          let (old, new) = (before[index], now[index])
          result.add(
            new == isPaused && old == !isPaused,
            "\(node): the process \(Self.text(new)), before it \(Self.text(old))")
          if let old { result.record([.suspendedBefore: old ? 1 : 0], of: node) }
          if let new { result.record([.suspended: new ? 1 : 0], of: node) }
        }
        return result
      }
    }
  }

  /// Whether each process is paused; nil for one that does not run.
  private func states(of nodes: [NodeID], _ processes: any ProcessFaults) async -> [Bool?] {
    var states: [Bool?] = []
    for node in nodes { states.append(await processes.isSuspended(node)) }
    return states
  }

  private static func text(_ isSuspended: Bool?) -> String {
    isSuspended.map { $0 ? "stood still" : "ran" } ?? "was not there"
  }
}

extension ProcessFaults {
  /// Starts the nodes that do not run, and returns their number.
  @discardableResult
  fileprivate func launchStopped(among nodes: [NodeID]) async throws(SystemFailure) -> Int {
    var count = 0
    for node in nodes where try await incarnation(of: node) == nil {
      try await launch(node)
      count += 1
    }
    return count
  }
}
