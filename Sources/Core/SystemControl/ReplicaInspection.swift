package import Environment
package import Harness
package import Operations

/// A system that shows its alarms, and the files and states of its queues.
package protocol ReplicaInspection: System {
  /// The node's replicas of these quorum queues.
  func storage(of queues: [QueuePlan], on node: NodeID)
    async throws(SystemFailure) -> [ReplicaStorage]
  /// Makes those replicas write a checkpoint, and returns how many did.
  func checkpoint(_ queues: [QueuePlan], on node: NodeID) async throws(SystemFailure) -> Int
  /// The resource alarms of its own that the node has logged during the run.
  func loggedAlarms(of node: NodeID) async -> AlarmLog
  /// Makes the node copy the states of these queues' replicas and channels, in its own memory.
  func copyStates(of queues: [QueuePlan], on node: NodeID) async throws(SystemFailure)
  /// The latest copies as text, without message bodies.
  func copiedStates(of queues: [QueueID], on node: NodeID) async throws(SystemFailure) -> [UInt8]
}
