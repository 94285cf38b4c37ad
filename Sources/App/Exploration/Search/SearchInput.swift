import Hosts
import Capabilities
import Execution
import Glibc
import Planning
import Program
package import Requests

/// What `stoat explore`, or the search of a night, asks for.
package struct SearchInput: Sendable {
  /// What the search would otherwise vary.
  package var plan = PlanInput()
  package var system = SystemInput()
  package var seed: UInt64 = 1
  package var budget: Duration?
  package var runs: Int?
  package var jobs: Int?
  /// Another RabbitMQ version, on which each finding runs again.
  package var verifyOn: String?

  package init() {}

  /// Checks the options and the system, without starting a node.
  package func settings(isDryRun: Bool, notices: Notices) async throws -> SearchSettings {
    if let budget, budget <= .zero {
      throw CommandFailure.usage("--budget takes a duration above zero")
    }
    if let runs, runs < 1 { throw CommandFailure.usage("--runs takes at least 1, not \(runs)") }
    try checkRange("--jobs", jobs, 1...64)
    let resolved = try await resolve(system.spec(isDryRun: isDryRun, notices: notices))
    let spec = resolved.spec
    var settings = try await SearchSpace(plan, on: resolved, notices: notices)
      .settings(isDryRun: isDryRun)
    settings.seed = seed
    settings.jobs = try workers(on: spec)
    settings.budget = budget ?? settings.budget
    if jobs == nil, !spec.traits.isVirtual, !spec.isExclusive { settings.jobLimit = 8 }
    settings.runLimit = runs
    guard let other = try await verification(of: spec) else { return settings }
    notices.warn(try await other.preflight([], isDryRun: isDryRun))
    settings.verification = other.spec
    return settings
  }

  private func verification(of spec: SystemSpec) async throws -> ResolvedSystem? {
    guard let verifyOn else { return nil }
    guard spec.traits.startsRabbitMQ, spec.upgradeTo == nil else {
      throw CommandFailure.usage(
        "--verify-on needs RabbitMQ nodes that Stoat starts, and no --upgrade-to")
    }
    var other = spec
    (other.version, other.home) = (verifyOn, nil)
    return try await resolve(other)
  }

  /// By default, a search traces replicas wherever it can.
  private func resolve(_ spec: SystemSpec) async throws -> ResolvedSystem {
    var spec = spec
    spec.tracesReplicas = system.trace ?? false
    let resolved = try await spec.resolved()
    guard system.trace == nil, resolved.capabilities.release != nil,
      resolved.capabilities.supports(.option(.trace))
    else { return resolved }
    spec.tracesReplicas = true
    return try await spec.resolved()
  }

  private func workers(on spec: SystemSpec) throws -> Int {
    let cores = LocalHost.processors
    if spec.traits.isVirtual { return jobs ?? min(64, cores) }
    let count = jobs ?? (spec.isExclusive ? 1 : min(8, cores / 2 + 1))
    try spec.checkWorkers(count)
    return count
  }
}
