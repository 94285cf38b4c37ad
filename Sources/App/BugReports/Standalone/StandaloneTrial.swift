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
  /// The runs without that ingredient.
  private var controls: [StandaloneRun] = []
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
  var isConfirmed: Bool {
    failures >= 2 && controls.count >= neededControls && failedControl == nil
  }

  /// If the script itself sometimes passes, one control can pass by chance.
  private var neededControls: Int { failures < runs.count ? Self.repetitions : 1 }
  private var failedControl: StandaloneRun? { controls.first { $0.outcome != .passed } }

  private func files(with settings: [NodeSetting]) -> StandaloneFiles {
    StandaloneFiles(nodes: nodes, script: script.text(controlling: ingredient), settings: settings)
  }

  /// Two clusters run at a time.
  mutating func perform(with runner: some ScriptRunner, tell: (String) -> Void) async {
    let (original, fewest) = (settings, settings.filter(\.isEssential))
    tell("running the script twice \(Self.place(of: fewest))")
    runs = await repeated(2, with: fewest, runner)
    if failures > 0 {
      settings = fewest
    } else if original != fewest {
      if !runner.isOver { tell("running it twice with the settings of the run") }
      (runsAtDefaults, runs) = (runs, await repeated(2, with: original, runner))
      if failures > 0 { await removeSettings(runner, tell) }
    }
    guard failures > 0 else { return }
    for candidate in script.ingredients.prefix(Self.mostControls) where !runner.isOver {
      ingredient = candidate
      tell("running the control, which \(script.describeControl(without: candidate))")
      let further = runs.count < Self.repetitions ? [(files, false)] : []
      let results = await runner.run([(files, true)] + further)
      controls = results.prefix(1).compactMap(\.self)
      runs += results.dropFirst().compactMap(\.self)
      if failedControl == nil, !controls.isEmpty, neededControls > 1 {
        tell("repeating the control, because the bug does not show in every run")
        controls += await runner.run([(files, true), (files, true)]).compactMap(\.self)
      }
      if failedControl == nil { break }
      if controls.contains(where: \.showedBug) { unnecessary.append(candidate) }
    }
    runs += await repeated(Self.repetitions - runs.count, with: settings, runner)
  }

  private func repeated(_ count: Int, with settings: [NodeSetting], _ runner: some ScriptRunner)
    async -> [StandaloneRun]
  {
    await runner.run(Array(repeating: (files(with: settings), false), count: count))
      .compactMap(\.self)
  }

  /// Drops each setting without which two runs show the bug.
  private mutating func removeSettings(_ runner: some ScriptRunner, _ tell: (String) -> Void) async
  {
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
    if runs.isEmpty, runsAtDefaults.isEmpty { return ["The script has not been run."] }
    func share(_ runs: [StandaloneRun], _ settings: [NodeSetting]) -> String {
      let place = Self.place(of: settings)
      if runs.isEmpty { return "has not been run \(place)" }
      let total = Readable.counted(runs.count, "run")
      return "showed the bug in \(runs.count(where: \.showedBug)) of \(total) \(place)"
    }
    var sentences = ["The script \(share(runs, settings))."]
    if !runsAtDefaults.isEmpty {
      sentences.append("It \(share(runsAtDefaults, settings.filter(\.isEssential))).")
    }
    for case .broke(let reason) in (runs + runsAtDefaults).map(\.outcome).uniqued() {
      sentences.append("A run could not carry out the steps: \(reason)")
    }
    guard failures > 0 else { return sentences }
    guard let ingredient, let control = failedControl ?? controls.first else {
      return sentences + ["No control was run."]
    }
    for other in unnecessary where other != ingredient {
      sentences.append("It also showed in a run that \(script.describeControl(without: other)).")
    }
    let result =
      switch control.outcome {
      case .passed where controls.count < neededControls:
        "It passed, but time ran out before enough repetitions could rule out chance."
      case .passed: controls.count > 1 ? "It passed \(controls.count) times." : "It passed."
      case .showedBug: "It showed the bug too, so the cause is not isolated."
      case .broke(let reason): "It could not carry out the steps: \(reason)"
      }
    return sentences + ["The control \(script.describeControl(without: ingredient)). \(result)"]
  }
}
