import Harness
import Operations

extension Behaviour {
  /// Most clients then use a node without a replica. The queue is unavailable while its node is
  /// down.
  static let singleReplica = Behaviour(
    "single-replica", "a quorum queue has one member", sign: .deliveries
  ) { _, combination in
    combination.queueEdits.append { if $0.kind == .quorum { $0.groupSize = 1 } }
  }
}
