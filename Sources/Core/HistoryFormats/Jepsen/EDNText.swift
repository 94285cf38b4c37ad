/// EDN of single values, as text.
enum EDNText {
  /// A string with its quotes.
  static func string(_ text: String) -> String {
    var quoted = "\""
    for scalar in text.unicodeScalars {
      switch scalar {
      case "\"", "\\":
        quoted.unicodeScalars.append("\\")
        quoted.unicodeScalars.append(scalar)
      case "\n": quoted += "\\n"
      case "\t": quoted += "\\t"
      case "\r": quoted += "\\r"
      case "\0": quoted += "\\u0000"
      default: quoted.unicodeScalars.append(scalar)
      }
    }
    return quoted + "\""
  }

  /// A keyword's name without its colon; what a keyword cannot hold becomes `-`.
  static func keywordName(_ name: String) -> String {
    let safe = name.utf8.prefix(EDNCursor.maximumTokenBytes / 2).map { byte in
      EDNCursor.isDelimiter(byte) || byte >= 0x7F ? UInt8(ascii: "-") : byte
    }
    return safe.isEmpty ? "-" : String(decoding: safe, as: UTF8.self)
  }

  /// The elements of a collection, or the keys and values of a map in turn; nil if it is neither.
  static func elements(of text: String) -> [String]? {
    let content = Array(text.utf8)
    guard let first = content.first(where: { $0 != UInt8(ascii: "#") }),
      [UInt8(ascii: "["), UInt8(ascii: "("), UInt8(ascii: "{")].contains(first)
    else { return nil }
    let bytes = content + Array(repeating: 0, count: EDNCursor.padding)
    return bytes.withUnsafeBufferPointer { bytes in
      guard let base = bytes.baseAddress else { return nil }
      var cursor = EDNCursor(base, end: base + content.count, isWhole: true, line: 1)
      cursor.place += content.first == UInt8(ascii: "#") ? 2 : 1
      return try? cursor.forms()
    }
  }

  /// The content of an EDN or JSON string, unescaped; nil if the text is not a string.
  static func content(ofString text: String) -> String? {
    let quote = UInt8(ascii: "\"")
    guard text.utf8.count >= 2, text.utf8.first == quote, text.utf8.last == quote else {
      return nil
    }
    // UTF-16, because `\u` escapes spell surrogate pairs.
    var rest = Array(text.utf16).dropFirst().dropLast()
    var content: [UInt16] = []
    while let unit = rest.popFirst() {
      guard unit == 0x5C, let escaped = rest.popFirst() else {
        content.append(unit)
        continue
      }
      switch UInt8(clamping: escaped) {
      case UInt8(ascii: "n"): content.append(0x0A)
      case UInt8(ascii: "t"): content.append(0x09)
      case UInt8(ascii: "r"): content.append(0x0D)
      case UInt8(ascii: "b"): content.append(0x08)
      case UInt8(ascii: "f"): content.append(0x0C)
      case UInt8(ascii: "u") where rest.count >= 4:
        let code = UInt16(String(decoding: rest.prefix(4), as: UTF16.self), radix: 16)
        content.append(code ?? escaped)
        if code != nil { rest = rest.dropFirst(4) }
      default: content.append(escaped)
      }
    }
    return String(decoding: content, as: UTF16.self)
  }
}

extension EDNCursor {
  /// The texts of all forms up to the end or the bracket that closes what the cursor is in.
  fileprivate mutating func forms() throws(EDNFault) -> [String] {
    var forms: [String] = []
    while true {
      try skipSpace()
      let isClosed = [UInt8(ascii: "]"), UInt8(ascii: ")"), UInt8(ascii: "}")].contains(byte)
      if isClosed || isAtEnd { return forms }
      let start = place
      try skipForm()
      forms.append(try text(from: start))
    }
  }
}
