import Environment

/// The settings of several rabbitmq.conf files. The last value of a key wins.
struct ConfLines: Sendable {
  private var byKey: [String: ConfLine] = [:]

  /// Ends circular references, and references that multiply.
  private static let substitutionLimit = 16
  private static let longestValue = 4_096

  mutating func add(_ lines: [ConfLine]) {
    for line in lines { byKey[line.key] = line }
  }

  var sorted: [ConfLine] { byKey.keys.sorted().compactMap { byKey[$0] } }

  /// `line` with each `$(key)` replaced by the value of that setting.
  ///
  /// Returns nil if it refers to anything else, which RabbitMQ takes from the environment or from a
  /// file, or to a setting whose value must not be copied or is too long.
  func substituting(in line: ConfLine, mayCopy: (String) -> Bool) -> ConfLine? {
    var result = line
    for _ in 0..<Self.substitutionLimit {
      let value = result.value
      guard let start = value.firstRange(of: "$("),
        let parts = value[start.upperBound...].cut(atFirst: ")")
      else { return result }
      let name = parts.before.trimmingSpace
      guard let source = byKey[name], mayCopy(name),
        value.utf8.count + source.value.utf8.count <= Self.longestValue
      else { return nil }
      result.value = String(value[..<start.lowerBound]) + source.value + parts.after
    }
    return nil
  }
}
