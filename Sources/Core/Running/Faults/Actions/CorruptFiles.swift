import Environment
import Harness
import Operations
import SystemControl

/// Kills the nodes that still run and damages their files. The evidence is each file's size
/// (`before`, `after`) and the number of files whose checksum has changed (`affected`).
struct CorruptFiles: FaultAction {
  let step: ActiveStep

  func obstacle(onAll targets: [NodeID], in snapshot: ClusterSnapshot) -> String? {
    snapshot.obstacle(toLosing: targets)
  }

  func inject(on nodes: [NodeID]) async throws(SystemFailure) -> Verification {
    let system: any FileCorruption = try cluster.capability("corrupting files")
    let (roles, damage) = (step.fault.options[.files], step.fault.options[.damage])
    try await cluster.together(nodes) { (node) async throws(SystemFailure) in
      try await system.kill(node)
    }
    var draws = SeededGenerator(
      seed: cluster.seed, stream: 0x636F_7272, index: UInt64(step.id.rawValue))
    var result = VerificationResult()
    for node in nodes {
      guard try await system.incarnation(of: node) == nil else {
        return { VerificationResult(false, "\(node) still runs, so its files change anyway") }
      }
      let files = try await system.dataFiles(roles, of: node)
      if files.isEmpty {
        result.add(
          false,
          "\(node) has no \(roles.map(\.rawValue).joined(separator: " or ")) file with data yet")
      }
      var changed = 0
      for file in files {
        let before = try await system.fingerprint(of: file, on: node)
        try await system.corrupt(file, of: node, by: damage, seed: draws.next())
        let after = try await system.fingerprint(of: file, on: node)
        if after != before {
          changed += 1
          state.update { $0.damage.corrupt(node) }
        }
        result.add(
          after != before,
          "\(node): \(file) \(after == before ? "is unchanged" : "has changed"), \(before.size) "
            + "bytes before, \(after.size) after"
        )
        result.record([.before: before.size, .after: after.size], of: node)
      }
      result.record([.affected: changed], of: node)
    }
    return { [result] in result }
  }

  /// Replaces the corrupted nodes that do not work, as an operator would, if the others are a
  /// majority.
  static func undoAll(_ cleanup: inout FaultCleanup) async {
    let step = cleanup.step
    let cluster = step.cluster
    let corrupted = step.state.current.damage.corrupted.filter { !cluster.lost.contains($0) }
    guard let system = cluster.system as? any NodeReplacement,
      (corrupted.count + cluster.lost.all.count) * 2 < system.nodes.count
    else { return }
    for node in corrupted {
      let result = await cluster.poll { () async throws(SystemFailure) in
        let defect = try await defect(of: node, system, queues: cluster.queues)
        return VerificationResult(defect == nil, defect ?? "")
      }
      if result.isVerified { continue }
      let detail =
        "it is replaced with an empty node, because after the corruption \(result.detail)"
      cluster.report(.broker(BrokerEvent(kind: .bootRetried, node: node, detail: detail)))
      await cleanup.attempt("replace \(node)") { () async throws(SystemFailure) in
        _ = try await ReplaceNode(step: step).inject(on: [node])
      }
    }
  }

  private static func defect(of node: NodeID, _ system: any NodeReplacement, queues: [QueuePlan])
    async throws(SystemFailure) -> String?
  {
    guard await system.acceptsClients(node) else { return "it serves no clients" }
    for state in try await system.queueStates(
      queues.filter { $0.kind == .quorum }.map(\.name), on: node)
    {
      guard let own = state.replicas.first(where: { $0.node == node }) else { continue }
      if !own.online || own.depth == nil { return "its replica of \(state.name) is down" }
      if !own.synchronised
        || !state.replicas.contains(where: { $0.node != node && $0.depth == own.depth })
      {
        return "its replica of \(state.name) differs from the others"
      }
    }
    return nil
  }
}

extension ActiveStep {
  /// Waits for nodes to boot, and returns the corrupted ones that refuse to, which they may.
  func awaitBootOrRefusal(of nodes: [NodeID], _ processes: any ProcessFaults)
    async throws(SystemFailure) -> [NodeID]
  {
    let corrupted = nodes.filter(state.current.damage.corrupted.contains)
    try await awaitBoot(of: nodes.filter { !corrupted.contains($0) }, processes)
    var refusing: [NodeID] = []
    for node in corrupted where (try? await awaitBoot(of: [node], processes)) == nil {
      refusing.append(node)
      state.update { $0.damage.refusing.append(node) }
    }
    return refusing
  }
}
