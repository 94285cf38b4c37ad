import Environment
import Planning
package import Scenarios

/// Reads the values of options, from a command line or a nightly file.
package enum OptionText {
  /// A value that an option does not take.
  package struct Mismatch: Error {
    /// The forms that it takes.
    package let expected: String
  }

  /// `250ms`, `1.5s`, `1m30s`.
  package static func duration(_ text: String) throws(Mismatch) -> Duration {
    if let duration = Duration(written: text) { return duration }
    let withUnit = UInt(text).map { "a duration with a unit, such as \($0)m, \($0)s or \($0)ms" }
    throw Mismatch(expected: withUnit ?? Duration.expectedForm(insteadOf: text))
  }

  package static func integer(_ text: String) throws(Mismatch) -> Int {
    guard let number = Int(text) else { throw Mismatch(expected: "an integer") }
    return number
  }

  /// Decimal, or hexadecimal after `0x`.
  package static func seed(_ text: String) throws(Mismatch) -> UInt64 {
    if let number = SeedList.number(text) { return number }
    throw Mismatch(expected: "an integer from 0 to \(UInt64.max), or hexadecimal with 0x")
  }

  /// `all` is 0, which means every node.
  package static func replicas(_ text: String) throws(Mismatch) -> Int {
    if let number = WrittenName.matches(text, "all") ? 0 : Int(text.trimmingSpace) { return number }
    throw Mismatch(expected: "a number of nodes, or all")
  }

  /// Parameters of a workload: `name=value`, or several with commas between them.
  package static func parameters(_ text: String) throws(Mismatch) -> [ParameterChoice] {
    let items = text.fields(separatedBy: ",")
    // A comma may also be part of a value, as in `1,024 bytes`.
    let isList = items.count > 1 && items.allSatisfy { $0.contains(byte: "=") }
    var found: [ParameterChoice] = []
    for item in isList ? items : [text] {
      guard let parts = item.cut(atFirst: "=") else {
        throw Mismatch(expected: "name=value, such as prefetch=10 or hold=80ms")
      }
      found.append(ParameterChoice(parts.before.trimmingSpace, parts.after.trimmingSpace))
    }
    return found
  }
}
