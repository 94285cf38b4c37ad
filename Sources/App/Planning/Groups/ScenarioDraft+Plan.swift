package import Harness
import Operations
package import Scenarios

/// A user's configuration options with their files read, to apply to many drafts.
package struct UserConfiguration: Sendable {
  let texts: ConfigurationTexts

  package init(_ choice: ConfigurationChoice) throws {
    texts = try ConfigurationTexts(choice)
  }
}

extension PlanOptions {
  /// The options that the draft's scenario file gives, with the queue types of its groups.
  package init(_ draft: ScenarioDraft, configuration: UserConfiguration? = nil) throws {
    self = try ScenarioFile.options(ofExplicit: draft.scenario)
    if let configuration {
      try configure(configuration.texts)
    } else if !draft.plugins.isEmpty || !draft.advancedConfig.isEmpty {
      try configure()
    }
  }
}

extension ScenarioDraft {
  /// The plan that `stoat compare --scenario FILE --seed N` makes of `yaml`. Unlike `check`, this
  /// does not validate the steps.
  package func plan(seed: UInt64, configuration: UserConfiguration? = nil) throws -> TestPlan {
    var options = try PlanOptions(self, configuration: configuration)
    options.seed = seed
    return options.plan()
  }

  /// A run of the draft, without a control run.
  package func spec(
    seed: UInt64, system: SystemSpec, configuration: UserConfiguration? = nil
  ) throws -> RunSpec {
    var spec = RunSpec(plan: try plan(seed: seed, configuration: configuration), system: system)
    spec.summary = summary
    return spec
  }

  /// Throws if `stoat compare` would refuse `yaml`. It parses the text, so it is slower than
  /// making a plan.
  package func check() throws {
    var options = try ScenarioFile.options(
      ofExplicit: ScenarioFile.read(yaml, file: "\(name).yaml"))
    try options.configure()
    try options.checkFit()
  }
}
