import Broker
import Harness
import Operations

extension SimulatedSystem {
  /// Does what an operator must do under `ignore`: once the load has ended and the network has
  /// healed, it restarts the nodes outside the largest side. It runs until it is cancelled.
  ///
  /// Under `pause_minority` a partial partition, in which no node pauses, needs the same.
  func endSplitBrains() async {
    guard settings.partitionHandling != .autoheal else { return }
    while !Task.isCancelled {
      await pause(.seconds(1))
      guard cluster.phase > .load, isFullyConnected else { continue }
      var losers: [NodeID] = []
      for node in nodes {
        guard let others = try? await clusterView(of: node).partitioned, !others.isEmpty else {
          continue
        }
        if losers.isEmpty || others.count < losers.count { losers = others }
      }
      for node in losers {
        cluster.addLogLine("the operator restarts it to end a split brain", level: .info, of: node)
        cluster.kill(node)
      }
      for node in losers { cluster.launch(node) }
    }
  }

  private var isFullyConnected: Bool {
    nodes.allSatisfy { node in
      nodes.allSatisfy { $0 == node || cluster.areConnected(node, $0) }
    }
  }
}
