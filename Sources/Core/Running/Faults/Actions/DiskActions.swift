import Environment
import Harness
import Operations

/// The evidence is each disk's count of power losses, and the bytes that it dropped (`affected`).
struct PowerLoss: FaultAction {
  private static let tearStream: UInt64 = 0x7465_6172

  let context: FaultContext
  let step: FaultStep
  let unsynced: UnsyncedData
  let requirement = NodeRequirement.process

  func inject(on nodes: [NodeID]) async throws(SystemFailure) -> Proof {
    let disks: any DiskFaults = try context.capability("power loss")
    let processes = try await ProcessProbe(nodes, disks, context)
    let before = try await disks.probes(of: nodes)
    var draws = SeededGenerator(
      seed: context.seed, stream: Self.tearStream, index: UInt64(step.id.rawValue))
    try await disks.cutPower(of: nodes, tearSeed: unsynced == .tear ? draws.next() : nil)
    // Before the step counts as done: a node that has started again writes new data.
    let after = try await disks.probes(of: nodes)
    return {
      var seen = await processes.lookForSilentDeath(disks)
      for (index, node) in nodes.enumerated() {
        let (old, new) = (before[index], after[index])
        let isLost = new.powerLosses > old.powerLosses && !new.hasUnsyncedData
        let dropped = isLost ? new.droppedBytes : 0
        seen.add(
          isLost,
          isLost ? "\(node) lost \(dropped) unsynced bytes" : "the disk of \(node) kept power")
        seen.record(
          [.before: old.powerLosses, .after: new.powerLosses, .affected: dropped], of: node)
      }
      return seen
    }
  }
}

/// A node that is already down is erased too. The evidence counts the entries of its directory.
struct Wipe: FaultAction {
  let context: FaultContext
  let repair: WipeRepair

  func obstacle(onAll targets: [NodeID], in cluster: ClusterSnapshot) -> String? {
    cluster.obstacle(toLosing: targets)
  }

  func inject(on nodes: [NodeID]) async throws(SystemFailure) -> Proof {
    let erasure: any DataErasure = try context.capability("erasing data")
    let processes = try await ProcessProbe(nodes, erasure, context).before
    try await context.together(nodes) { (node) async throws(SystemFailure) in
      try await erasure.kill(node)
    }
    var seen = Sighting()
    for (node, process) in zip(nodes, processes) {
      let before = try await erasure.dataEntries(of: node)
      try await erasure.eraseData(of: node)
      (erasure as? any WipedNodeRemoval)?.setRepair(repair, of: node)
      context.diskFaults.noteReplacement(of: node)
      let after = try await erasure.dataEntries(of: node)
      let now = try await erasure.incarnation(of: node)
      seen.add(
        now == nil && before > 0 && after == 0,
        "\(node): \(now?.description ?? "no process"), \(before) entries in its data directory "
          + "before, \(after) after")
      seen.recordProcess(of: node, before: process, after: now)
      seen.record([.before: before, .after: after], of: node)
    }
    return { [seen] in seen }
  }
}

/// Verified once the disk reports the fault (`after`) and has delayed or failed operations since
/// (`affected`). Stoat uses a small file of its own, so that this works on an idle node.
struct DegradeDisks: FaultAction {
  let context: FaultContext
  let step: FaultStep

  func inject(on nodes: [NodeID]) async throws(SystemFailure) -> Proof {
    let disks: any DiskFaults = try context.capability("disk faults")
    let wanted = step.fault.diskConditions
    let before = try await disks.probes(of: nodes)
    context.board.registerUndo(for: step.id) { () async throws(SystemFailure) -> Proof in
      try await undo(on: nodes, disks)
    }
    context.diskFaults.add(wanted, on: nodes, by: step.id)
    try await context.together(nodes) { (node) async throws(SystemFailure) in
      _ = try await updateDisk(of: node, disks)
    }
    return {
      await context.repeatUntilEvidence { () async throws(SystemFailure) in
        let now = try await disks.probes(of: nodes)
        var seen = Sighting()
        for (index, node) in nodes.enumerated() {
          let affected = now[index].affectedOperations - before[index].affectedOperations
          let isInForce = now[index].conditions.includes(wanted)
          seen.add(
            isInForce && (affected > 0 || context.optionalStep != nil),
            "\(node): \(isInForce ? "in force" : "not in force"), "
              + "\(affected) disk operations affected")
          seen.record([.after: isInForce ? 1 : 0, .affected: affected], of: node)
        }
        return seen
      }
    }
  }

  /// Ends this step's conditions, and starts the nodes that crashed under them.
  private func undo(on nodes: [NodeID], _ disks: any DiskFaults) async throws(SystemFailure)
    -> Proof
  {
    let ended = step.fault.diskConditions
    let before = try await disks.probes(of: nodes)
    context.diskFaults.remove(step.id)
    var seen = Sighting()
    for (node, old) in zip(nodes, before) {
      let wanted = try await updateDisk(of: node, disks)
      let now = try await disks.probeDisk(of: node).conditions
      let (wasInForce, isInForce) = (old.conditions.includes(ended), now.includes(ended))
      // Another step may have changed the disk since, or may impose the same fault.
      seen.add(
        wasInForce && (now == wanted || now == context.diskFaults.conditions(of: node)),
        "\(node): \(step.fault.name) \(wasInForce ? "was" : "was not") in force and "
          + (isInForce ? "still is" : "is not now"))
      seen.record([.before: wasInForce ? 1 : 0, .after: isInForce ? 1 : 0], of: node)
    }
    let restarted = await context.diskFaults.restartCrashedNodes(of: context.system)
    return { [restored = seen] in
      var seen = restored
      for node in restarted {
        // Whether the node can boot is a result of the run, not evidence of the heal.
        try? await context.awaitBoot(of: [node], disks)
        let now = try? await disks.incarnation(of: node)
        seen.words += "; \(node) had crashed and was started again"
        seen.recordProcess(of: node, before: nil, after: now)
      }
      return seen
    }
  }

  /// Gives the disk the conditions of all faults in force, and returns them. It repeats if a
  /// concurrent step has changed them meanwhile.
  private func updateDisk(
    of node: NodeID, _ disks: any DiskFaults
  ) async throws(SystemFailure) -> DiskConditions {
    while true {
      let wanted = context.diskFaults.conditions(of: node)
      try await disks.setDiskConditions(wanted, of: node)
      if context.diskFaults.conditions(of: node) == wanted { return wanted }
    }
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
  fileprivate func includes(_ other: DiskConditions) -> Bool { combined(with: other) == self }
}

extension DiskProbe {
  /// All kinds count, because where faults overlap only the first one hits an operation.
  fileprivate var affectedOperations: Int {
    delayedOperations + rejectedOperations + failedOperations
  }
}
