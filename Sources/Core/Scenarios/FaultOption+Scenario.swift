import CanonicalJSON
import Environment
import Harness

/// How the options of faults are written in scenarios.
extension FaultOption {
  /// The option's entry in the schema of a step.
  var schema: JSONValue {
    let names = JSONValue.array(choices.map { .string($0) })
    switch defaultValue {
    case .duration: return ScenarioSchema.reference("time", summary)
    case .choice: return ["description": .string(summary), "enum": names]
    case .choices:
      return [
        "description": .string(summary), "type": "array", "minItems": 1, "items": ["enum": names],
      ]
    }
  }

  /// Reads the value that a step gives the option.
  func read(_ reader: JSONReader) throws(JSONError) -> FaultOptionValue {
    switch defaultValue {
    case .duration:
      let duration = try reader.time()
      guard range.contains(duration) else {
        let least = range.lowerBound == .zero ? "at most" : "\(range.lowerBound.written) to"
        throw reader.mismatch(expected: "\(least) \(range.upperBound.written)")
      }
      return .duration(duration)
    case .choice: return .choice(try choice(reader))
    case .choices:
      let names = try reader.array().map(choice)
      guard !names.isEmpty else {
        throw reader.mismatch(expected: "at least one of \(choices.alternatives)")
      }
      return .choices(names)
    }
  }

  private func choice(_ reader: JSONReader) throws(JSONError) -> String {
    let text = try reader.string()
    guard let name = choices.first(where: { WrittenName.matches(text, $0) }) else {
      throw reader.mismatch(
        expected: choices.alternatives + NearestName.suggestion(for: text, among: choices))
    }
    return name
  }
}
