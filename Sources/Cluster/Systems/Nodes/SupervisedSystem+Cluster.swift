package import Environment
import Harness
package import Operations
package import SystemControl

extension SupervisedSystem {
  /// Waits until every node sees all nodes; `log` says for people where a node has logged.
  package func awaitCluster(
    within timeout: Duration, log: (NodeID) -> String
  ) async throws(SystemFailure) where Self: QueueInspection {
    let deadline = processes.clock.now() + timeout
    var incomplete: [String] = []
    repeat {
      try processes.checkGoingOn()
      incomplete = []
      for node in nodes {
        do throws(SystemFailure) {
          let running = try await self.clusterView(of: node).running
          if running != nodes { incomplete.append("\(node) sees \(running)") }
        } catch {
          incomplete.append("\(error)")
        }
      }
      if incomplete.isEmpty { return }
      try await processes.pause(.milliseconds(200), "the nodes to form a cluster")
    } while processes.clock.now() < deadline
    throw SystemFailure(
      .timedOut,
      "the nodes did not form a cluster within \(timeout.components.seconds) s: "
        + "\(incomplete.joined(separator: "; ")). See \(log(nodes[0])).")
  }
}
