import Environment
import Harness
import Operations

struct Kill: FaultAction {
  let context: FaultContext
  let requirement = NodeRequirement.process

  func inject(on nodes: [NodeID]) async throws(SystemFailure) -> Proof {
    let probe = try await ProcessProbe(nodes, context.capability("killing processes"), context)
    try await context.together(nodes) { (node) async throws(SystemFailure) in
      try await probe.processes.kill(node)
    }
    return { await probe.lookForDeath() }
  }
}

struct KillHost: FaultAction {
  let context: FaultContext
  let requirement = NodeRequirement.process

  func inject(on nodes: [NodeID]) async throws(SystemFailure) -> Proof {
    let hosts: any HostFaults = try context.capability("taking hosts off the network")
    let probe = try await ProcessProbe(nodes, hosts, context)
    try await context.together(nodes) { (node) async throws(SystemFailure) in
      try await hosts.killHost(node)
    }
    return { await probe.lookForSilentDeath(hosts) }
  }
}

/// Kills the nodes and takes them out of the rest of the run.
struct KillForever: FaultAction {
  let context: FaultContext
  let requirement = NodeRequirement.process

  /// Clients stay with their node, and a queue without consumers cannot be drained.
  func obstacle(onAll targets: [NodeID], in cluster: ClusterSnapshot) -> String? {
    if let reason = cluster.obstacle(toLosing: targets) { return reason }
    let survivors = cluster.survivors(without: targets).map(\.id)
    let clients = context.clients
    let remaining = clients.filter { survivors.contains($0.node) }
    for client in clients where !survivors.contains(client.node) {
      if !remaining.contains(where: { $0.queue == client.queue && $0.role == client.role }) {
        return "a queue would lose its last \(client.role.rawValue)"
      }
    }
    return nil
  }

  func inject(on nodes: [NodeID]) async throws(SystemFailure) -> Proof {
    guard context.lost.add(nodes, clusterSize: context.system.nodes.count) else {
      throw SystemFailure(.failed, "without \(nodes), no majority of the nodes would remain")
    }
    do throws(SystemFailure) {
      return try await Kill(context: context).inject(on: nodes)
    } catch {
      context.lost.remove(nodes)
      throw error
    }
  }
}

struct Stop: FaultAction {
  let context: FaultContext
  let requirement = NodeRequirement.serving

  func inject(on nodes: [NodeID]) async throws(SystemFailure) -> Proof {
    let probe = try await ProcessProbe(nodes, context.capability("stopping processes"), context)
    for node in nodes { try await probe.processes.shutDown(node) }
    return { await probe.lookForDeath() }
  }
}

/// Another step may have started some of the nodes: what counts is that all run in the end. If none
/// had to be started, there is nothing to verify.
struct Start: FaultAction {
  let context: FaultContext
  let requirement = NodeRequirement.down

  func inject(on targets: [NodeID]) async throws(SystemFailure) -> Proof {
    let processes: any ProcessFaults = try context.capability("starting processes")
    // A drained node accepts no clients, and would be mistaken for one whose boot hangs.
    let drained = context.changes.drained.isEmpty ? [] : await context.drainedNodes(among: targets)
    let nodes = targets.filter { !drained.contains($0) }
    guard !nodes.isEmpty else {
      throw SystemFailure(.failed, "\(targets) are running in maintenance mode: use revive")
    }
    let probe = try await ProcessProbe(nodes, processes, context)
    let launched = try await processes.launchStopped(among: nodes)
    // A repair also verifies the nodes that an interrupted step has launched.
    let isIdle = launched == 0 && context.optionalStep == nil
    let refusing = try await context.awaitBootOrRefusal(of: nodes, processes)
    let repairs = context.setup.noteRemovals(by: context.system)
    return {
      var seen = await probe.lookForLife(isNew: isIdle, refusing: refusing)
      for repair in repairs { seen.add(true, "Stoat first " + repair) }
      return seen
    }
  }
}

struct Restart: FaultAction {
  let context: FaultContext
  let requirement = NodeRequirement.serving

  func inject(on nodes: [NodeID]) async throws(SystemFailure) -> Proof {
    let processes: any ProcessFaults = try context.capability("restarting processes")
    let probe = try await ProcessProbe(nodes, processes, context)
    for node in nodes { try await processes.shutDown(node) }
    try await processes.launchStopped(among: nodes)
    try await context.awaitBoot(of: nodes, processes)
    return { await probe.lookForLife(isNew: true) }
  }
}

/// Pauses or resumes processes.
struct Pause: FaultAction {
  let context: FaultContext
  let isPaused: Bool
  var requirement: NodeRequirement { isPaused ? .running : .paused }

  func inject(on nodes: [NodeID]) async throws(SystemFailure) -> Proof {
    let processes: any ProcessFaults = try context.capability("pausing processes")
    let before = await states(of: nodes, processes)
    for node in nodes {
      if isPaused { try await processes.suspend(node) } else { try await processes.resume(node) }
    }
    return {
      await context.repeatUntilEvidence {
        let now = await states(of: nodes, processes)
        var seen = Sighting()
        for (node, (old, new)) in zip(nodes, zip(before, now)) {
          seen.add(
            new == isPaused && old == !isPaused,
            "\(node): the process \(Self.text(new)), before it \(Self.text(old))")
          if let old { seen.record([.suspendedBefore: old ? 1 : 0], of: node) }
          if let new { seen.record([.suspended: new ? 1 : 0], of: node) }
        }
        return seen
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
