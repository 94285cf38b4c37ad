/// The syntaxes in which Jepsen histories are written.
package enum JepsenSyntax: String, Hashable, Sendable, CaseIterable {
  /// EDN maps, in sequence or in one vector or list.
  case edn
  /// JSON objects, in sequence or in one array.
  case json
  /// Jepsen's history.txt: process, type, function, value and error on each line.
  case text
  /// A log without dates: `INFO jepsen.util - 0 :invoke :read nil`.
  case oldLog
  /// A jepsen.log or console log with dates and thread names.
  case log

  /// How many bytes detection looks at.
  static let detectionBytes = 1 << 16
  static let byteOrderMark: [UInt8] = [0xEF, 0xBB, 0xBF]
  private static let levels = ["TRACE", "DEBUG", "INFO", "WARN", "ERROR", "FATAL"]

  /// The syntax of a file that begins with these bytes; nil if it is not a Jepsen history.
  ///
  /// Stoat's own JSONL histories are not Jepsen histories.
  package static func detect(_ bytes: [UInt8]) -> JepsenSyntax? {
    let start = bytes.prefix(detectionBytes)
    let syntax = resembled(by: start)
    guard syntax == .json else { return syntax }
    let text = Array(start)
    if isOwnHeader(start) { return nil }
    let firstObject = text.prefix { $0 != UInt8(ascii: "}") }
    let isJepsen = contains(key: "process", in: text[...]) || contains(key: "f", in: firstObject)
    return isJepsen ? JepsenSyntax.json : nil
  }

  /// The syntax that the bytes look like, whether or not they hold operations.
  static func resembled(by bytes: ArraySlice<UInt8>) -> JepsenSyntax? {
    let content = bytes.dropFirst(bytes.starts(with: byteOrderMark) ? byteOrderMark.count : 0)
    let rest = content.drop { isSpace($0) || $0 == UInt8(ascii: ",") }
    guard let first = rest.first else { return nil }
    if "{[(#;".utf8.contains(first) { return isJSON(rest) ? JepsenSyntax.json : JepsenSyntax.edn }
    if rest.prefix(32).contains(0) { return nil }
    for (number, line) in rest.split(separator: 0x0A).enumerated() {
      let words = line.prefix(256).split { isSpace($0) }.map { String(decoding: $0, as: UTF8.self) }
      guard words.count >= 2 else { continue }
      let isProcess = Int64(words[0]) != nil || words[0] == ":nemesis"
      if number == 0, isProcess, words[1].hasPrefix(":") { return .text }
      if levels.contains(words[0]) {
        return words[1].first?.isLetter == true ? JepsenSyntax.oldLog : JepsenSyntax.log
      }
      let isDated = words[0].first?.isNumber == true
      if isDated, words.prefix(4).contains(where: { levels.contains($0) }) { return .log }
    }
    return nil
  }

  /// Why a file cannot be read, if it begins with the signature of a binary format.
  static func binaryProblem(_ bytes: ArraySlice<UInt8>) -> String? {
    if bytes.starts(with: [0xFF, 0xFE]) || bytes.starts(with: [0xFE, 0xFF]) {
      return "the file is UTF-16; convert it to UTF-8"
    }
    if bytes.starts(with: [0x1F, 0x8B]) || bytes.starts(with: [0x50, 0x4B, 0x03, 0x04]) {
      return "the file is compressed; unpack it first"
    }
    guard bytes.starts(with: "JEPSEN\0".utf8) else { return nil }
    return "this is Jepsen's binary test.jepsen; use the history.edn in the same directory"
  }

  static func isSpace(_ byte: UInt8) -> Bool { byte == 0x20 || (0x09...0x0D).contains(byte) }

  /// Whether the first key is a string followed by a colon that does not begin a keyword.
  private static func isJSON(_ bytes: ArraySlice<UInt8>) -> Bool {
    let quote = UInt8(ascii: "\"")
    let object = bytes.drop { isSpace($0) || $0 == UInt8(ascii: "[") }
    let key = object.dropFirst().drop { isSpace($0) }
    guard object.first == UInt8(ascii: "{"), key.first == quote else { return false }
    let afterKey = key.dropFirst().drop { $0 != quote }.dropFirst()
    let colon = afterKey.drop { isSpace($0) }
    guard let separator = colon.first else { return true }
    guard separator == UInt8(ascii: ":") else { return false }
    guard colon.startIndex > afterKey.startIndex, let next = colon.dropFirst().first else {
      return true
    }
    return isSpace(next) || "\"[{0123456789".utf8.contains(next)
  }

  /// Whether the first object is the header of a Stoat history, whatever the order of its keys. A
  /// header can be longer than `bytes`, and is then recognised by the members that make it long.
  private static func isOwnHeader(_ bytes: ArraySlice<UInt8>) -> Bool {
    var keys: [String] = []
    var depth = 0
    var isEscaped = false
    var openQuote: Int?
    var lastString: ArraySlice<UInt8> = []
    for (index, byte) in zip(bytes.indices, bytes).drop(while: { $1 != UInt8(ascii: "{") }) {
      if let quote = openQuote {
        if byte == UInt8(ascii: "\""), !isEscaped {
          lastString = bytes[(quote + 1)..<index]
          openQuote = nil
        }
        isEscaped = byte == UInt8(ascii: "\\") && !isEscaped
        continue
      }
      switch byte {
      case UInt8(ascii: "\""): openQuote = index
      case UInt8(ascii: "{"): depth += 1
      case UInt8(ascii: "}"): depth -= 1
      case UInt8(ascii: ":") where depth == 1:
        keys.append(String(decoding: lastString, as: UTF8.self))
      default: break
      }
      if depth == 0 { return keys.contains("stoat") }
    }
    return keys.contains { ["stoat", "clients", "queues", "plan"].contains($0) }
  }

  private static func contains(key: String, in bytes: ArraySlice<UInt8>) -> Bool {
    let quoted = Array("\"\(key)\"".utf8)
    return bytes.indices.contains { index in
      guard bytes[index] == quoted[0], bytes[index...].starts(with: quoted) else { return false }
      let next = bytes[(index + quoted.count)...].first { !isSpace($0) }
      return next == UInt8(ascii: ":")
    }
  }
}
