import Environment
import Harness
import Operations
import SystemControl

/// Kills one Erlang process of a node. It is verified when a monitor reports the process as killed.
struct CrashProcess: FaultAction {
  let step: ActiveStep
  let process: ErlangProcess
  let requirement = NodeRequirement.serving
  /// The nodes that have such a process, and whose supervisors tolerate its death now.
  var eligible: [NodeID] = []

  private var queues: [QueuePlan] { cluster.queues.filter { $0.kind == process.queueType } }

  mutating func inspect() async {
    guard let broker = cluster.system as? any ProcessCrashes else { return }
    for node in await cluster.runningNodes() {
      let victims = try? await broker.victims(process, of: queues.map(\.name), on: node)
      if victims?.isEmpty == false { eligible.append(node) }
    }
  }

  func obstacle(on node: ClusterSnapshot.Node, in snapshot: ClusterSnapshot) -> String? {
    eligible.contains(node.id) ? nil : lack(on: node.id)
  }

  private func lack(on node: NodeID) -> String {
    "\(node) does not have \(process.phrase) whose supervisor would tolerate its death now"
  }

  func inject(on nodes: [NodeID]) async throws(SystemFailure) -> Verification {
    let broker: any ProcessCrashes = try cluster.capability("killing Erlang processes")
    let (node, names) = (nodes[0], queues.map(\.name))
    var draws = SeededGenerator(
      seed: cluster.seed, stream: 0x6372_6173, index: UInt64(step.id.rawValue))
    let choice = UInt32(truncatingIfNeeded: draws.next())
    // A required step waits until the supervisor has forgotten an earlier one.
    let deadline = cluster.clock.now() + (step.isOptionalOrRepair ? .zero : .seconds(10))
    while true {
      if let victim = try await broker.crash(process, of: names, on: node, choice: choice) {
        let queue = victim.queue.map { queues[$0] }
        var result = VerificationResult(
          true,
          "\(node): killed \(victim.id), \(process.phrase)\(queue.map { " (\($0.name))" } ?? "")")
        result.record([.affected: 1, .queues: queue.map { Int($0.id.rawValue) }])
        return { [result] in result }
      }
      guard cluster.clock.now() < deadline, !Task.isCancelled else {
        throw SystemFailure(.failed, lack(on: node))
      }
      try? await cluster.clock.sleep(for: .milliseconds(500))
    }
  }
}
