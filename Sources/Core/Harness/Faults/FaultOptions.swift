/// The options of one fault. An option that is not set has its default.
public struct FaultOptions: Hashable, Sendable {
  /// Only values that differ from the default, so that equal settings compare equal.
  private var values: [String: FaultOptionValue] = [:]

  /// The defaults.
  public init() {}

  /// The value of an option.
  public subscript<Value>(key: FaultOptionKey<Value>) -> Value {
    key.decode(value(of: key.option)) ?? key.defaultValue
  }

  /// A copy with one option changed.
  public func setting<Value>(_ key: FaultOptionKey<Value>, to value: Value) -> FaultOptions {
    var copy = self
    copy.set(key.option, to: key.encode(value))
    return copy
  }

  /// The untyped value of an option, for writers.
  package func value(of option: FaultOption) -> FaultOptionValue {
    values[option.name] ?? option.defaultValue
  }

  /// Sets an option, for readers. Several choices are kept in the order of their declaration.
  package mutating func set(_ option: FaultOption, to value: FaultOptionValue) {
    var value = value
    if case .choices(let names) = value {
      value = .choices(option.choices.filter { names.contains($0) })
    }
    values[option.name] = value == option.defaultValue ? nil : value
  }
}

/// The value of an option as plans and scenarios hold it.
package enum FaultOptionValue: Hashable, Sendable {
  /// A duration.
  case duration(Duration)
  /// One of the option's choices.
  case choice(String)
  /// One or more of the option's choices.
  case choices([String])
}

/// Describes an option to the plan codec, the scenario reader and the schema.
package struct FaultOption: Hashable, Sendable {
  /// The key in scenarios.
  package let name: String
  /// One sentence for the schema.
  package let summary: String
  /// The default, which also determines the type.
  package let defaultValue: FaultOptionValue
  /// The allowed names; empty for a duration.
  package let choices: [String]
  /// The allowed values of a duration. With a longer delay, a node could not be stopped in time.
  package var range = Duration.zero ... .seconds(60)

  /// The options of all faults, each once.
  package static let all: [FaultOption] = FaultKind.allCases.flatMap(\.form.options)
    .reduce(into: []) { all, option in
      if !all.contains(option) { all.append(option) }
    }

  /// The key in `plan.json`.
  var planKey: String {
    let key = String(name.map { $0 == "-" ? "_" : $0 })
    if case .duration = defaultValue { return key + "_ns" }
    return key
  }
}

/// An option together with the Swift type of its value.
public struct FaultOptionKey<Value: Sendable>: Sendable {
  let option: FaultOption
  fileprivate let defaultValue: Value
  fileprivate let encode: @Sendable (Value) -> FaultOptionValue
  fileprivate let decode: @Sendable (FaultOptionValue) -> Value?
}

extension FaultOptionKey where Value == Duration {
  static func duration(
    _ name: String, default value: Duration,
    in range: ClosedRange<Duration> = .zero ... .seconds(60), _ summary: String
  ) -> Self {
    Self(
      option: FaultOption(
        name: name, summary: summary, defaultValue: .duration(value), choices: [], range: range),
      defaultValue: value, encode: { .duration($0) },
      decode: { stored in
        guard case .duration(let duration) = stored else { return nil }
        return duration
      })
  }
}

extension FaultOptionKey where Value: RawRepresentable & CaseIterable, Value.RawValue == String {
  static func choice(_ name: String, default value: Value, _ summary: String) -> Self {
    Self(
      option: FaultOption(
        name: name, summary: summary, defaultValue: .choice(value.rawValue),
        choices: Value.allCases.map { $0.rawValue }),
      defaultValue: value, encode: { .choice($0.rawValue) },
      decode: { stored in
        guard case .choice(let name) = stored else { return nil }
        return Value(rawValue: name)
      })
  }
}

extension FaultOptionKey {
  static func choices<Choice: RawRepresentable & CaseIterable & Sendable>(
    _ name: String, default value: [Choice], _ summary: String
  ) -> Self where Value == [Choice], Choice.RawValue == String {
    Self(
      option: FaultOption(
        name: name, summary: summary, defaultValue: .choices(value.map { $0.rawValue }),
        choices: Choice.allCases.map { $0.rawValue }),
      defaultValue: value, encode: { chosen in .choices(chosen.map { $0.rawValue }) },
      decode: { stored in
        guard case .choices(let names) = stored else { return nil }
        return names.compactMap { Choice(rawValue: $0) }
      })
  }
}
