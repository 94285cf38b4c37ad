/// How to revert a change to an attached cluster. It holds no command and no address, because a run
/// directory may come from somebody else: those come from the user's faults file.
package struct ClusterUndo: Hashable, Sendable {
  /// What has to be done.
  package enum Action: String, CaseIterable, Sendable {
    case start, resume, heal
    /// End a split brain, if the faults have left one.
    case rejoin
    case removeFilter = "remove-filter"
    case removeQueues = "remove-queues"
  }

  /// The last entry for an action and a target counts.
  package enum Stage: String, CaseIterable, Sendable {
    /// The fault's command may not have taken effect yet.
    case injecting
    case needed, done
  }

  /// The run ID, which ends the names of its queues and policies.
  package var token: String
  package var cluster: String
  package var action: Action
  /// A node's name, the virtual host of the queues, or for `rejoin` the cluster's name.
  package var target: String
  package var stage: Stage

  package init(token: String, cluster: String, action: Action, target: String, stage: Stage) {
    self.token = token
    self.cluster = cluster
    self.action = action
    self.target = target
    self.stage = stage
  }
}

extension [ClusterUndo] {
  /// The entries that are not done, each in its last stage.
  package var outstanding: [ClusterUndo] {
    reduce(into: []) { open, entry in
      open.removeAll { $0.action == entry.action && $0.target == entry.target }
      if entry.stage != .done { open.append(entry) }
    }
  }
}
