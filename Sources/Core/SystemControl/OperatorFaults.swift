package import Environment
package import Operations

/// A system whose quorum queues can gain and lose members.
///
/// Queues are given by name, and `peer` is a running node that executes the request. A change may
/// be rejected or stay incomplete, for example during an election: callers repeat it for the queues
/// whose `members` have not changed.
package protocol MembershipChanges: QueueInspection {
  /// Requests a member on `node` for each of these quorum queues.
  func addMember(_ node: NodeID, to queues: [String], via peer: NodeID) async throws(SystemFailure)
  /// Requests that these quorum queues remove their member on `node` and delete its data.
  func removeMember(
    _ node: NodeID, from queues: [String], via peer: NodeID
  ) async throws(SystemFailure)
  /// The members of each queue according to its Raft leader, in the order of `queues`; nil for a
  /// queue whose leader does not answer.
  func members(of queues: [String], via peer: NodeID) async throws(SystemFailure) -> [[NodeID]?]
}

/// A system that can remove a stopped node from the cluster, so that a blank one can take its name.
package protocol NodeReplacement: ProcessFaults, MembershipChanges {
  /// Removes the stopped `node` from the cluster and from its quorum queues.
  func forget(_ node: NodeID, via peer: NodeID) async throws(SystemFailure)
  /// Erases the data of the stopped `node`. `launch` and `awaitBoot` then join it to the cluster.
  func reset(_ node: NodeID) async throws(SystemFailure)
  /// The nodes that belong to the cluster according to `peer`, running or not.
  func clusterMembers(via peer: NodeID) async throws(SystemFailure) -> [NodeID]
}

/// A system whose nodes have a maintenance mode. A restart ends it.
package protocol MaintenanceMode: System {
  /// Closes the node's client connections and listeners, and moves its queue leaders elsewhere.
  func drain(_ node: NodeID) async throws(SystemFailure)
  /// Ends the node's maintenance mode.
  func revive(_ node: NodeID) async throws(SystemFailure)
  /// What the node itself reports.
  func maintenanceStatus(of node: NodeID) async throws(SystemFailure) -> MaintenanceStatus
}

/// The effects of maintenance mode on one node.
package struct MaintenanceStatus: Hashable, Sendable {
  /// Whether the node is marked as under maintenance.
  package var isDrained: Bool
  /// Whether it accepts new client connections.
  package var isListening: Bool

  /// Creates a status.
  package init(isDrained: Bool, isListening: Bool) {
    self.isDrained = isDrained
    self.isListening = isListening
  }
}

/// A system with feature flags, which can be enabled but never disabled.
package protocol FeatureFlags: System {
  /// The stable flags that `node` supports and that are disabled, sorted.
  func disabledFeatureFlags(on node: NodeID) async throws(SystemFailure) -> [String]
  /// Enables these flags in the whole cluster.
  func enableFeatureFlags(_ flags: [String], via node: NodeID) async throws(SystemFailure)
}

/// A resource whose shortage makes a broker block all publishers of the cluster.
package enum ResourceAlarm: String, Hashable, Sendable, CaseIterable {
  /// Memory use is above the high watermark.
  case memory
  /// Free disk space is below the limit.
  case disk
}

/// A system whose nodes can be made to raise resource alarms. A restart clears a node's alarms.
package protocol ResourceAlarms: System {
  /// Changes the node's limit so that the alarm goes off; returns without waiting for it.
  func raise(_ alarm: ResourceAlarm, on node: NodeID) async throws(SystemFailure)
  /// Restores the node's limit; does nothing if it is unchanged.
  func clear(_ alarm: ResourceAlarm, on node: NodeID) async throws(SystemFailure)
  /// The alarms in effect that `node` itself has raised.
  func alarms(on node: NodeID) async throws(SystemFailure) -> [ResourceAlarm]
}
