import Capabilities
package import Harness
package import Execution
package import Judging
import Planning
package import Program

/// A scenario of the replication suite that cannot run with the user's system and options.
package struct SuiteOmission: Sendable {
  package let scenario: String
  package let cause: CommandFailure

  package init(_ scenario: String, because cause: CommandFailure) {
    self.scenario = scenario
    self.cause = cause
  }

  /// The other runs record it, so that their reports can name it.
  package var setting: EnvironmentSetting {
    let reason = cause.message.hasSuffix(".") ? String(cause.message.dropLast()) : cause.message
    return EnvironmentSetting(EnvironmentSetting.leftOut, "\(scenario): \(reason)")
  }

  /// Throws if the system lacks one of the faults. The user cannot edit the steps, so the error
  /// gives no advice.
  package static func requireSteps(of plan: TestPlan, on system: ResolvedSystem) throws {
    for step in plan.schedule.steps {
      guard let refusal = system.capabilities.refusals(of: [step]).first else { continue }
      throw CommandFailure.usage("it needs \(step.fault.name), but \(refusal.reason)")
    }
    try system.requireSupport(of: plan)
  }

  package static func all(of input: PlanInput, on system: ResolvedSystem) throws -> [SuiteOmission]
  {
    try input.suiteNames.compactMap { name in
      var single = input
      single.schedule = name
      do {
        try requireSteps(
          of: single.options(on: system, notices: Notices { _ in }).plan(), on: system)
        return nil
      } catch {
        return SuiteOmission(name, because: CommandFailure(error))
      }
    }
  }
}
