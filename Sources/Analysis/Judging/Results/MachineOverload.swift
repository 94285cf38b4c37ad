/// Evidence that the machine of a run lacked processor time, which lengthens the run's latencies
/// and outages.
package struct MachineOverload: Hashable, Sendable {
  /// The names of the settings in environment.json that it is derived from.
  package static let finalLoad = "load average at the end"
  package static let worstLoad = "load average, worst"
  package static let usedTime = "processor time used"
  package static let stolenTime = "processor time stolen"

  /// As results.json and as environment.json name it.
  private static let processors = ["machine of Stoat, processors", "processors"]

  private static let maxLoadPerProcessor = 4.0
  private static let maxUsedPerMille = 900.0
  private static let maxStolenPerMille = 200.0

  /// Such as `a load average of 28.1 on 2 processors`.
  package let evidence: String

  /// Nil if the settings show no overload. Each value begins with its number.
  package init?(_ settings: [EnvironmentSetting]) {
    func number(_ name: String) -> Double? {
      let word = settings.first { $0.name == name }?.value.split(separator: " ").first
      return word.flatMap { Double($0) }.flatMap { (0..<1e6).contains($0) ? $0 : nil }
    }
    let load = [Self.finalLoad, Self.worstLoad].compactMap(number).max()
    if let load, let processors = Self.processors.compactMap(number).first,
      load >= processors * Self.maxLoadPerProcessor
    {
      evidence = "a load average of \(load) on \(Readable.counted(Int(processors), "processor"))"
    } else if let stolen = number(Self.stolenTime), stolen >= Self.maxStolenPerMille {
      evidence = "other virtual machines took \(Int(stolen / 10))% of its processor time"
    } else if let used = number(Self.usedTime), used >= Self.maxUsedPerMille {
      evidence = "its processors were \(Int(used / 10))% busy"
    } else {
      return nil
    }
  }

  /// Those of a run's settings that are evidence for or against it.
  package static func settings(among all: [EnvironmentSetting]) -> [EnvironmentSetting] {
    all.filter { (processors + [finalLoad, worstLoad, usedTime, stolenTime]).contains($0.name) }
  }

  /// What a page says beside the times of these runs; nil if none was overloaded.
  package static func warning(about runs: [RunResult]) -> String? {
    warning(of: runs.map(\.overload))
  }

  /// `runs` has nil for each run that was not overloaded.
  package static func warning(of runs: [MachineOverload?]) -> String? {
    let overloads = runs.compactMap(\.self)
    guard let first = overloads.first else { return nil }
    let share = runs.count == 1 ? "" : " in \(overloads.count) of \(runs.count) runs"
    return "The machine was overloaded\(share) (\(first.evidence)), so latencies, pauses and "
      + "outages may be much too long."
  }
}

extension RunResult {
  /// The simulator's times are virtual.
  package var overload: MachineOverload? {
    identity.isSimulated ? nil : MachineOverload(environment)
  }
}
