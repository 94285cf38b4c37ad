import Capabilities
package import Execution
import Harness
import Judging
import Operations
package import Planning
import Program
import Scenarios

/// A comparison, resolved for one scenario. It makes the request of any seed.
package struct RunTemplate: Sendable {
  package let options: PlanOptions
  private let system: SystemSpec
  private let withControl: Bool
  private let expect: String?

  /// Reads the scenario and the configuration files.
  private init(_ input: ComparisonInput, on system: ResolvedSystem, notices: Notices) throws {
    var chosen = try input.plan.options(
      on: system, optIn: system.traits.optInTypes, notices: notices)
    if input.checksLiveness { chosen.claimsLiveness = true }
    if input.system.trace == false,
      chosen.scenario.steps.contains(where: { $0.fault.kind == .storm })
    {
      throw CommandFailure.usage("a storm needs the traces of the replicas: remove --no-trace")
    }
    var spec = input.system.trace == nil ? system.spec(tracing: chosen) : system.spec
    if input.prefersTraces, input.system.trace == nil, !spec.tracesReplicas, system.canTrace(chosen)
    {
      (spec.tracesReplicas, chosen.claimsTraces) = (true, true)
    }
    options = chosen
    self.system = spec
    withControl = !input.noControl
    expect = input.expect
  }

  /// One for all queue types, or one for each if an application runs.
  package static func all(_ input: ComparisonInput, on system: ResolvedSystem, notices: Notices)
    throws -> [RunTemplate]
  {
    let whole = try RunTemplate(input, on: system, notices: notices)
    guard !whole.options.applications.isEmpty, whole.options.kinds.count > 1 else { return [whole] }
    return try whole.options.kinds.map { kind in
      var single = input
      single.plan.kinds = kind.displayName
      if let text = input.expect, let terms = try? Expectation(parsing: text).terms {
        let own = terms.filter {
          guard case .kind(let named) = $0.subject else { return true }
          return named == kind || !whole.options.kinds.contains(named)
        }
        single.expect = own.isEmpty ? nil : own.map(\.text).joined(separator: " ")
      }
      return try RunTemplate(single, on: system, notices: notices)
    }
  }

  package func request(seed: UInt64, reproduce: String) throws -> RunRequest {
    var seeded = options
    seeded.seed = seed
    try seeded.checkFit()
    var request = try RunRequest(
      RunSpec(seeded, withControl: withControl, system: system), reproduce: reproduce,
      expect: expect, scenario: ScenarioExpectation(seeded, on: system))
    let unsupported = options.unsupportedBehaviourNames
    if !unsupported.isEmpty { request.settings.append(.unsupportedBehaviours(unsupported)) }
    return request
  }

  /// The option that selects the run of an application among those of its command.
  package var selector: String {
    options.applications.isEmpty ? "" : " --queue-types " + options.kinds[0].displayName
  }
}
