import Harness
import Operations
import SystemControl
import Testing

@testable import Running

/// The nodes that the repair restarts in a cluster of five.
@Suite struct SplitBrainTests {
  /// What n1 to n5 report, and the nodes to restart.
  static let cases: [([[UInt32]], [UInt32])] = [
    ([[], [], [], [], []], []),
    ([[4, 5], [4, 5], [4, 5], [1, 2, 3], [1, 2, 3]], [4, 5]),
    ([[2, 3, 4, 5], [1, 4, 5], [1, 4], [1, 2, 3, 5], [1, 2, 4]], [1, 4, 5]),
    ([[2], [1], [4], [3], []], [2, 4]),
    ([[2, 3, 4, 5], [1, 3, 4, 5], [1, 2, 4, 5], [1, 2, 3, 5], [1, 2, 3, 4]], [2, 3, 4, 5]),
    ([[], [], [1], [], []], [1]),
    ([[6], [], [], [], []], []),
  ]

  @Test(arguments: cases) func noPartitionRemains(reports: [[UInt32]], expected: [UInt32]) {
    let nodes: [NodeID] = (1...5).map { NodeID(UInt32($0)) }
    var partitions: [NodeID: [NodeID]] = [:]
    for (node, report) in zip(nodes, reports) { partitions[node] = report.map { NodeID($0) } }
    let losers = SplitBrain.losers(among: nodes, partitions: partitions)
    #expect(losers.map(\.rawValue) == expected)
  }
}
