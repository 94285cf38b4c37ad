import BrokerAdapter
import Harness
package import Operations
package import SystemControl
import Systems

extension EmbeddedSystem: MilestoneWatch {
  /// Follows the node's log.
  package func watchMilestones(
    of node: NodeID, queues: [String], report: @escaping @Sendable (ReachedMilestone) -> Void
  ) async {
    await processes.followLog(of: node) { line in
      if let reached = ReachedMilestone(logLine: line, queues: queues) { report(reached) }
    }
  }
}
