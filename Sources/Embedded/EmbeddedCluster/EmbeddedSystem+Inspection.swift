import Broker
import BrokerAdapter
import BrokerServer
package import Environment
import Harness
package import Operations
package import SystemControl
import Systems

extension EmbeddedSystem: QueueInspection {
  /// How long a node may take to answer.
  private static let questionTimeout = Duration.seconds(2)
  /// Up to so many messages on a node it is asked for digests, for which it reads all of them.
  private static let mostDigested = 1_000

  /// The queues as `node` sees them. What the replicas hold is asked from the nodes where they are,
  /// whatever the links do; a replica whose node does not answer is offline and of unknown depth.
  package func queueStates(
    _ names: [String], on node: NodeID
  ) async throws(SystemFailure) -> [QueueState] {
    let results = await atOnce(nodes) { (node) async throws(SystemFailure) -> [QueueReport] in
      let reports = try await self.reports(names, of: node, withDigests: false)
      let messages = reports.compactMap(\.replica).reduce(0) { $0 + $1.ready + $1.held }
      if messages > Self.mostDigested { return reports }
      return try await self.reports(names, of: node, withDigests: true)
    }
    let answers = Dictionary(
      zip(nodes, results), uniquingKeysWith: { first, _ in first })
    guard let own = answers[node] else {
      throw SystemFailure(.failed, "there is no node \(node)")
    }
    return try own.get().map { report in
      QueueState(report, nodes: nodes) { other in
        (try? answers[other]?.get())?.first { $0.name == report.name }?.replica
      }
    }
  }

  /// Which nodes `node` sees, and which it is partitioned from. A paused node sees none.
  package func clusterView(of node: NodeID) async throws(SystemFailure) -> ClusterView {
    guard
      case .clusterStatus(let status) = try await control(of: node).ask(
        .clusterStatus, timeout: Self.questionTimeout)
    else { throw SystemFailure(.failed, "\(node) did not report its cluster status") }
    return ClusterView(status, nodes: nodes)
  }

  private func reports(
    _ names: [String], of node: NodeID, withDigests: Bool
  ) async throws(SystemFailure) -> [QueueReport] {
    guard
      case .queues(let reports) = try await control(of: node).ask(
        .queues(names, withDigests: withDigests), timeout: Self.questionTimeout)
    else { throw SystemFailure(.failed, "\(node) did not report its queue status") }
    return reports
  }
}
