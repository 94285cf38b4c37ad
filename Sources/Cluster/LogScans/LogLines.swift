/// Splits a piece of a log into lines.
package enum LogLines {
  /// Passes on each complete line that is not empty, and returns the number of bytes consumed.
  /// With `isFull`, a piece without any line break counts as one line.
  package static func split(_ bytes: [UInt8], isFull: Bool, onLine: (String) -> Void) -> Int {
    let end = bytes.lastIndex(of: 0x0A).map { $0 + 1 } ?? (isFull ? bytes.count : 0)
    for line in bytes[..<end].split(separator: 0x0A) {
      onLine(String(decoding: line, as: UTF8.self))
    }
    return end
  }
}
