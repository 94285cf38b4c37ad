import Locks
package import Operations

/// The nodes that `kill-forever` has taken out of a run. Nothing waits for them or starts them.
package final class LostNodes: Sendable {
  private let nodes = Lock<[NodeID]>([])

  /// Creates an empty list.
  package init() {}

  /// The lost nodes, in the order in which they were lost.
  package var all: [NodeID] { nodes.withLock { $0 } }

  func contains(_ node: NodeID) -> Bool { all.contains(node) }

  /// Adds nodes if a majority of the cluster remains, and returns whether it did.
  func add(_ added: [NodeID], clusterSize: Int) -> Bool {
    nodes.withLock { nodes in
      let lost = nodes + added.filter { !nodes.contains($0) }
      guard lost.count * 2 < clusterSize else { return false }
      nodes = lost
      return true
    }
  }

  func remove(_ removed: [NodeID]) {
    nodes.withLock { nodes in nodes.removeAll { removed.contains($0) } }
  }
}
