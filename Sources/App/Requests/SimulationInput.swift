import Broker
import BrokerServer
import Capabilities
import Environment
package import Execution
import Harness
import Operations
import Planning
import Program
import Scenarios

/// What `stoat simulate` asks for.
package struct SimulationInput: Sendable {
  private let plan: PlanInput
  /// The planted bugs, in their own spelling.
  package let bugs: [String]
  private let loseDisk: String?
  /// Whether several mirroring policies run side by side.
  private let compare: Bool

  /// Throws if a bug is unknown.
  package init(plan: PlanInput, plantBug: [String], loseDisk: String?, compare: Bool) throws {
    _ = try PlantedBugs(names: plantBug)
    self.plan = plan
    bugs = plantBug.map { WrittenName.find($0, among: PlantedBugs.allNames) ?? $0 }
    self.loseDisk = loseDisk
    self.compare = compare
  }

  package var hasMirroringBug: Bool {
    bugs.contains { Complaint.Finder(ofPlanted: $0)?.needsMirroredQueue == true }
  }

  /// Throws if the simulator cannot run the plan.
  package func runner(jobs: Int?, notices: Notices) async throws -> SeedRunner {
    // Faults that are drawn fit into any load.
    var arguments = plan
    arguments.schedule = plan.schedule ?? ScenarioLibrary.none.name
    if hasMirroringBug, !compare, plan.kinds == nil, plan.schedule == nil {
      arguments.kinds = QueueKind.mirrored.rawValue
    }
    var system = SystemSpec(.simulated)
    system.plantedBugs = bugs
    let resolved = try await system.resolved()
    var options = try arguments.options(
      on: resolved, optIn: compare || hasMirroringBug ? [] : resolved.traits.optInTypes,
      notices: notices)
    if compare { options.comparePolicies() }
    // A guarantee that is not required by default could not report its bug.
    for guarantee in Guarantee.alwaysReported
    where bugs.contains(where: { Complaint.Finder(ofPlanted: $0) == .guarantee(guarantee) }) {
      let change = RequirementChange(kind: nil, guarantee: guarantee, isRequired: true)
      options.requirementChanges.insert(change, at: 0)
    }
    try resolved.requireSupport(of: options.plan())
    if let loseDisk {
      let nodes = options.plan().nodes
      system.diskLoser = try known("node", loseDisk, among: nodes.map(\.description)) { name in
        nodes.first { $0.description == name }
      }
    }
    return SeedRunner(
      options: options, system: system, drawsFaults: plan.schedule == nil,
      keepsPartitionHandling: plan.partitionHandling != nil, jobs: jobs)
  }
}
