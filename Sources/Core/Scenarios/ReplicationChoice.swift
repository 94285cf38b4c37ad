import CanonicalJSON
package import Harness
package import Operations

/// The replication settings that a scenario or a command line states explicitly. They override
/// those of a policy; what is nil does not.
package struct ReplicationChoice: Hashable, Sendable {
  /// The replicas of a mirrored queue; 0 for all nodes.
  package var replicas: Int?
  /// The nodes that host them, instead of a count.
  package var named: [NodeID]?
  package var syncMode: SyncMode?
  package var promoteOnFailure: Promotion?
  package var promoteOnShutdown: Promotion?
  /// The initial members of a quorum queue; 0 for all nodes.
  package var groupSize: Int?

  package init() {}

  /// Overrides the settings that this choice states.
  package func apply(to mirroring: inout Mirroring) {
    if replicas != nil || named != nil {
      mirroring.replicas = replicas ?? 0
      mirroring.named = named ?? []
    }
    if let syncMode { mirroring.syncMode = syncMode }
    if let promoteOnFailure { mirroring.promoteOnFailure = promoteOnFailure }
    if let promoteOnShutdown { mirroring.promoteOnShutdown = promoteOnShutdown }
  }
}

extension JSONReader {
  /// The keys of `mirroring`.
  func replicationChoice(nodes: Int) throws(JSONError) -> ReplicationChoice {
    try rejectUnknownMembers(allowed: [
      "replicas", "nodes", "sync", "promote", "promote-on-shutdown",
    ])
    var choice = ReplicationChoice()
    choice.named = try optional("nodes")?.namedNodes()
    let replicas = try optional("replicas")
    if choice.named != nil, let replicas {
      throw replicas.superfluous("nodes already lists the replicas")
    }
    choice.replicas = try replicas?.replicaCount(nodes: nodes)
    choice.syncMode = try optional("sync")?.writtenChoice(of: SyncMode.self)
    choice.promoteOnFailure = try optional("promote")?.writtenChoice(of: Promotion.self)
    choice.promoteOnShutdown = try optional("promote-on-shutdown")?.writtenChoice(
      of: Promotion.self)
    return choice
  }

  /// A policy; what it does not say is as in a policy without it.
  func mirroring(nodes: Int) throws(JSONError) -> Mirroring {
    var mirroring = Mirroring(replicas: 0, syncMode: .automatic, promoteOnFailure: .always)
    try replicationChoice(nodes: nodes).apply(to: &mirroring)
    return mirroring
  }

  /// Nodes for a policy, which may name some that are not there.
  private func namedNodes() throws(JSONError) -> [NodeID] {
    var nodes: [NodeID] = []
    for name in try array() {
      let text = try name.string()
      guard let node = Self.mostNodes.first(where: { $0.description == text.lowercased() }),
        !nodes.contains(node)
      else { throw name.mismatch(expected: "a node, n1 to n9, that is not already listed") }
      nodes.append(node)
    }
    guard !nodes.isEmpty else { throw mismatch(expected: "at least one node") }
    return nodes
  }

  private static let mostNodes = (1...9).map { NodeID(UInt32($0)) }
}
