package import Planning
package import Harness
import Judging
import Operations
import Scenarios

/// The user's settings, which apply on top of every draft.
package struct PlanOverrides: Sendable {
  package var configuration: UserConfiguration?
  /// These two override the configuration files.
  package var partitionHandling: PartitionHandling?
  package var netTick: Duration?
  package var bootDeadline: Duration?
  package var requirements: [RequirementChange] = []

  package init() {}

  /// Whether `--not-require` excludes a crash, which is a finding whatever the plan requires.
  func waives(_ signature: FindingSignature) -> Bool {
    guard signature.guarantee == Guarantee.cleanLogs.rawValue else { return false }
    return requirements.contains { change in
      let applies = change.kind == nil || change.kind == signature.queueType
      return change.guarantee == .cleanLogs && !change.isRequired && applies
    }
  }

  func spec(of draft: ScenarioDraft, seed: UInt64, on system: SystemSpec) throws -> RunSpec {
    var options = try PlanOptions(draft, configuration: configuration)
    options.seed = seed
    if let partitionHandling { options.cluster.partitionHandling = partitionHandling }
    if let netTick { options.setNetTick(netTick) }
    if let bootDeadline { options.cluster.bootDeadline = bootDeadline }
    options.requirementChanges += requirements
    var spec = RunSpec(plan: options.plan(), system: system)
    spec.summary = draft.summary
    return spec
  }
}
