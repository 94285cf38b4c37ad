/// Decodes text files as editors save them.
package enum UserText {
  /// Decodes UTF-8 or UTF-16, drops a byte order mark, and turns CRLF and CR into LF.
  ///
  /// Other encodings cannot be told apart, so they are refused.
  package static func decode(_ bytes: [UInt8]) throws(UserTextError) -> String {
    let text = try unicode(of: bytes)
    var rest = Array(text.utf8)[...]
    while rest.starts(with: [0xEF, 0xBB, 0xBF]) { rest = rest.dropFirst(3) }
    // The end-of-file mark of DOS.
    if rest.last == 0x1A { rest = rest.dropLast() }
    let (lineFeed, carriageReturn) = (UInt8(ascii: "\n"), UInt8(ascii: "\r"))
    var normalized: [UInt8] = []
    normalized.reserveCapacity(rest.count)
    var isAfterReturn = false
    for byte in rest {
      if byte == 0 { throw .binary }
      if byte != lineFeed || !isAfterReturn {
        normalized.append(byte == carriageReturn ? lineFeed : byte)
      }
      isAfterReturn = byte == carriageReturn
    }
    return String(decoding: normalized, as: UTF8.self)
  }

  private static func unicode(of bytes: [UInt8]) throws(UserTextError) -> String {
    if bytes.starts(with: [0xFF, 0xFE, 0, 0]) || bytes.starts(with: [0, 0, 0xFE, 0xFF]) {
      throw .utf32
    }
    if bytes.starts(with: [0xFF, 0xFE]) { return try utf16(bytes, lowByte: 0) }
    if bytes.starts(with: [0xFE, 0xFF]) { return try utf16(bytes, lowByte: 1) }
    // Without a mark, UTF-16 shows by the zero halves of its first two ASCII characters.
    let zeros = bytes.prefix(4).map { $0 == 0 }
    if zeros == [false, true, false, true] { return try utf16(bytes, lowByte: 0) }
    if zeros == [true, false, true, false] { return try utf16(bytes, lowByte: 1) }
    if let text = String(validating: bytes, as: UTF8.self) { return text }
    if bytes.contains(0) { throw .binary }
    let lines = bytes.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
    let invalid = lines.firstIndex { String(validating: $0, as: UTF8.self) == nil }
    throw .invalidUTF8(line: (invalid ?? 0) + 1)
  }

  private static func utf16(_ bytes: [UInt8], lowByte: Int) throws(UserTextError) -> String {
    guard bytes.count.isMultiple(of: 2) else { throw .invalidUTF16 }
    var units: [UInt16] = []
    for start in stride(from: 0, to: bytes.count, by: 2) {
      let low = UInt16(bytes[start + lowByte])
      let high = UInt16(bytes[start + 1 - lowByte])
      units.append(high << 8 | low)
    }
    guard let text = String(validating: units, as: UTF16.self) else { throw .invalidUTF16 }
    return text
  }
}

/// Why bytes are not text. The description follows the name of the file and a colon.
package enum UserTextError: Error, Hashable, Sendable, CustomStringConvertible {
  case invalidUTF8(line: Int)
  case invalidUTF16
  case utf32
  case binary

  package var description: String {
    switch self {
    case .invalidUTF8(let line): "not UTF-8 text in line \(line); save the file as UTF-8"
    case .invalidUTF16: "truncated or invalid UTF-16 text; save the file as UTF-8"
    case .utf32: "UTF-32 is not supported; save the file as UTF-8"
    case .binary: "not UTF-8 text but binary data (it contains NUL bytes)"
    }
  }
}
