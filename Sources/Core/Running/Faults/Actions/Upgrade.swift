import Environment
import Harness
import Operations
import SystemControl

/// Running nodes are upgraded one after another, so that the others can serve. Stopped nodes may
/// need each other to boot, and are started together.
struct Upgrade: FaultAction {
  let step: ActiveStep
  let requirement = NodeRequirement.notPaused

  func redundancy(on targets: [NodeID], in snapshot: ClusterSnapshot) async -> String? {
    let upgraded = state.current.nodes { $0 == .upgrade }
    return targets.first { upgraded.contains($0) }.map { "\($0) is upgraded already" }
  }

  func inject(on nodes: [NodeID]) async throws(SystemFailure) -> Verification {
    let system: any Upgrades = try cluster.capability("upgrades")
    guard let next = system.nextVersion else {
      throw SystemFailure(.unavailable, "there is no version to which nodes could be upgraded")
    }
    let lives = try await ProcessProbe(nodes, system, cluster).before
    var before: [String?] = []
    for (node, life) in zip(nodes, lives) {
      before.append(life == nil ? nil : try await system.version(of: node))
    }
    let stopped = zip(nodes, lives).filter { $0.1 == nil }.map(\.0)
    for node in nodes where !stopped.contains(node) {
      try await system.shutDown(node)
      try await renew([node], system)
    }
    try await renew(stopped, system)
    return { [before] in await verifyVersion(next, of: nodes, before, lives, system) }
  }

  private func renew(
    _ nodes: [NodeID], _ system: any Upgrades
  ) async throws(SystemFailure) {
    for node in nodes {
      try await system.chooseNextVersion(of: node)
      try await system.launch(node)
    }
    try await step.awaitBoot(of: nodes, system)
  }

  /// Whether the nodes say that they are this version now, and were another before.
  private func verifyVersion(
    _ wanted: String, of nodes: [NodeID], _ versions: [String?], _ lives: [NodeIncarnation?],
    _ system: any Upgrades
  ) async -> VerificationResult {
    await cluster.poll { () async throws(SystemFailure) in
      var result = VerificationResult()
      for (place, node) in nodes.enumerated() {
        let version = try await system.version(of: node)
        let life = try await system.incarnation(of: node)
        let serves = await system.acceptsClients(node)
        let before = Self.words(versions[place], lives[place])
        let after = Self.words(version, life)
        result.evidence?.incarnations.append(
          IncarnationChange(node: node, before: before, after: after))
        result.record([.portOpen: serves ? 1 : 0], of: node)
        result.add(
          version == wanted && version != versions[place] && life != nil
            && life != lives[place] && serves,
          "\(node): \(before ?? "no process") before, \(after ?? "no process") after, client port "
            + (serves ? "open" : "closed"))
      }
      return result
    }
  }

  private static func words(_ version: String?, _ life: NodeIncarnation?) -> String? {
    life.map { life in version.map { "version \($0) (\(life))" } ?? life.description }
  }
}
