import Environment
import Harness
import Operations
import SystemControl

/// Drains or revives the nodes, one after another.
struct SetMaintenance: FaultAction {
  let step: ActiveStep
  let isDrained: Bool
  var drained: [NodeID] = []
  var requirement: NodeRequirement { isDrained ? .serving : .running }

  mutating func inspect() async {
    if !isDrained { drained = await step.drainedNodes(among: cluster.runningNodes()) }
  }

  func obstacle(on node: ClusterSnapshot.Node, in snapshot: ClusterSnapshot) -> String? {
    isDrained || drained.contains(node.id) ? nil : "\(node.id) is not drained"
  }

  func inject(on nodes: [NodeID]) async throws(SystemFailure) -> Verification {
    let broker: any MaintenanceMode = try cluster.capability("maintenance mode")
    var before: [Bool] = []
    for node in nodes {
      before.append(try await broker.maintenanceStatus(of: node).isDrained)
      if isDrained { try await broker.drain(node) } else { try await broker.revive(node) }
    }
    return { [before] in
      await cluster.poll { () async throws(SystemFailure) in
        var result = VerificationResult(before.contains(!isDrained))
        for (node, wasDrained) in zip(nodes, before) {
          let now = try await broker.maintenanceStatus(of: node)
          let isSet = now.isDrained == isDrained && now.isListening != isDrained
          let modes = [wasDrained, now.isDrained].map { $0 ? "in maintenance" : "in service" }
          let port = now.isListening ? "open" : "closed"
          result.add(isSet, "\(node): \(modes[0]) before, \(modes[1]) after, client port \(port)")
          result.record([.before: wasDrained ? 1 : 0, .after: now.isDrained ? 1 : 0], of: node)
          result.record([.portOpen: now.isListening ? 1 : 0], of: node)
        }
        return result
      }
    }
  }

  static func undoAll(_ cleanup: inout FaultCleanup) async {
    let step = cleanup.step
    guard let broker = step.cluster.system as? any MaintenanceMode else { return }
    let drained = await step.drainedNodes(among: broker.nodes)
    await cleanup.attempt("revive \(drained)") { () async throws(SystemFailure) in
      for node in drained { try await broker.revive(node) }
    }
  }
}

/// Enables the stable feature flags that are disabled, as an operator does after an upgrade.
struct EnableFeatureFlags: FaultAction {
  let step: ActiveStep

  func redundancy(on targets: [NodeID], in snapshot: ClusterSnapshot) async -> String? {
    guard let broker = cluster.system as? any FeatureFlags else { return nil }
    guard let node = snapshot.running.first else { return "no node is running" }
    let disabled = try? await broker.disabledFeatureFlags(on: node)
    return disabled?.isEmpty == false ? nil : "\(node) reports no disabled feature flag"
  }

  func inject(on nodes: [NodeID]) async throws(SystemFailure) -> Verification {
    let broker: any FeatureFlags = try cluster.capability("feature flags")
    guard let node = await cluster.runningNodes().first else {
      throw SystemFailure(.failed, "no node is running")
    }
    let flags = try await broker.disabledFeatureFlags(on: node)
    guard !flags.isEmpty else {
      throw SystemFailure(.failed, "all stable feature flags are already enabled on \(node)")
    }
    try await broker.enableFeatureFlags(flags, via: node)
    return {
      await cluster.poll { () async throws(SystemFailure) in
        var figures = [FaultFigure(.before, Int64(flags.count))]
        var remaining = 0
        let running = await cluster.runningNodes()
        for peer in running {
          let disabled = try await broker.disabledFeatureFlags(on: peer)
          let count = disabled.count { flags.contains($0) }
          figures.append(FaultFigure(.after, Int64(count), of: peer))
          remaining = max(remaining, count)
        }
        return VerificationResult(
          !running.isEmpty && remaining == 0,
          "\(flags.count) feature flags disabled before, \(remaining) after: "
            + flags.joined(separator: ", "),
          FaultEvidence(figures: figures))
      }
    }
  }
}

/// Raises an alarm on the nodes until the step is healed.
struct RaiseAlarm: FaultAction {
  let step: ActiveStep
  let alarm: ResourceAlarm
  let requirement = NodeRequirement.serving

  func inject(on nodes: [NodeID]) async throws(SystemFailure) -> Verification {
    let broker: any ResourceAlarms = try cluster.capability("resource alarms")
    let undo: FaultUndo = { () async throws(SystemFailure) -> Verification in
      let released = state.update { state in
        state[step.id]?.lift()
        return nodes.filter { !state.hasAlarm(alarm, on: $0) }
      }
      return try await clear(on: released, broker)
    }
    state.update { $0.impose(.alarm(alarm), by: step.id, undo: undo) }
    for node in nodes { try await broker.raise(alarm, on: node) }
    return { await verify(on: nodes, isRaised: true, broker) }
  }

  /// Clears every alarm again: a node that was paused during its heal still has it.
  static func undoAll(_ cleanup: inout FaultCleanup) async {
    let step = cleanup.step
    guard let broker = step.cluster.system as? any ResourceAlarms else { return }
    for alarm in step.state.current.alarms {
      let raised = RaiseAlarm(step: step, alarm: alarm.resource)
      let action = "clear the \(alarm.resource.rawValue) alarm of \(alarm.node)"
      await cleanup.attempt(action) { () async throws(SystemFailure) in
        _ = try await raised.clear(on: [alarm.node], broker)
      }
    }
  }

  /// A node without a process has no alarm.
  private func clear(on nodes: [NodeID], _ broker: any ResourceAlarms) async throws(SystemFailure)
    -> Verification
  {
    var cleared: [NodeID] = []
    for node in nodes {
      if let processes = cluster.system as? any ProcessFaults,
        try await processes.incarnation(of: node) == nil
      {
        continue
      }
      try await broker.clear(alarm, on: node)
      cleared.append(node)
    }
    return { [cleared] in await verify(on: cleared, isRaised: false, broker) }
  }

  private func verify(on nodes: [NodeID], isRaised: Bool, _ broker: any ResourceAlarms) async
    -> VerificationResult
  {
    await cluster.poll { () async throws(SystemFailure) in
      var raised: [NodeID] = []
      for node in nodes where try await broker.alarms(on: node).contains(alarm) {
        raised.append(node)
      }
      let figures = nodes.map { FaultFigure(.after, raised.contains($0) ? 1 : 0, of: $0) }
      return VerificationResult(
        raised.count == (isRaised ? nodes.count : 0),
        "\(raised.count) of \(nodes.count) nodes report a \(alarm.rawValue) alarm",
        FaultEvidence(figures: figures))
    }
  }
}
