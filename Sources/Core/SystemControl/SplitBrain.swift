package import Operations

/// Chooses the nodes to restart after partitions that outlast their heal.
package enum SplitBrain {
  /// The nodes without which no node of `running` reports a partition from another.
  ///
  /// Successive partitions can leave more than two sides, and the sides can overlap, so the
  /// smallest reported side is removed until none is left.
  package static func losers(among running: [NodeID], partitions: [NodeID: [NodeID]]) -> [NodeID] {
    var survivors = running
    while true {
      let sides: [[NodeID]] = survivors.map { node in
        let reported = partitions[node] ?? []
        return survivors.filter { reported.contains($0) }
      }
      guard let side = sides.filter({ !$0.isEmpty }).min(by: { $0.count < $1.count }) else {
        return running.filter { !survivors.contains($0) }
      }
      survivors.removeAll { side.contains($0) }
    }
  }
}
