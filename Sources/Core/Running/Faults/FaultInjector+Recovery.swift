import Environment
import Harness
import Operations

extension FaultInjector {
  /// Undoes the faults that are `isUndoneAutomatically` and still in force, once every step has
  /// finished. Returns a warning for each that could not be undone. A member that is added back has
  /// `catchUp` to copy its queue's backlog.
  func restore(after schedule: FaultSchedule, catchUp: Duration) async -> [String] {
    var warnings: [String?] = []
    for step in schedule.steps where step.fault.kind == .cutLink {
      // This throws if the schedule has healed the link. One that stays cut shows in the recovery.
      _ = try? await heal(step.id)
    }
    for undo in board.takeUndos(of: nil) {
      warnings.append(
        await attempt("heal a fault") { () async throws(SystemFailure) in
          _ = try await undo()
        })
    }
    let stopped = await targets(of: [.powerLoss, .wipe, .replaceNode], in: schedule)
    let drained = await drainedNodes(among: system.nodes)
    warnings.append(
      await attempt("revive \(drained)") { () async throws(SystemFailure) in
        try await revive(drained)
      })
    warnings.append(
      await attempt("start \(stopped)") { () async throws(SystemFailure) in
        try await bringBack(stopped)
      })
    warnings += await clearAlarms()
    let wiped = await targets(of: [.wipe], in: schedule)
    warnings += await restoreMembers(wiped: wiped, catchUp: catchUp)
    return warnings.compactMap { $0 }
  }

  /// Returns a warning if `work` fails.
  private func attempt(
    _ action: String, _ work: () async throws(SystemFailure) -> Void
  ) async -> String? {
    do throws(SystemFailure) {
      try await work()
      return nil
    } catch {
      return "could not \(action) before recovery: \(error.description)"
    }
  }

  /// The surviving nodes that steps of these kinds were aimed at.
  private func targets(of kinds: [FaultKind], in schedule: FaultSchedule) async -> [NodeID] {
    var hit: [NodeID] = []
    for step in schedule.steps where kinds.contains(step.fault.kind) {
      hit += await board.target(of: step.id)
    }
    return system.nodes.filter { hit.contains($0) && !lost.contains($0) }
  }

  private func revive(_ nodes: [NodeID]) async throws(SystemFailure) {
    guard let broker = system as? any MaintenanceMode else { return }
    for node in nodes { try await broker.revive(node) }
  }

  /// Starts the nodes that are down, together because they may need each other to boot.
  private func bringBack(_ nodes: [NodeID]) async throws(SystemFailure) {
    guard let processes = system as? any ProcessFaults else { return }
    for node in nodes where try await processes.incarnation(of: node) == nil {
      try await resetIfForgotten(node)
      try await processes.launch(node)
    }
    // Waiting for the boot also joins a blank node that found no peer when it started.
    let running = await runningNodes()
    try await awaitBoot(of: nodes.filter { running.contains($0) }, processes)
  }

  /// Completes a replacement that failed after the node had left the cluster.
  func resetIfForgotten(_ node: NodeID) async throws(SystemFailure) {
    guard let broker = system as? any NodeReplacement,
      changes.removals.contains(where: { $0.node == node })
    else { return }
    var isForgotten = false
    for peer in await runningNodes() {
      guard let members = try? await broker.clusterMembers(via: peer) else { continue }
      if members.contains(node) { return }
      isForgotten = true
    }
    if isForgotten { try await broker.reset(node) }
  }

  /// Clears every alarm again: a node that was paused during its heal still has it.
  private func clearAlarms() async -> [String?] {
    guard let broker = system as? any ResourceAlarms else { return [] }
    var warnings: [String?] = []
    for alarm in changes.alarms {
      let action = "clear the \(alarm.resource.rawValue) alarm of \(alarm.node)"
      warnings.append(
        await attempt(action) { () async throws(SystemFailure) in
          _ = try await clear(alarm.resource, on: [alarm.node], broker)
        })
    }
    return warnings
  }

  /// Adds removed members back. A wiped node may have left its queues in order to rejoin.
  private func restoreMembers(wiped: [NodeID], catchUp: Duration) async -> [String?] {
    guard let broker = system as? any MembershipChanges else { return [] }
    let size = system.nodes.count
    let everywhere = queues.filter { $0.kind == .quorum && $0.replicas(among: size) == size }
    let rejoined = wiped.map {
      OperatorChanges.Membership(node: $0, queues: everywhere.map(\.name))
    }
    var warnings: [String?] = []
    for removal in changes.removals + rejoined where !lost.contains(removal.node) {
      let action = "restore the members on \(removal.node)"
      warnings.append(
        await attempt(action) { () async throws(SystemFailure) in
          try await setMembership(
            of: removal.node, in: removal.queues, isMember: true, catchUp: catchUp, broker)
        })
    }
    return warnings
  }
}
