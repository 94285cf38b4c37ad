import Judging

/// Text as XML and HTML show it: markup escaped, nothing in it that XML 1.0 forbids.
enum MarkupText {
  /// The most scalars of a foreign text that a report shows; the whole text is in results.json.
  static let limit = 2_000

  /// `text` for element content and quoted attributes; control characters become spaces.
  static func escaped(_ text: some StringProtocol) -> String {
    var whole = String(text)
    if whole.withUTF8({ isPlain($0) }) { return whole }
    var escaped = ""
    escaped.reserveCapacity(text.utf8.count)
    for scalar in Readable.printable(whole).unicodeScalars {
      switch scalar {
      case "&": escaped += "&amp;"
      case "<": escaped += "&lt;"
      case ">": escaped += "&gt;"
      case "\"": escaped += "&quot;"
      case "'": escaped += "&#39;"
      case _ where scalar.properties.isNoncharacterCodePoint: escaped += "\u{FFFD}"
      default: escaped.unicodeScalars.append(scalar)
      }
    }
    return escaped
  }

  /// Whether the bytes are printable ASCII without `"`, `&`, `'`, `<` and `>`. Most texts are, and
  /// need no lookup of Unicode properties.
  private static func isPlain(_ bytes: UnsafeBufferPointer<UInt8>) -> Bool {
    var index = 0
    while index < bytes.count {
      let byte = bytes[index]
      if byte < 0x20 || byte > 0x7E { return false }
      if byte == 0x22 || byte == 0x26 || byte == 0x27 || byte == 0x3C || byte == 0x3E {
        return false
      }
      index += 1
    }
    return true
  }

  /// The beginning of a text that is longer than `limit`, and how much is missing.
  static func bounded(_ text: String) -> String {
    let scalars = text.unicodeScalars
    guard
      let end = scalars.index(scalars.startIndex, offsetBy: limit, limitedBy: scalars.endIndex),
      end < scalars.endIndex
    else { return text }
    let missing = scalars.distance(from: end, to: scalars.endIndex)
    return String(scalars[..<end]) + "… (\(Readable.counted(missing, "more character")))"
  }
}
