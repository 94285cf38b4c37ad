import Environment
import Harness
import Operations
import SystemControl

/// Verified if a replica on each target has written a new checkpoint or snapshot.
struct Checkpoint: FaultAction {
  let step: ActiveStep
  let requirement = NodeRequirement.serving

  func inject(on nodes: [NodeID]) async throws(SystemFailure) -> Verification {
    let broker: any ReplicaInspection = try cluster.capability("writing checkpoints")
    let queues = cluster.queues.filter { $0.kind == .quorum }
    var counts: [Int] = []
    for node in nodes { counts.append(try await broker.checkpoint(queues, on: node)) }
    let words = zip(nodes, counts).map { "\($1) replicas on \($0) wrote a checkpoint" }
    var result = VerificationResult(!counts.contains(0), words.joined(separator: "; "))
    result.record([.affected: counts.reduce(0, +)])
    return { [result] in result }
  }
}
