import Campaign
package import Harness
package import Scenarios

/// The user's settings, which apply on top of every draft.
package struct PlanOverrides: Sendable {
  /// Its files are read for each run.
  package var configuration = ConfigurationChoice()
  /// These two override the configuration files.
  package var partitionHandling: PartitionHandling?
  package var netTick: Duration?
  package var bootDeadline: Duration?
  package var requirements: [RequirementChange] = []

  package init() {}

  func spec(of draft: ScenarioDraft, seed: UInt64, on system: SystemSpec) throws -> RunSpec {
    if configuration.isEmpty, bootDeadline == nil, requirements.isEmpty {
      return try draft.spec(seed: seed, system: system)
    }
    var options = try PlanOptions(draft)
    options.seed = seed
    if !configuration.isEmpty { try options.configure(configuration) }
    if let partitionHandling { options.cluster.partitionHandling = partitionHandling }
    if let netTick { options.setNetTick(netTick) }
    if let bootDeadline { options.cluster.bootDeadline = bootDeadline }
    options.requirementChanges += requirements
    return RunSpec(plan: options.plan(), system: system)
  }
}
