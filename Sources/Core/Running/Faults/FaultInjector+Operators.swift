import Environment
import Harness
import Operations

extension FaultInjector {
  /// The nodes whose process runs and is not paused.
  func runningNodes() async -> [NodeID] {
    guard let processes = system as? any ProcessFaults else { return system.nodes }
    var running: [NodeID] = []
    for node in system.nodes where await processes.isSuspended(node) == false {
      running.append(node)
    }
    return running
  }

  /// Kills the nodes and takes them out of the rest of the run.
  func killForever(_ nodes: [NodeID]) async throws(SystemFailure) -> Proof {
    guard lost.add(nodes, clusterSize: system.nodes.count) else {
      throw SystemFailure(.failed, "without \(nodes), no majority of the nodes would remain")
    }
    do throws(SystemFailure) {
      return try await kill(nodes)
    } catch {
      lost.remove(nodes)
      throw error
    }
  }

  /// Drains or revives the nodes, one after another.
  func setMaintenance(of nodes: [NodeID], isDrained: Bool) async throws(SystemFailure) -> Proof {
    let broker: any MaintenanceMode = try capability("maintenance mode")
    if isDrained { changes.noteDrain(of: nodes) }
    var found: [Bool] = []
    for node in nodes {
      found.append(try await broker.maintenanceStatus(of: node).isDrained)
      if isDrained { try await broker.drain(node) } else { try await broker.revive(node) }
    }
    let before = found
    return {
      await repeatUntilEvidence { () async throws(SystemFailure) in
        var isProved = before.contains(!isDrained)
        var seen: [String] = []
        var figures: [FaultFigure] = []
        for (node, wasDrained) in zip(nodes, before) {
          let now = try await broker.maintenanceStatus(of: node)
          isProved = isProved && now.isDrained == isDrained && now.isListening != isDrained
          let modes = [wasDrained, now.isDrained].map { $0 ? "in maintenance" : "in service" }
          let port = now.isListening ? "open" : "closed"
          seen.append("\(node): \(modes[0]) before, \(modes[1]) after, client port \(port)")
          figures.append(FaultFigure(.before, wasDrained ? 1 : 0, of: node))
          figures.append(FaultFigure(.after, now.isDrained ? 1 : 0, of: node))
          figures.append(FaultFigure(.portOpen, now.isListening ? 1 : 0, of: node))
        }
        return Sighting(isProved, seen.joined(separator: "; "), FaultEvidence(figures: figures))
      }
    }
  }

  /// Those of the nodes that are in maintenance mode now.
  func drainedNodes(among nodes: [NodeID]) async -> [NodeID] {
    guard let broker = system as? any MaintenanceMode else { return [] }
    var drained: [NodeID] = []
    for node in nodes where changes.drained.contains(node) {
      let status = try? await broker.maintenanceStatus(of: node)
      if status?.isDrained == true { drained.append(node) }
    }
    return drained
  }

  /// Enables the stable feature flags that are disabled, as an operator does after an upgrade.
  func enableFeatureFlags() async throws(SystemFailure) -> Proof {
    let broker: any FeatureFlags = try capability("feature flags")
    guard let node = await runningNodes().first else {
      throw SystemFailure(.failed, "no node is running")
    }
    let flags = try await broker.disabledFeatureFlags(on: node)
    guard !flags.isEmpty else {
      throw SystemFailure(.failed, "all stable feature flags are already enabled on \(node)")
    }
    try await broker.enableFeatureFlags(flags, via: node)
    return {
      await repeatUntilEvidence { () async throws(SystemFailure) in
        var figures = [FaultFigure(.before, Int64(flags.count))]
        var remaining = 0
        let running = await runningNodes()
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

  /// Raises an alarm on the nodes until the step is healed.
  func raise(
    _ alarm: ResourceAlarm, _ step: FaultStep, on nodes: [NodeID]
  ) async throws(SystemFailure) -> Proof {
    let broker: any ResourceAlarms = try capability("resource alarms")
    changes.noteAlarm(alarm, on: nodes, by: step.id)
    board.registerUndo(for: step.id) { () async throws(SystemFailure) -> Proof in
      try await clear(alarm, on: changes.releaseAlarms(of: step.id), broker)
    }
    for node in nodes { try await broker.raise(alarm, on: node) }
    return { await look(for: alarm, on: nodes, isRaised: true, broker) }
  }

  /// Clears an alarm. A node without a process has none.
  func clear(
    _ alarm: ResourceAlarm, on nodes: [NodeID], _ broker: any ResourceAlarms
  ) async throws(SystemFailure) -> Proof {
    var cleared: [NodeID] = []
    for node in nodes {
      if let processes = system as? any ProcessFaults,
        try await processes.incarnation(of: node) == nil
      {
        continue
      }
      try await broker.clear(alarm, on: node)
      cleared.append(node)
    }
    let running = cleared
    return { await look(for: alarm, on: running, isRaised: false, broker) }
  }

  private func look(
    for alarm: ResourceAlarm, on nodes: [NodeID], isRaised: Bool, _ broker: any ResourceAlarms
  ) async -> Sighting {
    await repeatUntilEvidence { () async throws(SystemFailure) in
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
