import Environment
import Harness
import Locks
import Operations

/// The clock faults in force.
final class ClockLedger: Sendable {
  fileprivate let faults = Lock<[(step: FaultID, nodes: [NodeID], skew: ClockSkew)]>([])
  fileprivate let isBusy = Lock(false)

  fileprivate func skew(of node: NodeID) -> ClockSkew {
    faults.withLock {
      $0.filter { $0.nodes.contains(node) }.reduce(ClockSkew()) { $0.combined(with: $1.skew) }
    }
  }
}

/// Verified once each node has shown every offset that its clock should have. The figures are in
/// nanoseconds.
struct SkewClocks: FaultAction {
  let context: FaultContext
  let step: FaultID
  let skew: ClockSkew
  let requirement = NodeRequirement.serving

  func inject(on nodes: [NodeID]) async throws(SystemFailure) -> Proof {
    let clocks: any ClockFaults = try context.capability("clock faults")
    context.board.registerUndo(for: step) { () async throws(SystemFailure) -> Proof in
      context.clocks.faults.withLock { $0.removeAll { $0.step == step } }
      try await apply(to: nodes, clocks)
      return {
        // A node that is down or paused reads no clock, and another heal may have followed.
        await look(
          at: context.runningNodes().filter(nodes.contains), clocks,
          expecting: context.clocks.skew(of:))
      }
    }
    context.clocks.faults.withLock { $0.append((step, nodes, skew)) }
    try await apply(to: nodes, clocks)
    return {
      await look(at: nodes, clocks) { node in
        // After its heal, a correct clock is no evidence of the fault.
        context.clocks.faults.withLock { $0.contains { $0.step == step } }
          ? context.clocks.skew(of: node) : skew
      }
    }
  }

  private func apply(to nodes: [NodeID], _ clocks: any ClockFaults) async throws(SystemFailure) {
    while context.clocks.isBusy.withLock({ exchange(&$0, with: true) }) {
      if Task.isCancelled { throw SystemFailure(.failed, "the run was cancelled") }
      try? await context.clock.sleep(for: .milliseconds(5))
    }
    defer { context.clocks.isBusy.withLock { $0 = false } }
    for node in nodes { try await clocks.setClock(of: node, to: context.clocks.skew(of: node)) }
  }

  private func look(at nodes: [NodeID], _ clocks: any ClockFaults, expecting: (NodeID) -> ClockSkew)
    async -> Sighting
  {
    let tolerance = min(skew.magnitude / 3, .seconds(1))
    var readings: [[Duration]] = nodes.map { _ in [] }

    // One reading can take seconds, and shows only one of a strobe's offsets.
    let limit = context.evidenceWithin * (skew.offsets.count > 1 ? 3 : 1)
    return await context.repeatUntilEvidence(within: limit) { () async throws(SystemFailure) in
      var seen = Sighting(true, nodes.isEmpty ? "no target is running" : "")
      for (index, node) in nodes.enumerated() {
        let latest = try await clocks.clockOffset(of: node)
        readings[index].append(latest)
        for wanted in expecting(node).offsets {
          let match = readings[index].last { max($0 - wanted, wanted - $0) < tolerance }
          let found = (match ?? latest).nanoseconds
          seen.add(
            match != nil,
            "the clock of \(node) is off by \(found / 1_000_000) ms (wanted: "
              + "\(wanted.nanoseconds / 1_000_000) ms)")
          seen.record([.expected: Int(wanted.nanoseconds), .after: Int(found)], of: node)
        }
      }
      return seen
    }
  }
}
