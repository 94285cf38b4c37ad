import Operations

/// What steps have done to nodes that outlasts them, and that the run repairs before it drains.
struct NodeDamage: Sendable {
  /// A node's membership in quorum queues, given by name.
  struct Membership: Sendable {
    var node: NodeID
    var queues: [String]
  }

  /// The nodes whose current process has met disk errors, and may have crashed.
  private(set) var exposed: [NodeID] = []
  /// The exposed nodes that were started again after a crash.
  var restarted: [NodeID] = []
  private(set) var corrupted: [NodeID] = []
  /// The corrupted nodes that did not boot.
  var refusing: [NodeID] = []
  /// Restoring a member is idempotent, so an entry stays after a step has restored it.
  var removals: [Membership] = []

  mutating func expose(_ nodes: [NodeID]) { exposed += nodes.filter { !exposed.contains($0) } }

  /// Whether the node was exposed. Its next process is not.
  mutating func endExposure(of node: NodeID) -> Bool {
    defer { exposed.removeAll { $0 == node } }
    return exposed.contains(node)
  }

  mutating func corrupt(_ node: NodeID) { if !corrupted.contains(node) { corrupted.append(node) } }

  /// The node has an empty data directory again.
  mutating func erase(_ node: NodeID) {
    corrupted.removeAll { $0 == node }
    refusing.removeAll { $0 == node }
  }
}
