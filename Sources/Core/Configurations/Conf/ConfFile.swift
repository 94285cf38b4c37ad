import Environment
import Harness
import YAMLDocuments

/// One `key = value` line of rabbitmq.conf, without quotes and comment.
struct ConfLine: Sendable {
  var key: String
  var value: String
  var file: String
  var line: Int

  var setting: ConfSetting { ConfSetting(key, value, origin: SettingOrigin("\(file):\(line)")) }

  func error(_ problem: String) -> DocumentError {
    DocumentError(file: file, line: line, path: key, problem: problem)
  }
}

/// A parsed rabbitmq.conf, in the syntax of RabbitMQ's parser, cuttlefish.
///
/// Syntax errors quote nothing of the line, because a malformed line may be part of a secret.
struct ConfFile: Sendable {
  /// The settings in the order of the file, with duplicates.
  private(set) var lines: [ConfLine] = []
  private(set) var hasIncludes = false

  init(_ file: NamedText) throws(DocumentError) {
    let rows = file.content.textLines
    var index = 0
    while index < rows.count {
      let row = rows[index].trimmingSpace
      index += 1
      let code = Self.withoutComment(row)
      if code.isEmpty { continue }
      let number = file.line(index)
      let quoted = Self.quotedValue(of: row, continuedBy: rows[index...])
      if quoted == nil, TemplateMarker.occurs(in: code) || code.hasBytePrefix("$"),
        let problem = TemplateMarker.problem(in: code)
      {
        throw DocumentError(file: file.name, line: number, problem: problem)
      }
      if code.spaceSeparatedWords.first == "include", !code.contains(byte: "=") {
        hasIncludes = true
        continue
      }
      let parts = code.cut(atFirst: "=")
      let key = parts?.before.trimmingSpace ?? ""
      let value = parts?.after.trimmingSpace ?? ""
      if let problem = Self.problem(of: code, key: key, value: value) {
        throw DocumentError(file: file.name, line: number, problem: problem)
      }
      if quoted == nil, value.hasBytePrefix("'''") {
        throw DocumentError(
          file: file.name, line: number, path: key,
          problem: "missing closing ''' at the end of a line")
      }
      lines.append(ConfLine(key: key, value: quoted?.text ?? value, file: file.name, line: number))
      index += quoted?.extraRows ?? 0
    }
  }

  /// Whether `text` is words of letters, digits, `_`, `-` and `\.`, separated by dots.
  static func isKey(_ text: String) -> Bool {
    text.replacing("\\.", with: "_").fields(separatedBy: ".", omittingEmpty: false).allSatisfy {
      !$0.isEmpty && $0.utf8.allSatisfy { $0.isWordByte || $0 == UInt8(ascii: "-") }
    }
  }

  private static func problem(of code: String, key: String, value: String) -> String? {
    if code.hasBytePrefix("{") {
      return "expected `key = value`, found JSON; pass a definitions file with --definitions"
    }
    if code.hasBytePrefix("```") { return "found a Markdown code fence; remove the lines with ```" }
    if ["%", ";", "//"].contains(where: { code.hasBytePrefix($0) }) {
      return "expected `key = value`; comments in rabbitmq.conf start with #"
    }
    guard code.contains(byte: "=") else { return "expected `key = value`, found no `=`" }
    guard isKey(key) else {
      return "invalid key before `=`; a key consists of letters, digits, `_`, `-` and dots"
    }
    if value.utf8.allSatisfy({ $0 == UInt8(ascii: "=") }) {
      return "missing value after `=`; put a value that starts with # in single quotes"
    }
    if key == key.uppercased(), key != key.lowercased() {
      return "found an environment variable, as in rabbitmq-env.conf; pass rabbitmq.conf instead"
    }
    return nil
  }

  private static func withoutComment(_ row: String) -> String {
    (row.cut(atFirst: "#")?.before ?? row).trimmingSpace
  }

  /// The value of `row` if it is in `'` or `'''`, which may enclose `#` and line ends.
  private static func quotedValue(
    of row: String, continuedBy following: ArraySlice<String>
  ) -> (text: String, extraRows: Int)? {
    guard let parts = row.cut(atFirst: "="), isKey(parts.before.trimmingSpace) else { return nil }
    let quote = parts.after.trimmingSpace.hasBytePrefix("'''") ? "'''" : "'"
    guard var rest = parts.after.trimmingSpace.removingBytePrefix(quote) else { return nil }
    var pieces: [String] = []
    var remaining = following
    while true {
      if let end = rest.firstRange(of: quote) {
        guard withoutComment(String(rest[end.upperBound...])).isEmpty else { return nil }
        var rows = (pieces + [String(rest[..<end.lowerBound])])[...]
        while quote != "'", rows.first == "" { rows.removeFirst() }
        while quote != "'", rows.last == "" { rows.removeLast() }
        return (rows.joined(separator: "\n"), pieces.count)
      }
      guard let next = remaining.popFirst() else { return nil }
      pieces.append(rest)
      rest = next
    }
  }
}
