import Environment
import Judging

/// Finds out whether a script shows its bug, with which settings, and without what it does not.
struct StandaloneTrial: Sendable {
  private static let repetitions = 3
  private static let mostControls = 4

  private let script: PikaScript
  private let nodes: Int
  /// The settings of the last runs: none, or those of the original run that proved necessary.
  private(set) var settings: [NodeSetting] = []
  private(set) var runs: [StandaloneRun] = []
  /// The runs at RabbitMQ's defaults, if they did not show the bug.
  private(set) var runsAtDefaults: [StandaloneRun] = []
  /// What the control leaves out.
  private(set) var ingredient: Ingredient?
  private(set) var control: StandaloneRun?
  /// What earlier controls left out, and still showed the bug.
  private var unnecessary: [Ingredient] = []

  /// A script that has not run keeps the settings of the original run.
  init(_ script: PikaScript, nodes: Int, settings: [NodeSetting]) {
    (self.script, self.nodes, self.settings) = (script, nodes, settings)
    ingredient = script.ingredients.first
  }

  var files: StandaloneFiles { files(with: settings) }
  var failures: Int { runs.count(where: \.showedBug) }
  /// Whether most runs showed the bug, and the control did not.
  var isConfirmed: Bool { failures >= 2 && control?.outcome == .passed }

  private func files(with settings: [NodeSetting]) -> StandaloneFiles {
    StandaloneFiles(nodes: nodes, script: script.text(controlling: ingredient), settings: settings)
  }

  /// Two clusters run at a time.
  mutating func perform(with runner: StandaloneRunner, tell: (String) -> Void) async {
    let (original, fewest) = (settings, settings.filter(\.isEssential))
    tell("running the script twice \(Self.place(of: fewest))")
    runs = await repeated(2, with: fewest, runner)
    if failures > 0 {
      settings = fewest
    } else if original != fewest, !runner.isOver {
      tell("running it twice with the settings of the run")
      (runsAtDefaults, runs) = (runs, await repeated(2, with: original, runner))
      if failures > 0 { await removeSettings(runner, tell) }
    }
    guard failures > 0 else { return }
    for candidate in script.ingredients.prefix(Self.mostControls) where !runner.isOver {
      ingredient = candidate
      tell("running the control, which \(script.describeControl(without: candidate))")
      let further = runs.count < Self.repetitions ? [(files, false)] : []
      let results = await runner.run([(files, true)] + further)
      control = results[0]
      runs += results.dropFirst().compactMap(\.self)
      if control?.outcome == .passed { break }
      if control?.showedBug == true { unnecessary.append(candidate) }
    }
    runs += await repeated(Self.repetitions - runs.count, with: settings, runner)
  }

  private func repeated(_ count: Int, with settings: [NodeSetting], _ runner: StandaloneRunner)
    async -> [StandaloneRun]
  {
    await runner.run(Array(repeating: (files(with: settings), false), count: count))
      .compactMap(\.self)
  }

  /// Drops each setting without which two runs show the bug.
  private mutating func removeSettings(_ runner: StandaloneRunner, _ tell: (String) -> Void) async {
    for setting in settings.filter({ !$0.isEssential }) where !runner.isOver {
      guard settings.count(where: { !$0.isEssential }) > 1 else { return }
      tell("running it twice without \(setting.text)")
      let others = settings.filter { $0 != setting }
      let results = await repeated(2, with: others, runner)
      if results.count(where: \.showedBug) == 2 { (settings, runs) = (others, results) }
    }
  }

  private static func place(of settings: [NodeSetting]) -> String {
    settings.isEmpty ? "at RabbitMQ's defaults" : "with " + Readable.list(settings.map(\.text))
  }

  /// What the runs showed.
  var sentences: [String] {
    if runs.isEmpty { return ["The script has not been run."] }
    func share(_ runs: [StandaloneRun]) -> String {
      "\(runs.count(where: \.showedBug)) of \(Readable.counted(runs.count, "run"))"
    }
    var sentences = ["The script showed the bug in \(share(runs)) \(Self.place(of: settings))."]
    if !runsAtDefaults.isEmpty {
      sentences.append(
        "It did so in \(share(runsAtDefaults)) \(Self.place(of: settings.filter(\.isEssential))).")
    }
    for case .broke(let reason) in runs.map(\.outcome).uniqued() {
      sentences.append("A run could not carry out the steps: \(reason)")
    }
    guard failures > 0 else { return sentences }
    guard let ingredient, let control else { return sentences + ["No control was run."] }
    for other in unnecessary where other != ingredient {
      sentences.append("It also showed in a run that \(script.describeControl(without: other)).")
    }
    let result =
      switch control.outcome {
      case .passed: "It passed."
      case .showedBug: "It showed the bug too, so the cause is not isolated."
      case .broke(let reason): "It could not carry out the steps: \(reason)"
      }
    return sentences + ["The control \(script.describeControl(without: ingredient)). \(result)"]
  }
}
