import Environment
import Harness
import Operations
import SystemControl

/// The evidence is each disk's count of power losses, and the bytes that it dropped (`affected`).
struct PowerLoss: FaultAction {
  private static let tearStream: UInt64 = 0x7465_6172

  let step: ActiveStep
  let unsynced: UnsyncedData
  let requirement = NodeRequirement.process

  func inject(on nodes: [NodeID]) async throws(SystemFailure) -> Verification {
    let disks: any DiskFaults = try cluster.capability("power loss")
    let processes = try await ProcessProbe(nodes, disks, cluster)
    let before = try await disks.probes(of: nodes)
    var draws = SeededGenerator(
      seed: cluster.seed, stream: Self.tearStream, index: UInt64(step.id.rawValue))
    try await disks.cutPower(of: nodes, tearSeed: unsynced == .tear ? draws.next() : nil)
    // Before the step counts as done: a node that has started again writes new data.
    let after = try await disks.probes(of: nodes)
    return {
      var result = await processes.verifySilentDeath(disks)
      for (index, node) in nodes.enumerated() {
        let (old, new) = (before[index], after[index])
        let isLost = new.powerLosses > old.powerLosses && !new.hasUnsyncedData
        let dropped = isLost ? new.droppedBytes : 0
        result.add(
          isLost,
          isLost ? "\(node) lost \(dropped) unsynced bytes" : "the disk of \(node) kept power")
        result.record(
          [.before: old.powerLosses, .after: new.powerLosses, .affected: dropped], of: node)
      }
      return result
    }
  }
}

/// A node that is already down is erased too. The evidence counts the entries of its directory.
struct Wipe: FaultAction {
  let step: ActiveStep
  let repair: WipeRepair

  func obstacle(onAll targets: [NodeID], in snapshot: ClusterSnapshot) -> String? {
    snapshot.obstacle(toLosing: targets)
  }

  func inject(on nodes: [NodeID]) async throws(SystemFailure) -> Verification {
    let erasure: any DataErasure = try cluster.capability("erasing data")
    let processes = try await ProcessProbe(nodes, erasure, cluster).before
    try await cluster.together(nodes) { (node) async throws(SystemFailure) in
      try await erasure.kill(node)
    }
    var result = VerificationResult()
    for (node, process) in zip(nodes, processes) {
      let before = try await erasure.dataEntries(of: node)
      try await erasure.eraseData(of: node)
      (erasure as? any WipedNodeRemoval)?.setRepair(repair, of: node)
      state.update { $0.damage.erase(node) }
      let after = try await erasure.dataEntries(of: node)
      let now = try await erasure.incarnation(of: node)
      result.add(
        now == nil && before > 0 && after == 0,
        "\(node): \(now?.description ?? "no process"), \(before) entries in its data directory "
          + "before, \(after) after")
      result.recordProcess(of: node, before: process, after: now)
      result.record([.before: before, .after: after], of: node)
    }
    return { [result] in result }
  }
}

/// Verified once the disk reports the fault (`after`) and has delayed or failed operations since
/// (`affected`). Stoat uses a small file of its own, so that this works on an idle node.
struct DegradeDisks: FaultAction {
  let step: ActiveStep

  func inject(on nodes: [NodeID]) async throws(SystemFailure) -> Verification {
    let disks: any DiskFaults = try cluster.capability("disk faults")
    let wanted = step.fault.diskConditions
    let before = try await disks.probes(of: nodes)
    let undo: FaultUndo = { () async throws(SystemFailure) -> Verification in
      try await restore(nodes, disks)
    }
    state.update { state in
      state.impose(.disk(wanted), by: step.id, undo: undo)
      if wanted.causesErrors { state.damage.expose(nodes) }
    }
    try await cluster.together(nodes) { (node) async throws(SystemFailure) in
      _ = try await updateDisk(of: node, disks)
    }
    return {
      await cluster.poll { () async throws(SystemFailure) in
        let now = try await disks.probes(of: nodes)
        var result = VerificationResult()
        for (index, node) in nodes.enumerated() {
          let affected = now[index].affectedOperations - before[index].affectedOperations
          let isInForce = now[index].conditions.includes(wanted)
          result.add(
            isInForce && (affected > 0 || step.isOptionalOrRepair),
            "\(node): \(isInForce ? "in force" : "not in force"), "
              + "\(affected) disk operations affected")
          result.record([.after: isInForce ? 1 : 0, .affected: affected], of: node)
        }
        return result
      }
    }
  }

