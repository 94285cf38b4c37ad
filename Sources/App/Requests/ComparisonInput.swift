import Judging
package import Execution
import Planning
import Program
import Scenarios

/// What `stoat compare`, or a cell of a night, asks for.
package struct ComparisonInput: Sendable {
  private static let mostRuns = 100_000

  package var plan = PlanInput()
  package var system = SystemInput()
  package var expect: String?
  package var noControl = false
  package var checksLiveness = false
  /// Whether quorum queues are traced wherever that is possible, unless `trace` is set.
  package var prefersTraces = false

  package init() {}

  /// The runs of a series. Scenarios alternate, so that one that ends early has covered all of them
  /// equally. `words` are the command's arguments, from which each run gets its own command.
  package func requests(
    seeds: [UInt64], repetitions: Int, on resolved: ResolvedSystem, words: [String],
    notices: Notices
  ) throws -> [RunRequest] {
    let omissions = try SuiteOmission.all(of: plan, on: resolved)
    let scenarios = try plan.scenarioNames().filter { name in
      !omissions.contains { $0.scenario == name }
    }
    if scenarios.isEmpty, let first = omissions.first { throw first.cause }
    notices.warn(omissions.map { "leaving out " + $0.setting.value })
    let count = seeds.count * scenarios.count * repetitions
    guard count <= Self.mostRuns else {
      throw CommandFailure.usage("a series has at most \(Self.mostRuns) runs, not \(count)")
    }
    // Each scenario is read once: it may come from a pipe.
    let templates = try scenarios.map { scenario in
      var single = self
      single.plan.schedule = scenario
      single.plan.seed = seeds[0]
      return try RunTemplate.all(single, on: resolved, notices: notices)
    }
    let command = system.reproductionPrefix(for: resolved.spec) + "\(ProgramName.quoted) compare "
    var all: [RunRequest] = []
    for seed in seeds {
      var round: [RunRequest] = []
      for (scenario, templates) in zip(scenarios, templates) {
        let name = scenario ?? templates[0].options.scenario.name
        let again =
          count == 1 ? Reproduction(arguments: words) : Self.reproduction(name, seed, from: words)
        round += try templates.map {
          try $0.request(
            seed: seed, reproduce: command + again.text + (templates.count > 1 ? $0.selector : ""))
        }
      }
      for _ in 0..<repetitions { all += round }
    }
    for index in all.indices { all[index].settings += omissions.map(\.setting) }
    return all
  }

  /// The options that make one run of a series alone.
  private static func reproduction(_ scenario: String, _ seed: UInt64, from words: [String])
    -> Reproduction
  {
    var reproduction = Reproduction(
      arguments: words.filter { $0 != "--one-cluster" }, isPlan: true,
      without: ["--repeat", "--seeds", "--seed", "--schedule", "--scenario", "--budget"])
    reproduction.add("--scenario", scenario)
    reproduction.add("--seed", "\(seed)")
    return reproduction
  }
}
