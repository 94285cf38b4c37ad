import BrokerAdapter
import Harness
package import Operations
package import SystemControl

extension SimulatedSystem: MilestoneWatch {
  /// Reports each milestone at the virtual instant at which the node logs it.
  package func watchMilestones(
    of node: NodeID, queues: [String], report: @escaping @Sendable (ReachedMilestone) -> Void
  ) async {
    cluster.logFollowers[node] = { line in
      if let reached = ReachedMilestone(logLine: line, queues: queues) { report(reached) }
    }
    try? await executor.waitForever("the milestones of \(node)")
    cluster.logFollowers[node] = nil
  }
}
