import CanonicalJSON
import Environment
package import Harness
package import YAMLDocuments

/// The workload of a scenario by its name, with parameters as they are written.
package struct WorkloadChoice: Hashable, Sendable {
  /// The name of the workload.
  package var name: String
  /// The parameters that differ from its defaults.
  package var settings: [ParameterChoice]
  /// The line of the name.
  var line: Int?
}

/// A parameter of a workload as a person writes it: `window` = `50`, `hold-ns` = `80000000`,
/// `hold` = `80ms`.
package struct ParameterChoice: Hashable, Sendable {
  /// The name; that of a duration or a size may leave out the unit at its end.
  package var name: String
  /// The value: a whole number, or a duration or size for a parameter in nanoseconds or bytes.
  package var text: String
  /// The line on which it stands.
  var line: Int?

  /// A parameter and its value.
  package init(_ name: String, _ text: String) {
    self.name = name
    self.text = text
  }

  /// The setting of `workload` that is meant; the error suggests the nearest name.
  package func entry(
    of workload: any Workload.Type
  ) throws(ParameterError) -> WorkloadSettings.Entry {
    let parameters = workload.parameters
    let known = parameters.map(\.name)
    let found = canonicalName(among: known)
    guard let parameter = parameters.first(where: { $0.name == found }) else {
      throw ParameterError(
        "the workload \(workload.name) has no parameter \(JSONValue.string(name).text())"
          + "\(NearestName.suggestion(for: name, among: known)); known: "
          + known.joined(separator: ", "))
    }
    let value = try self.value(of: parameter)
    guard parameter.range.contains(value) else {
      let shown = [parameter.range.lowerBound, parameter.range.upperBound, value].map {
        Self.written($0, of: parameter)
      }
      throw ParameterError("\(parameter.name) takes \(shown[0]) to \(shown[1]), not \(shown[2])")
    }
    return WorkloadSettings.Entry(parameter.name, value)
  }

  private static let timeEnding = "-ns"
  private static let sizeEnding = "-bytes"

  /// The one of `names` that is meant, with or without its unit.
  package func canonicalName(among names: [String]) -> String? {
    if names.contains(name) { return name }
    let spellings = [name, name + Self.timeEnding, name + Self.sizeEnding]
    return spellings.compactMap { WrittenName.find($0, among: names) }.first
  }

  private func value(of parameter: WorkloadParameter) throws(ParameterError) -> Int64 {
    let number = Int64(text.trimmingSpace)
    let expected: String
    if parameter.name.hasSuffix(Self.timeEnding) {
      if let time = Duration(written: text) { return time.nanoseconds }
      // A number without a unit needs the name that has it.
      if let number, WrittenName.matches(name, parameter.name) { return number }
      expected = Duration.expectedForm(insteadOf: text)
    } else if parameter.name.hasSuffix(Self.sizeEnding) {
      if let number { return number }
      if let bytes = ByteSize.bytes(written: text) { return Int64(bytes) }
      expected = "a number of bytes, or a size such as 4KiB or 1 MB"
    } else {
      if let number { return number }
      expected = "a whole number"
    }
    throw ParameterError("\(name) takes \(expected), not \(JSONValue.string(text).text())")
  }

  private static func written(_ value: Int64, of parameter: WorkloadParameter) -> String {
    guard parameter.name.hasSuffix(timeEnding), value >= 0 else { return String(value) }
    return Duration.nanoseconds(value).written
  }
}

/// Why a parameter of a workload cannot be what was written.
package struct ParameterError: Error, Hashable, Sendable, CustomStringConvertible {
  /// For people.
  package var description: String

  init(_ description: String) {
    self.description = description
  }
}

/// The workload that a scenario names, with what the scenario sets.
package struct ResolvedWorkload {
  package var type: any Workload.Type
  /// The parameters that differ from its defaults.
  package var settings: [WorkloadSettings.Entry]
  /// The queue arguments that are written like parameters.
  package var queueArguments: [ConfigurationChoice.Entry]
}

extension Scenario {
  /// The workload and the settings that differ from its defaults, found among `known`; nil if the
  /// scenario leaves the workload open.
  package func workload(
    among known: [any Workload.Type]
  ) throws(DocumentError) -> ResolvedWorkload? {
    guard let workload else { return nil }
    let path = "scenario.workload"
    let names = known.map { $0.name }
    let name = WrittenName.find(workload.name, among: names)
    guard let type = known.first(where: { $0.name == name }) else {
      throw DocumentError(
        file: file, line: workload.line, path: "\(path).name",
        problem: "found \(JSONValue.string(workload.name).text()), expected one of "
          + names.joined(separator: ", ") + NearestName.suggestion(for: workload.name, among: names)
      )
    }
    var entries: [WorkloadSettings.Entry] = []
    var arguments: [ConfigurationChoice.Entry] = []
    for choice in workload.settings {
      do throws(ParameterError) {
        if let argument = try choice.queueArgument(of: type) {
          arguments.append(ConfigurationChoice.Entry(argument, line: choice.line))
          continue
        }
        let entry = try choice.entry(of: type)
        if entries.contains(where: { $0.name == entry.name }) {
          throw ParameterError("\(entry.name) is set twice")
        }
        entries.append(entry)
      } catch {
        throw DocumentError(
          file: file, line: choice.line, path: "\(path).set.\(choice.name)",
          problem: error.description)
      }
    }
    return ResolvedWorkload(type: type, settings: entries, queueArguments: arguments)
  }

  /// An error about these parameters of the workload, at the line that sets the first of them.
  package func error(aboutParameters names: [String], problem: String) -> DocumentError {
    let setting = workload?.settings.first { $0.canonicalName(among: names) != nil }
    return DocumentError(
      file: file, line: setting?.line ?? workload?.line, path: "scenario.workload.set",
      problem: problem)
  }
}
