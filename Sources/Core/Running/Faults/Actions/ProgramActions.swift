import Environment
import Harness
import Operations
import SystemControl

/// `kill-program`, `stop-program` and `pause-program`.
struct InterruptProgram: FaultAction {
  let step: ActiveStep
  let fault: ProgramFault
  /// Counted from 1.
  let number: Int

  func inject(on _: [NodeID]) async throws(SystemFailure) -> Verification {
    guard let programs = cluster.programs else {
      throw SystemFailure(.unavailable, "this run has no programs")
    }
    let observed = try await programs.interrupt(number - 1, by: fault)
    try? await cluster.clock.sleep(for: step.fault.options[.downtime])
    try await programs.restore(number - 1, after: fault)
    return { VerificationResult(true, observed) }
  }
}

/// `protocol-faults`. The findings of the application name the points that it has missed.
struct FailAtProtocolPoints: FaultAction {
  let step: ActiveStep

  func inject(on _: [NodeID]) async throws(SystemFailure) -> Verification {
    let count = try await cluster.programs?.fail(atPointsOf: step.fault)
    let observed = count.map { "protocol points fired: \($0)" } ?? "this run has no programs"
    return { VerificationResult(true, observed) }
  }
}
