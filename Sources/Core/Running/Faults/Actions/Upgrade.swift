import Environment
import Harness
import Operations

/// Running nodes are upgraded one after another, so that the others can serve. Stopped nodes may
/// need each other to boot, and are started together.
struct Upgrade: FaultAction {
  let context: FaultContext
  let requirement = NodeRequirement.notPaused

  func redundancy(on targets: [NodeID], in cluster: ClusterSnapshot) async -> String? {
    let upgraded = context.ledger.nodes { $0 == .upgrade }
    return targets.first { upgraded.contains($0) }.map { "\($0) is upgraded already" }
  }

  func inject(on nodes: [NodeID]) async throws(SystemFailure) -> Proof {
    let system: any Upgrades = try context.capability("upgrades")
    guard let next = system.nextVersion else {
      throw SystemFailure(.unavailable, "there is no version to which nodes could be upgraded")
    }
    let lives = try await ProcessProbe(nodes, system, context).before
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
    return { [before] in await lookForVersion(next, of: nodes, before, lives, system) }
  }

  private func renew(
    _ nodes: [NodeID], _ system: any Upgrades
  ) async throws(SystemFailure) {
    for node in nodes {
      try await system.chooseNextVersion(of: node)
      try await system.launch(node)
    }
    try await context.awaitBoot(of: nodes, system)
  }

  /// Whether the nodes say that they are this version now, and were another before.
  private func lookForVersion(
    _ wanted: String, of nodes: [NodeID], _ versions: [String?], _ lives: [NodeIncarnation?],
    _ system: any Upgrades
  ) async -> Sighting {
    await context.repeatUntilEvidence { () async throws(SystemFailure) in
      var seen = Sighting()
      for (place, node) in nodes.enumerated() {
        let version = try await system.version(of: node)
        let life = try await system.incarnation(of: node)
        let serves = await system.acceptsClients(node)
        let before = Self.words(versions[place], lives[place])
        let after = Self.words(version, life)
        seen.evidence?.incarnations.append(
          IncarnationChange(node: node, before: before, after: after))
        seen.record([.portOpen: serves ? 1 : 0], of: node)
        seen.add(
          version == wanted && version != versions[place] && life != nil
            && life != lives[place] && serves,
          "\(node): \(before ?? "no process") before, \(after ?? "no process") after, client port "
            + (serves ? "open" : "closed"))
      }
      return seen
    }
  }

  private static func words(_ version: String?, _ life: NodeIncarnation?) -> String? {
    life.map { life in version.map { "version \($0) (\(life))" } ?? life.description }
  }
}
