import AMQP
import CanonicalJSON
import Environment
import Operations

/// What the control of a reproduction leaves out.
enum Ingredient: Hashable, Sendable {
  case fault(FaultID)
  /// The user's own arguments of the queues.
  case queueArguments
  /// Consumers that cancel and consume again, or have priorities, and clients that delete queues.
  case clientBehaviour
}

/// Lines of Python at the top level of a script.
struct Statement: Sendable {
  var lines: [String]
  /// The control skips it if it leaves out this ingredient.
  var ingredient: Ingredient?
  /// What the control then does instead.
  var alternative: [String] = []

  init(_ lines: String..., of ingredient: Ingredient? = nil) {
    (self.lines, self.ingredient) = (lines, ingredient)
  }
}

extension [Statement] {
  func lines(controlling omitted: Ingredient?) -> [String] {
    var lines: [String] = []
    var rest = self[...]
    while let first = rest.first {
      let isOmitted = omitted != nil && first.ingredient == omitted
      let group = rest.prefix { (omitted != nil && $0.ingredient == omitted) == isOmitted }
      rest = rest.dropFirst(group.count)
      guard isOmitted else {
        lines += Self.joiningLoops(group.flatMap(\.lines))
        continue
      }
      let alternative = group.flatMap(\.alternative).map { "    " + $0 }
      lines += ["if not CONTROL:"] + group.flatMap(\.lines).map { "    " + $0 }
      if !alternative.isEmpty { lines += ["else:"] + alternative }
    }
    return lines
  }

  /// Consecutive loops over the same values become one.
  private static func joiningLoops(_ lines: [String]) -> [String] {
    var open: String?
    return lines.filter { line in
      if line.hasBytePrefix(" ") { return true }
      defer { open = line }
      return line != open || !line.hasBytePrefix("for ")
    }
  }
}

/// Values as Python writes them.
enum Python {
  /// A JSON string is also a Python string.
  static func text(_ text: String) -> String { JSONValue.string(text).text() }

  static func list(_ items: [some CustomStringConvertible]) -> String {
    "[" + items.map { text($0.description) }.joined(separator: ", ") + "]"
  }

  static func seconds(_ duration: Duration) -> String {
    let milliseconds = duration.nanoseconds / 1_000_000
    return milliseconds % 1_000 == 0 ? "\(milliseconds / 1_000)" : "\(Double(milliseconds) / 1_000)"
  }

  static func dictionary(_ table: FieldTable) -> String {
    "{" + table.entries.map { "\(text($0.name)): \(value($0.value))" }.joined(separator: ", ") + "}"
  }

  private static func value(_ value: FieldValue) -> String {
    if case .boolean(let flag) = value { return flag ? "True" : "False" }
    if case .array(let values) = value {
      return "[" + values.map(Self.value).joined(separator: ", ") + "]"
    }
    return value.integer.map(String.init) ?? value.text.map(text) ?? "None"
  }
}