  /// Ends this step's conditions, and starts the nodes that crashed under them.
  private func restore(_ nodes: [NodeID], _ disks: any DiskFaults) async throws(SystemFailure)
    -> Verification
  {
    let ended = step.fault.diskConditions
    let before = try await disks.probes(of: nodes)
    state.update { $0[step.id]?.lift() }
    var result = VerificationResult()
    for (node, old) in zip(nodes, before) {
      let wanted = try await updateDisk(of: node, disks)
      let now = try await disks.probeDisk(of: node).conditions
      let (wasInForce, isInForce) = (old.conditions.includes(ended), now.includes(ended))
      // Another step may have changed the disk since, or may impose the same fault.
      result.add(
        wasInForce && (now == wanted || now == state.current.diskConditions(of: node)),
        "\(node): \(step.fault.name) \(wasInForce ? "was" : "was not") in force and "
          + (isInForce ? "still is" : "is not now"))
      result.record([.before: wasInForce ? 1 : 0, .after: isInForce ? 1 : 0], of: node)
    }
    let restarted = await state.restartCrashedNodes(of: cluster.system)
    // The wait belongs to the heal: this step may still be injecting.
    var heal = ActiveStep(unrecordedOn: cluster, state: state)
    heal.isOptionalOrRepair = step.isOptionalOrRepair
    return { [restored = result, heal] in
      var result = restored
      for node in restarted {
        // Whether the node can boot is a result of the run, not evidence of the heal.
        try? await heal.awaitBoot(of: [node], disks)
        let now = try? await disks.incarnation(of: node)
        result.detail += "; \(node) had crashed and was started again"
        result.recordProcess(of: node, before: nil, after: now)
      }
      return result
    }
  }

  /// Gives the disk the conditions of all faults in force, and returns them. It repeats if a
  /// concurrent step has changed them meanwhile.
  private func updateDisk(
    of node: NodeID, _ disks: any DiskFaults
  ) async throws(SystemFailure) -> DiskConditions {
    while true {
      let wanted = state.current.diskConditions(of: node)
      try await disks.setDiskConditions(wanted, of: node)
      if state.current.diskConditions(of: node) == wanted { return wanted }
    }
  }
}

extension FaultState {
  /// Launches the exposed nodes that have exited and whose disks work again, as a service manager
  /// would. Each is launched once, so a node that cannot boot from its data stays down.
  @discardableResult
  func restartCrashedNodes(of system: any System) async -> [NodeID] {
    guard let processes = system as? any ProcessFaults else { return [] }
    var restarted: [NodeID] = []
    for node in current.damage.exposed where !current.diskConditions(of: node).causesErrors {
      do throws(SystemFailure) {
        guard try await processes.incarnation(of: node) == nil,
          update({ !$0.explainsAbsence(of: node) && $0.damage.endExposure(of: node) })
        else { continue }
        try await processes.launch(node)
        restarted.append(node)
      } catch {
        // The recovery phase reports a node that stays down.
        continue
      }
    }
    update { $0.damage.restarted += restarted }
    return restarted
  }
}

extension DiskFaults {
  fileprivate func probes(of nodes: [NodeID]) async throws(SystemFailure) -> [DiskProbe] {
    var found: [DiskProbe] = []
    for node in nodes { found.append(try await probeDisk(of: node)) }
    return found
  }
}

extension DiskConditions {
  fileprivate var causesErrors: Bool { isFull || !failing.isEmpty }

  fileprivate func includes(_ other: DiskConditions) -> Bool { combined(with: other) == self }
}

extension DiskProbe {
  /// All kinds count, because where faults overlap only the first one hits an operation.
  fileprivate var affectedOperations: Int {
    delayedOperations + rejectedOperations + failedOperations
  }
}
