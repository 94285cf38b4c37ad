// Paths and protocols are made of bytes, while String compares grapheme clusters: "\r\n" is one
// Character, and so is "/" followed by a combining mark. These operations work on UTF-8 bytes.
// Separators are ASCII, so a cut never falls inside a scalar.
extension StringProtocol {
  /// The parts between the occurrences of the ASCII `separator`, as `split` returns them.
  @specialized(where Self == String)
  package func fields(
    separatedBy separator: Unicode.Scalar, maxSplits: Int = .max, omittingEmpty: Bool = true
  ) -> [String] {
    utf8.split(
      separator: UInt8(ascii: separator), maxSplits: maxSplits,
      omittingEmptySubsequences: omittingEmpty
    ).map { String(decoding: $0, as: UTF8.self) }
  }

  /// The lines without their LF or CRLF. A final line end starts no further line.
  package var textLines: [String] {
    var lines = Array(utf8).split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
    if lines.last?.isEmpty == true { lines.removeLast() }
    return lines.map {
      String(decoding: $0.dropLast($0.last == UInt8(ascii: "\r") ? 1 : 0), as: UTF8.self)
    }
  }

  /// The text before and after the first ASCII `separator`; nil if there is none.
  @specialized(where Self == String)
  package func cut(atFirst separator: Unicode.Scalar) -> (before: String, after: String)? {
    utf8.firstIndex(of: UInt8(ascii: separator)).map(cut(around:))
  }

  /// The text before and after the last ASCII `separator`; nil if there is none.
  package func cut(atLast separator: Unicode.Scalar) -> (before: String, after: String)? {
    let text = String(self)
    return text.utf8.lastIndex(of: UInt8(ascii: separator)).map(text.cut(around:))
  }

  /// Whether the ASCII character `byte` occurs, whatever follows it.
  @specialized(where Self == String)
  package func contains(byte: Unicode.Scalar) -> Bool { utf8.contains(UInt8(ascii: byte)) }

  /// Whether these bytes occur in a row. This is much faster than searching for characters.
  package func contains(bytes text: String) -> Bool {
    let bytes = Array(String(self).utf8)
    let wanted = Array(text.utf8)
    guard let first = wanted.first else { return true }
    return bytes.indices.contains { bytes[$0] == first && bytes[$0...].starts(with: wanted) }
  }

  /// Whether all bytes are ASCII, and none is a control character.
  package var isPrintableASCII: Bool { String(self).utf8.allSatisfy { (0x20..<0x7F).contains($0) } }

  /// Whether the bytes begin with those of `prefix`.
  package func hasBytePrefix(_ prefix: some StringProtocol) -> Bool {
    utf8.starts(with: prefix.utf8)
  }

  /// The text after the bytes of `prefix`; nil if it does not begin with them.
  package func removingBytePrefix(_ prefix: some StringProtocol) -> String? {
    guard hasBytePrefix(prefix) else { return nil }
    return String(decoding: utf8.dropFirst(prefix.utf8.count), as: UTF8.self)
  }

  /// The last component of a path, without trailing slashes; the text itself if it has none.
  package var lastPathName: String { fields(separatedBy: "/").last ?? String(self) }

  private func cut(around index: Index) -> (before: String, after: String) {
    (
      String(decoding: utf8[..<index], as: UTF8.self),
      String(decoding: utf8[index...].dropFirst(), as: UTF8.self)
    )
  }
}
