/// One node's view of a partition, for the autoheal leader.
package struct AutohealReport: Hashable, Sendable {
  package var node: UInt32
  /// The number of its client connections.
  package var clients: UInt32
  /// The nodes that it is connected to and has compared states with, itself included, ascending.
  package var reachable: [UInt32]
  /// Those of them that it is partitioned from.
  package var partitioned: [UInt32]
}

/// The choice of the side that survives a partition.
package enum Autoheal {
  /// The nodes that must restart, ascending. The side with the most client connections wins, then
  /// the one with the most nodes, then the one with the first node.
  ///
  /// There are no losers while some of the nodes cannot reach each other: two leaders could then
  /// choose different winners, and restart every side.
  package static func losers(among reports: [AutohealReport]) -> [UInt32] {
    let sorted = reports.sorted { $0.node < $1.node }
    let nodes = sorted.map { $0.node }
    guard sorted.allSatisfy({ $0.reachable == nodes }) else { return [] }
    var winners: [AutohealReport] = []
    for report in sorted {
      let candidates = side(of: report, among: sorted)
      if score(of: candidates) > score(of: winners) { winners = candidates }
    }
    return nodes.filter { node in !winners.contains { $0.node == node } }
  }

  /// A maximal set of nodes that includes `first` and has no partitioned pair. After a partial
  /// partition a node can belong to several sides.
  private static func side(
    of first: AutohealReport, among reports: [AutohealReport]
  ) -> [AutohealReport] {
    var members = [first]
    for report in reports where report.node != first.node {
      let isApart = members.contains {
        $0.partitioned.contains(report.node) && report.partitioned.contains($0.node)
      }
      if !isApart { members.append(report) }
    }
    return members
  }

  private static func score(of side: [AutohealReport]) -> (Int, Int) {
    let clients = side.reduce(0) { $0 + Int($1.clients) }
    return (clients, side.count)
  }
}
