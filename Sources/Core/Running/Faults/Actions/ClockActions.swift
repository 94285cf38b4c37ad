import Environment
import Harness
import Operations
import SystemControl

/// Verified once each node has shown every offset that its clock should have. The figures are in
/// nanoseconds.
struct SkewClocks: FaultAction {
  let step: ActiveStep
  let skew: ClockSkew
  let requirement = NodeRequirement.serving

  func inject(on nodes: [NodeID]) async throws(SystemFailure) -> Verification {
    let clocks: any ClockFaults = try cluster.capability("clock faults")
    let undo: FaultUndo = { () async throws(SystemFailure) -> Verification in
      state.update { $0[step.id]?.lift() }
      try await apply(to: nodes, clocks)
      return {
        // A node that is down or paused reads no clock, and another heal may have followed.
        await verify(cluster.runningNodes().filter(nodes.contains), clocks) { node in
          state.current.clockSkew(of: node)
        }
      }
    }
    state.update { $0.impose(.clock(skew), by: step.id, undo: undo) }
    try await apply(to: nodes, clocks)
    return {
      await verify(nodes, clocks) { node in
        // After its heal, a correct clock is no evidence of the fault.
        let now = state.current
        return now.isImposed(step.id) ? now.clockSkew(of: node) : skew
      }
    }
  }

  private func apply(to nodes: [NodeID], _ clocks: any ClockFaults) async throws(SystemFailure) {
    try await state.settingClocks { () async throws(SystemFailure) in
      for node in nodes {
        try await clocks.setClock(of: node, to: state.current.clockSkew(of: node))
      }
    }
  }

  private func verify(
    _ nodes: [NodeID], _ clocks: any ClockFaults, expecting: (NodeID) -> ClockSkew
  )
    async -> VerificationResult
  {
    let tolerance = min(skew.magnitude / 3, .seconds(1))
    var readings: [[Duration]] = nodes.map { _ in [] }

    // One reading can take seconds, and shows only one of a strobe's offsets.
    let limit = cluster.verificationTimeout * (skew.offsets.count > 1 ? 3 : 1)
    return await cluster.poll(within: limit) { () async throws(SystemFailure) in
      var result = VerificationResult(true, nodes.isEmpty ? "no target is running" : "")
      for (index, node) in nodes.enumerated() {
        let latest = try await clocks.clockOffset(of: node)
        readings[index].append(latest)
        for wanted in expecting(node).offsets {
          let match = readings[index].last { max($0 - wanted, wanted - $0) < tolerance }
          let found = (match ?? latest).nanoseconds
          result.add(
            match != nil,
            "the clock of \(node) is off by \(found / 1_000_000) ms (wanted: "
              + "\(wanted.nanoseconds / 1_000_000) ms)")
          result.record([.expected: Int(wanted.nanoseconds), .after: Int(found)], of: node)
        }
      }
      return result
    }
  }
}
