import Environment
import Harness
import Operations

/// Drains or revives the nodes, one after another.
struct SetMaintenance: FaultAction {
  let context: FaultContext
  let isDrained: Bool
  var drained: [NodeID] = []
  var requirement: NodeRequirement { isDrained ? .serving : .running }

  mutating func inspect() async {
    if !isDrained { drained = await context.drainedNodes(among: context.runningNodes()) }
  }

  func obstacle(on node: ClusterSnapshot.Node, in cluster: ClusterSnapshot) -> String? {
    isDrained || drained.contains(node.id) ? nil : "\(node.id) is not drained"
  }

  func inject(on nodes: [NodeID]) async throws(SystemFailure) -> Proof {
    let broker: any MaintenanceMode = try context.capability("maintenance mode")
    if isDrained { context.changes.noteDrain(of: nodes) }
    var before: [Bool] = []
    for node in nodes {
      before.append(try await broker.maintenanceStatus(of: node).isDrained)
      if isDrained { try await broker.drain(node) } else { try await broker.revive(node) }
    }
    return { [before] in
      await context.repeatUntilEvidence { () async throws(SystemFailure) in
        var seen = Sighting(before.contains(!isDrained))
        for (node, wasDrained) in zip(nodes, before) {
          let now = try await broker.maintenanceStatus(of: node)
          let isSet = now.isDrained == isDrained && now.isListening != isDrained
          let modes = [wasDrained, now.isDrained].map { $0 ? "in maintenance" : "in service" }
          let port = now.isListening ? "open" : "closed"
          seen.add(isSet, "\(node): \(modes[0]) before, \(modes[1]) after, client port \(port)")
          seen.record([.before: wasDrained ? 1 : 0, .after: now.isDrained ? 1 : 0], of: node)
          seen.record([.portOpen: now.isListening ? 1 : 0], of: node)
        }
        return seen
      }
    }
  }

  static func undoAll(in context: FaultContext, _ cleanup: inout FaultCleanup) async {
    guard let broker = context.system as? any MaintenanceMode else { return }
    let drained = await context.drainedNodes(among: broker.nodes)
    await cleanup.attempt("revive \(drained)") { () async throws(SystemFailure) in
      for node in drained { try await broker.revive(node) }
    }
  }
}

/// Enables the stable feature flags that are disabled, as an operator does after an upgrade.
struct EnableFeatureFlags: FaultAction {
  let context: FaultContext

  func redundancy(on targets: [NodeID], in cluster: ClusterSnapshot) async -> String? {
    guard let broker = context.system as? any FeatureFlags else { return nil }
    guard let node = cluster.running.first else { return "no node is running" }
    let disabled = try? await broker.disabledFeatureFlags(on: node)
    return disabled?.isEmpty == false ? nil : "\(node) reports no disabled feature flag"
  }

  func inject(on nodes: [NodeID]) async throws(SystemFailure) -> Proof {
    let broker: any FeatureFlags = try context.capability("feature flags")
    guard let node = await context.runningNodes().first else {
      throw SystemFailure(.failed, "no node is running")
    }
    let flags = try await broker.disabledFeatureFlags(on: node)
    guard !flags.isEmpty else {
      throw SystemFailure(.failed, "all stable feature flags are already enabled on \(node)")
    }
    try await broker.enableFeatureFlags(flags, via: node)
    return {
      await context.repeatUntilEvidence { () async throws(SystemFailure) in
        var figures = [FaultFigure(.before, Int64(flags.count))]
        var remaining = 0
        let running = await context.runningNodes()
        for peer in running {
          let disabled = try await broker.disabledFeatureFlags(on: peer)
          let count = disabled.count { flags.contains($0) }
          figures.append(FaultFigure(.after, Int64(count), of: peer))
          remaining = max(remaining, count)
        }
        return Sighting(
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
  let context: FaultContext
  let step: FaultID
  let alarm: ResourceAlarm
  let requirement = NodeRequirement.serving

  func inject(on nodes: [NodeID]) async throws(SystemFailure) -> Proof {
    let broker: any ResourceAlarms = try context.capability("resource alarms")
    context.changes.noteAlarm(alarm, on: nodes, by: step)
    context.board.registerUndo(for: step) { () async throws(SystemFailure) -> Proof in
      try await clear(on: context.changes.releaseAlarms(of: step), broker)
    }
    for node in nodes { try await broker.raise(alarm, on: node) }
    return { await look(on: nodes, isRaised: true, broker) }
  }

  /// Clears every alarm again: a node that was paused during its heal still has it.
  static func undoAll(in context: FaultContext, _ cleanup: inout FaultCleanup) async {
    guard let broker = context.system as? any ResourceAlarms else { return }
    for alarm in context.changes.alarms {
      let raised = RaiseAlarm(context: context, step: alarm.step, alarm: alarm.resource)
      let action = "clear the \(alarm.resource.rawValue) alarm of \(alarm.node)"
      await cleanup.attempt(action) { () async throws(SystemFailure) in
        _ = try await raised.clear(on: [alarm.node], broker)
      }
    }
  }

  /// A node without a process has no alarm.
  private func clear(on nodes: [NodeID], _ broker: any ResourceAlarms) async throws(SystemFailure)
    -> Proof
  {
    var cleared: [NodeID] = []
    for node in nodes {
      if let processes = context.system as? any ProcessFaults,
        try await processes.incarnation(of: node) == nil
      {
        continue
      }
      try await broker.clear(alarm, on: node)
      cleared.append(node)
    }
    return { [cleared] in await look(on: cleared, isRaised: false, broker) }
  }

  private func look(on nodes: [NodeID], isRaised: Bool, _ broker: any ResourceAlarms) async
    -> Sighting
  {
    await context.repeatUntilEvidence { () async throws(SystemFailure) in
      var raised: [NodeID] = []
      for node in nodes where try await broker.alarms(on: node).contains(alarm) {
        raised.append(node)
      }
      let figures = nodes.map { FaultFigure(.after, raised.contains($0) ? 1 : 0, of: $0) }
      return Sighting(
        raised.count == (isRaised ? nodes.count : 0),
        "\(raised.count) of \(nodes.count) nodes report a \(alarm.rawValue) alarm",
        FaultEvidence(figures: figures))
    }
  }
}
