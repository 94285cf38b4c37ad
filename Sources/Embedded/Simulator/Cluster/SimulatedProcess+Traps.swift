import Broker
import CTraps
import Environment

/// The arguments of one step, in a form that a C function can pass on.
private struct GuardedStep {
  let node: UnsafeMutablePointer<BrokerNode>
  let input: NodeInput
  let now: Instant
  let actions: UnsafeMutablePointer<[NodeAction]>
}

extension SimulatedProcess {
  /// Takes a step, and returns false if the node traps in it: a failed precondition, an overflow or
  /// an index out of range. The process must not be used after that.
  ///
  /// A step is synchronous code on values alone, so abandoning it leaves no lock held.
  func survives(_ input: NodeInput, at now: Instant, into actions: inout [NodeAction]) -> Bool {
    let status = withUnsafeMutablePointer(to: &node) { nodePointer in
      withUnsafeMutablePointer(to: &actions) { actionsPointer in
        var step = GuardedStep(node: nodePointer, input: input, now: now, actions: actionsPointer)
        return withUnsafeMutablePointer(to: &step) { stepPointer in
          stoat_catch_trap({ takeStep($0) }, stepPointer)
        }
      }
    }
    // A half-changed node cannot be released safely, so it is leaked.
    if status == 0 { _ = Unmanaged.passRetained(self) }
    return status != 0
  }
}

private func takeStep(_ context: UnsafeMutableRawPointer) {
  let step = context.assumingMemoryBound(to: GuardedStep.self).pointee
  step.node.pointee.receive(step.input, at: step.now, into: &step.actions.pointee)
}
