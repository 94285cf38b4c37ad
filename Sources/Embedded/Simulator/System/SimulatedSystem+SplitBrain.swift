import Broker
import Harness
import Operations
import SystemControl

extension SimulatedSystem {
  /// Does what an operator must do under `ignore`: once the load has ended and the network has
  /// healed, it restarts the nodes outside the largest side. It runs until it is cancelled.
  ///
  /// Under `pause_minority` a partial partition, in which no node pauses, needs the same.
  func endSplitBrains(onRestart: (NodeID) -> Void) async {
    guard settings.partitionHandling != .autoheal else { return }
    while !Task.isCancelled {
      await pause(.seconds(1))
      guard cluster.phase > .load, cluster.isFullyConnected else { continue }
      let losers = await losingSide()
      for node in losers {
        cluster.addLogLine("the operator restarts it to end a split brain", level: .info, of: node)
        cluster.kill(node)
        onRestart(node)
      }
      // One at a time: nodes that meet each other before the winners would recover their master.
      for node in losers {
        cluster.launch(node)
        await pause(.seconds(3))
      }
    }
  }

  /// The fewest nodes to restart so that one node's partitions end; none if no node reports any.
  ///
  /// A node that restarted during the split is partitioned from nobody. It belongs to the side of
  /// its master, and would be promoted if it kept running.
  private func losingSide() async -> [NodeID] {
    var reports: [(node: NodeID, partitioned: [NodeID])] = []
    for node in nodes {
      guard let view = try? await clusterView(of: node), !view.partitioned.isEmpty else { continue }
      reports.append((node: node, partitioned: view.partitioned))
    }
    if reports.isEmpty { return [] }
    let names = settings.mirroredQueues.map(\.name)
    var masters: [NodeID: [NodeID]] = [:]
    for node in nodes {
      let states = try? await queueStates(names, on: node)
      masters[node] = states?.compactMap(\.leader)
    }
    var smallest: [NodeID] = []
    for report in reports {
      var side = report.partitioned
      for node in nodes where node != report.node && !report.partitioned.contains(node) {
        let followed = masters[node] ?? []
        if followed.contains(where: { report.partitioned.contains($0) }) { side.append(node) }
      }
      if smallest.isEmpty || side.count < smallest.count { smallest = side }
    }
    return smallest
  }
}
