import CanonicalJSON
import Judging

/// Prints the results of `stoat ctl` in rabbitmqctl's formats.
struct CtlOutput {
  /// The values of `--formatter`.
  enum Format: String, CaseIterable {
    case table
    case json
  }

  let format: Format
  let isQuiet: Bool
  let hasHeaders: Bool

  /// Prints what the command is about to do.
  func banner(_ text: String) {
    if !isQuiet, format == .table { Terminal.say(Readable.printable(text)) }
  }

  /// Prints rows with tabs between the cells, or as a JSON array of objects.
  func table(columns: [String], rows: [[JSONValue]]) {
    if format == .json {
      let objects = rows.map { JSONValue.object(zip(columns, $0).map(JSONMember.init)) }
      return Terminal.say(JSONValue.array(objects).text())
    }
    if hasHeaders, !rows.isEmpty { Terminal.say(columns.joined(separator: "\t")) }
    for row in rows { Terminal.say(row.map { Self.cell($0) }.joined(separator: "\t")) }
  }

  private static func cell(_ value: JSONValue) -> String {
    switch value {
    case .null: return ""
    case .string(let text): return Readable.printable(text)
    case .array(let elements): return "[" + elements.map { cell($0) }.joined(separator: ", ") + "]"
    case .bool, .integer, .object: return value.text()
    }
  }
}
