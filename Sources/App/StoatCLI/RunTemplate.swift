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
      attachedTo: system.addresses, available: available, optIn: system.optInKinds)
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
