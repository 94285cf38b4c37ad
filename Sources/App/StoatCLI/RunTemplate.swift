import Judging
import Execution
import Planning
import Operations

/// The options of `stoat compare`, resolved for one scenario. It makes the job of any seed.
struct RunTemplate: Sendable {
  let options: PlanOptions
  private let system: SystemSpec
  private let withControl: Bool
  private let output: OutputArguments

  /// Reads the scenario and the configuration files. `available` are the broker's queue types.
  init(
    _ command: Compare, scenario: String?, seed: UInt64, on system: SystemSpec,
    available: [QueueKind]
  ) throws {
    var arguments = command.plan
    arguments.schedule = scenario
    arguments.seed = Seed(value: seed)
    var chosen = try arguments.options(
      on: system, available: available, optIn: system.optInKinds)
    chosen.claimsLiveness = command.checkLiveness
    options = chosen
    self.system = system
    withControl = !command.noControl
    output = command.output
  }

  func job(seed: UInt64, reproduce: String) throws -> RunRequest {
    var seeded = options
    seeded.seed = seed
    try seeded.checkFit()
    return try output.job(
      RunSpec(seeded, withControl: withControl, system: system), reproduce: reproduce,
      scenario: ScenarioExpectation(seeded, on: system))
  }
}

extension RunTemplate {
  /// One for all queue types, or one for each if an application runs.
  static func all(
    _ command: Compare, scenario: String?, seed: UInt64, on system: SystemSpec,
    available: [QueueKind]
  ) throws -> [RunTemplate] {
    let whole = try RunTemplate(
      command, scenario: scenario, seed: seed, on: system, available: available)
    guard !whole.options.applications.isEmpty, whole.options.kinds.count > 1 else { return [whole] }
    return try whole.options.kinds.map { kind in
      var single = command
      single.plan.kinds = kind.displayName
      if let text = command.output.expect, let terms = try? Expectation(parsing: text).terms {
        let own = terms.filter {
          if case .kind(let named) = $0.subject {
            named == kind || !whole.options.kinds.contains(named)
          } else {
            true
          }
        }
        single.output.expect = own.isEmpty ? nil : own.map(\.text).joined(separator: " ")
      }
      return try RunTemplate(
        single, scenario: scenario, seed: seed, on: system, available: available)
    }
  }

  /// The option that selects the run of an application among those of its command.
  var selector: String {
    options.applications.isEmpty ? "" : " --queue-types " + options.kinds[0].displayName
  }
}
