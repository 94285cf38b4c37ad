import Judging

/// The names of test suites. CI systems drop test cases with duplicate names, and track a case
/// over time by its name, so a name has only the parts that are needed to make it unique.
struct JUnitNames {
  /// One for each run, in their order.
  let finished: [String]
  let unfinished: [String]

  init(_ runs: [RunResult], unfinished missing: [UnfinishedRun]) {
    var counts: [String: Int] = [:]
    for name in runs.map(\.identity.name) + missing.map(\.schedule) {
      counts[name, default: 0] += 1
    }
    var names: [String] = []
    for (run, column) in zip(runs, ConfigurationIndex(runs).columns) {
      let isShared = counts[run.identity.name, default: 0] > 1
      var parts = ["stoat", run.identity.name]
      if isShared, !column.variant.isEmpty { parts.append(Self.slug(column.variant)) }
      // Each run of a series also has a junit.xml of its own.
      if isShared || run.setting(EnvironmentSetting.series) != nil {
        parts.append("seed-\(run.identity.seed)")
      }
      if let number = run.setting(EnvironmentSetting.repetition) {
        parts.append("repeat-\(number)")
      }
      names.append(parts.joined(separator: "."))
    }
    names += missing.map { "stoat.\($0.schedule).seed-\($0.seed)" }
    var uses: [String: Int] = [:]
    let unique = names.map { name -> String in
      let use = uses[name, default: 0] + 1
      uses[name] = use
      return use == 1 ? name : "\(name).run-\(use)"
    }
    finished = Array(unique.prefix(runs.count))
    unfinished = Array(unique.dropFirst(runs.count))
  }

  /// Dots would separate packages.
  private static func slug(_ text: String) -> String {
    text.split { !$0.isLetter && !$0.isNumber }.joined(separator: "-")
  }
}
