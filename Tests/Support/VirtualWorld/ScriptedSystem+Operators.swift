package import Environment
import Harness
package import Operations
package import SystemControl

extension ScriptedSystem: NodeReplacement {
  private func copies(of names: [String]) -> [QueueCopy] {
    cluster.queues.filter { $0.kind == .quorum && names.contains($0.name) }.flatMap(\.copies)
  }

  /// Adds a member that has everything at once.
  package func addMember(
    _ node: NodeID, to queues: [String], via peer: NodeID
  ) async throws(SystemFailure) {
    try await ask("peer", peer)
    try act("addMember") { cluster in
      for copy in copies(of: queues) where !copy.members.contains(node) {
        copy.members.append(node)
      }
      cluster.changed()
    }
  }

  /// Removes a member; the next one leads if it did.
  package func removeMember(
    _ node: NodeID, from queues: [String], via peer: NodeID
  ) async throws(SystemFailure) {
    try await ask("peer", peer)
    try act("removeMember") { cluster in
      for copy in copies(of: queues) { copy.members.removeAll { $0 == node } }
      cluster.changed()
    }
  }

  /// The members of the queues.
  package func members(
    of queues: [String], via peer: NodeID
  ) async throws(SystemFailure) -> [[NodeID]?] {
    try await ask("members", peer)
    return queues.map { copies(of: [$0]).first?.members }
  }

  /// Takes the node off the list of the cluster's members.
  package func forget(_ node: NodeID, via peer: NodeID) async throws(SystemFailure) {
    try await ask("peer", peer)
    try act("forget") { $0.states[node]?.isForgotten = true }
  }

  /// Lets a forgotten node join again.
  package func reset(_ node: NodeID) async throws(SystemFailure) {
    try act("reset") { $0.states[node]?.isForgotten = false }
  }

  /// The nodes that are not forgotten.
  package func clusterMembers(via peer: NodeID) async throws(SystemFailure) -> [NodeID] {
    try await ask("clusterMembers", peer)
    return nodes.filter { !cluster.state($0).isForgotten }
  }
}

extension ScriptedSystem: MaintenanceMode {
  /// Disconnects the node's clients and rejects new ones.
  package func drain(_ node: NodeID) async throws(SystemFailure) {
    try act("drain") { cluster in
      cluster.states[node]?.isDrained = true
      for session in cluster.sessions where session.node == node {
        session.close("\(node) is under maintenance")
      }
      cluster.changed()
    }
  }

  /// Accepts clients again.
  package func revive(_ node: NodeID) async throws(SystemFailure) {
    try act("revive") { $0.states[node]?.isDrained = false }
  }

  /// The node's mode.
  package func maintenanceStatus(of node: NodeID) async throws(SystemFailure) -> MaintenanceStatus {
    try await ask("maintenanceStatus", node)
    let isDrained = cluster.state(node).isDrained
    return MaintenanceStatus(isDrained: isDrained, isListening: !isDrained)
  }
}

extension ScriptedSystem: FeatureFlags {
  /// The second version has one new flag.
  package func disabledFeatureFlags(on node: NodeID) async throws(SystemFailure) -> [String] {
    try await ask("disabledFeatureFlags", node)
    let state = cluster.state(node)
    return state.isUpgraded && !state.hasNewFlag ? ["new_flag"] : []
  }

  /// Enables that flag on all nodes.
  package func enableFeatureFlags(_ flags: [String], via node: NodeID) async throws(SystemFailure) {
    try act("enableFeatureFlags") { cluster in
      for member in nodes { cluster.states[member]?.hasNewFlag = true }
    }
  }
}

extension ScriptedSystem: ResourceAlarms {
  /// Holds back all confirms.
  package func raise(_ alarm: ResourceAlarm, on node: NodeID) async throws(SystemFailure) {
    try act("raise") { $0.states[node]?.alarms.append(alarm) }
  }

  /// Releases the confirms unless another alarm holds them.
  package func clear(_ alarm: ResourceAlarm, on node: NodeID) async throws(SystemFailure) {
    try act("clear") { cluster in
      cluster.states[node]?.alarms.removeAll { $0 == alarm }
      cluster.changed()
    }
  }

  /// The node's alarms.
  package func alarms(on node: NodeID) async throws(SystemFailure) -> [ResourceAlarm] {
    try await ask("alarms", node)
    return cluster.state(node).alarms
  }
}
