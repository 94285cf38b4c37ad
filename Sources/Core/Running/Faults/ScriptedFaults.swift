import Environment
package import Harness
import Locks
package import Operations
import SystemControl

/// Injects faults whose times and nodes are chosen during the run, as a rehearsal's are.
package final class ScriptedFaults: Sendable {
  private let injector: FaultInjector
  private let start: Instant
  private let injected = Lock<[FaultStep]>([])

  init(_ injector: FaultInjector) {
    self.injector = injector
    start = injector.cluster.clock.now()
  }

  /// The schedule so far.
  package var steps: [FaultStep] { injected.withLock { $0 } }

  /// Injects a fault now, and returns whether it was verified. Without `needsTraffic`, a cut is
  /// verified by the state of its links.
  @discardableResult
  package func inject(_ fault: Fault, on nodes: [NodeID], needsTraffic: Bool = true) async -> Bool {
    let step = add(fault)
    await StepRunner(step, by: injector).runNow(on: nodes, isRepair: !needsTraffic)
    return [.verified, .undone].contains(injector.state.current[step.id]?.phase)
  }

  /// Records that a fault could not be injected at the moment that it was meant for.
  package func miss(_ fault: Fault, because reason: String) {
    let event = FaultEvent(
      fault: add(fault).id, name: fault.name, stage: .failed, nodes: [], detail: reason)
    injector.cluster.report(.fault(event))
  }

  private func add(_ fault: Fault) -> FaultStep {
    let time = injector.cluster.clock.now() - start
    return injected.withLock { steps in
      steps.append(FaultStep(id: FaultID(UInt32(steps.count)), at: time, fault: fault))
      return steps[steps.count - 1]
    }
  }
}
