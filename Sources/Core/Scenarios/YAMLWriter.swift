import CanonicalJSON

/// Writes JSON values as YAML that `YAMLDocument` reads back unchanged.
enum YAMLWriter {
  private static let width = 100
  /// Plain scalars that some YAML version does not read as text.
  private static let keywords = ["true", "false", "null", "yes", "no", "on", "off", "y", "n"]

  /// A document with these keys. A value is written on one line if that is short enough.
  static func document(_ members: [JSONMember]) -> String {
    members.flatMap { lines(of: $0, indent: "") }.joined(separator: "\n") + "\n"
  }

  private static func lines(of member: JSONMember, indent: String) -> [String] {
    let key = "\(indent)\(scalar(member.name)):"
    let inner = indent + "  "
    let line = "\(key) \(flow(member.value))"
    switch member.value {
    case .array(let items) where items.contains(where: isMap):
      return [key] + items.flatMap { lines(ofItem: $0, indent: inner) }
    case .array(let items) where line.utf8.count > width && !items.isEmpty:
      return [key] + items.flatMap { lines(ofItem: $0, indent: inner) }
    case .object(let members) where line.utf8.count > width && !members.isEmpty:
      return [key] + members.flatMap { lines(of: $0, indent: inner) }
    case .string(let text) where isBlock(text):
      return ["\(key) |"] + text.split(separator: "\n").map { inner + $0 }
    default: return [line]
    }
  }

  private static func lines(ofItem item: JSONValue, indent: String) -> [String] {
    let line = "\(indent)- \(flow(item))"
    guard line.utf8.count > width, case .object(let members) = item else { return [line] }
    var block = members.flatMap { lines(of: $0, indent: indent + "  ") }
    guard let first = block.first else { return [line] }
    block[0] = "\(indent)- \(first.dropFirst(indent.count + 2))"
    return block
  }

  private static func isMap(_ value: JSONValue) -> Bool {
    if case .object = value { true } else { false }
  }

  /// The value on one line.
  static func flow(_ value: JSONValue) -> String {
    switch value {
    case .string(let text): return scalar(text)
    case .array(let items): return "[\(items.map(flow).joined(separator: ", "))]"
    case .object(let members):
      let pairs = members.map { "\(scalar($0.name)): \(flow($0.value))" }
      return "{\(pairs.joined(separator: ", "))}"
    case .null, .bool, .integer: return value.text()
    }
  }

  /// Whether `text` is whole lines of printable ASCII, none of them empty or indented.
  private static func isBlock(_ text: String) -> Bool {
    let newline = UInt8(ascii: "\n")
    guard text.utf8.last == newline else { return false }
    let lines = text.utf8.dropLast().split(separator: newline, omittingEmptySubsequences: false)
    return lines.allSatisfy { line in
      !line.isEmpty && line.first != UInt8(ascii: " ")
        && line.allSatisfy { (0x20...0x7E).contains($0) && !isCounted($0) }
    }
  }

  /// `YAMLDocument` limits how often these occur, because they can begin an alias or a complex key.
  private static func isCounted(_ byte: UInt8) -> Bool {
    byte == UInt8(ascii: "*") || byte == UInt8(ascii: "?")
  }

  private static func scalar(_ text: String) -> String {
    if isPlain(text) { return text }
    var quoted = "\""
    for scalar in text.unicodeScalars {
      if scalar == "\"" || scalar == "\\" {
        quoted += "\\\(scalar)"
      } else if needsEscape(scalar) {
        let digits = String(scalar.value, radix: 16, uppercase: true)
        let (prefix, length) = scalar.value > 0xFFFF ? ("\\U", 8) : ("\\u", 4)
        quoted += prefix + String(repeating: "0", count: length - digits.count) + digits
      } else {
        quoted.unicodeScalars.append(scalar)
      }
    }
    return quoted + "\""
  }

  private static func needsEscape(_ scalar: Unicode.Scalar) -> Bool {
    if scalar.isASCII {
      return scalar.value < 0x20 || scalar.value == 0x7F || isCounted(UInt8(scalar.value))
    }
    switch scalar.properties.generalCategory {
    case .control, .format, .lineSeparator, .paragraphSeparator, .spaceSeparator, .unassigned:
      return true
    default: return false
    }
  }

  private static func isPlain(_ text: String) -> Bool {
    let bytes = text.utf8
    guard let first = bytes.first, isLetter(first) || isDigit(first),
      bytes.last != UInt8(ascii: " "),
      bytes.allSatisfy({ isLetter($0) || isDigit($0) || " ._-/%".utf8.contains($0) })
    else { return false }
    return isDigit(first) ? Double(text) == nil : !keywords.contains(text.lowercased())
  }

  private static func isLetter(_ byte: UInt8) -> Bool { (0x61...0x7A).contains(byte | 0x20) }
  private static func isDigit(_ byte: UInt8) -> Bool { (0x30...0x39).contains(byte) }
}
