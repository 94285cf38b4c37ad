package import Environment
package import Harness
package import Operations

/// What one node reports of a storm: a fault that it began, or an election that it won.
package struct StormReport: Hashable, Sendable {
  /// The position among the storm's queues.
  package let queue: Int
  package let kind: StormFault.Kind
  package let nodes: [NodeID]
  /// From the start of the storm on that node.
  package let start: Duration
  package let length: Duration

  package init(
    queue: Int, kind: StormFault.Kind, nodes: [NodeID], start: Duration, length: Duration
  ) {
    self.queue = queue
    self.kind = kind
    self.nodes = nodes
    self.start = start
    self.length = length
  }
}

/// A system whose nodes can inject faults into single quorum queues. Each node ends a storm by
/// itself when its time is over.
package protocol Storms: System {
  /// Loads the storm into a node, unless it is there, and returns the timers that it shortens.
  /// Throws `rejected` if its hooks do not match the node's version.
  func prepareStorms(on node: NodeID) async throws(SystemFailure) -> [(name: String, Duration)]
  /// Restarts the node's replicas of these queues that run without the hooks, and returns the
  /// positions of their queues.
  func adopt(_ queues: [String], avoiding bugs: [StormBug], on node: NodeID)
    async throws(SystemFailure) -> [Int]
  /// Returns at once. All nodes must get the same seed.
  func startStorm(seed: UInt64, for length: Duration, on node: NodeID) async throws(SystemFailure)
  /// Waits for the end of the storm, which is at most `remaining` away.
  func collectStorm(within remaining: Duration, on node: NodeID) async throws(SystemFailure)
    -> [StormReport]
}
