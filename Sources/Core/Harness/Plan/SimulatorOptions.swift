package import CanonicalJSON
package import Environment
import Operations

/// The environment of a simulated cluster: the `simulator` section of a scenario or a plan. Other
/// systems ignore it.
package struct SimulatorOptions: Hashable, Sendable, JSONRecord {
  /// Only the settings that differ from their defaults.
  private var values: [SimulatorSetting: Int] = [:]

  /// Every setting at its default.
  package init() {}

  /// The settings that every generated run has, whatever else is drawn.
  package static var generated: SimulatorOptions {
    var options = SimulatorOptions()
    options[.strict] = 1
    options[.sparse] = 1
    return options
  }

  /// The settings of a generated run: each is left at its default or drawn from its range.
  package static func drawn(nodes: Int, using generator: inout SeededGenerator) -> Self {
    var options = generated
    for setting in SimulatorSetting.allCases {
      options.redraw(setting, nodes: nodes, using: &generator)
    }
    return options
  }

  package subscript(setting: SimulatorSetting) -> Int {
    get { values[setting] ?? setting.defaultValue }
    set { values[setting] = newValue == setting.defaultValue ? nil : newValue }
  }

  /// The settings that differ from their defaults.
  package var changed: [SimulatorSetting] {
    SimulatorSetting.allCases.filter { self[$0] != $0.defaultValue }
  }

  /// How long a generated run leaves its clients undisturbed: enough round trips to declare a
  /// queue, publish to it and delete it.
  package var warmUp: Duration { .milliseconds(max(300, 24 * self[.latency])) }

  /// Draws one setting again; does nothing if the setting is never drawn.
  package mutating func redraw(
    _ setting: SimulatorSetting, nodes: Int, using generator: inout SeededGenerator
  ) {
    guard let (range, percent) = setting.drawn else { return }
    self[setting] = setting.defaultValue
    guard generator.draw(below: 100) < percent else { return }
    if setting == .diskLoser || setting == .diskRollback {
      // Only one node may lose synced writes, and classic queues live on the first.
      let other: SimulatorSetting = setting == .diskLoser ? .diskRollback : .diskLoser
      if nodes >= 3, self[other] == 0 { self[setting] = nodes }
      return
    }
    // Uniform over the powers of two in the range.
    var choices = [range.lowerBound]
    while let last = choices.last, last * 2 <= range.upperBound { choices.append(last * 2) }
    self[setting] = choices[generator.index(of: choices.count)]
  }

  /// The JSON Schema of the section.
  package static var schema: JSONValue {
    let properties = SimulatorSetting.allCases.map { (setting: SimulatorSetting) -> JSONMember in
      let entry: JSONValue = [
        "description": .string(setting.summary), "type": "integer",
        "minimum": .integer(Int64(setting.allowed.lowerBound)),
        "maximum": .integer(Int64(setting.allowed.upperBound)),
      ]
      return JSONMember(setting.rawValue, entry)
    }
    return [
      "description": "The environment of a simulated cluster; other systems ignore it.",
      "type": "object", "additionalProperties": false, "properties": .object(properties),
    ]
  }

  package static let codec = JSONCodec<Self>.object(isStrict: true) { field in
    var options = SimulatorOptions()
    for key in SimulatorSetting.allCases {
      options[key] = try field(
        key.rawValue, { $0[key] }, .integer(in: key.allowed), omitting: key.defaultValue)
    }
    return options
  }
}

extension TestPlan {
  /// The name of the schedules that `stoat simulate` draws.
  package static let drawnScheduleName = "drawn"
  private static let simulatorStream: UInt64 = 0x7369_7A65

  /// Whether its run must take the same steps as in earlier releases: one of them made the plan, or
  /// it is a seed of `stoat simulate`, whose digests are fixed.
  package var repeatsRelease: Bool {
    generatorVersion < 3 || schedule.name == Self.drawnScheduleName
  }

  /// The settings with which the simulator runs this plan. A plan of `stoat simulate` with random
  /// faults stores none: they follow from its seed.
  package var resolvedSimulator: SimulatorOptions {
    if let simulator { return simulator }
    var options = SimulatorOptions()
    guard schedule.name == Self.drawnScheduleName else { return options }
    // Changing these draws or their order changes the digest of every seed.
    var draws = SeededGenerator(seed: seed, stream: Self.simulatorStream)
    func power(_ range: ClosedRange<Int64>) -> Int { 1 << Int(draws.draw(in: range)) }
    options[.segmentBytes] = power(14...18)
    options[.snapshotEntries] = power(5...11)
    options[.snapshotBytes] = power(12...18)
    options[.retainedEntries] = power(0...10)
    options[.appendEntries] = power(0...9)
    options[.snapshotChunkBytes] = power(14...18)
    options[.latency] = [1, 1, 1, 1, 5, 20, 80][draws.index(of: 7)]
    options[.muteLeaders] = draws.draw(below: 4) == 0 ? 1 : 0
    let isMirrored = queues.contains { $0.kind == .mirrored }
    if !isMirrored, cluster.nodes >= 3, draws.draw(below: 2) == 0 {
      options[.diskLoser] = cluster.nodes
    }
    return options
  }
}
