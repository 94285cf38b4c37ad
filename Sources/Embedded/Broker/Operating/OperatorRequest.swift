/// A command or query about membership, maintenance mode or alarms. Any can be `refused`.
package enum OperatorRequest: Hashable, Sendable {
  /// Adds or removes a node's member of these quorum queues. `done` says that the metadata has the
  /// change; each queue's leader then carries it out.
  case setMember(node: String, queues: [String], isMember: Bool)
  /// Removes a stopped node from the metadata group and from all quorum queues. It rejoins the
  /// cluster, but not the queues, when it connects again.
  case forgetNode(String)
  /// Asks a quorum queue's leader for its committed membership: answered by `voters`.
  case voters(queue: String)
  /// Enters or leaves maintenance mode.
  case setDrained(Bool)
  /// Raises an alarm whatever the node's resources are, or withdraws it.
  case setAlarm(Shortage, isRaised: Bool)
  /// Answered by `operatorStatus`.
  case status
}

/// The cluster's members, the maintenance mode and the alarms, as one node reports them.
package struct OperatorStatus: Hashable, Sendable {
  /// The nodes that are not forgotten, running or not.
  package var members: [String]
  package var isDrained: Bool
  package var acceptsClients: Bool
  /// The node's own alarms.
  package var alarms: [Shortage]

  package init(members: [String], isDrained: Bool, acceptsClients: Bool, alarms: [Shortage]) {
    self.members = members
    self.isDrained = isDrained
    self.acceptsClients = acceptsClients
    self.alarms = alarms
  }
}
