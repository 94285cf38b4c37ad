/// The keys of a map in EDN, for those who want to know what kind of text they have.
package enum EDNKeys {
  /// How many bytes are looked at.
  private static let lookedAtBytes = 1 << 16

  /// The keys of the map that begins here, as far as it can be read, as they are written.
  package static func ofMap(_ bytes: ArraySlice<UInt8>) -> [String] {
    let content = Array(bytes.prefix(lookedAtBytes))
    let padded = content + Array(repeating: 0, count: EDNCursor.padding)
    return padded.withUnsafeBufferPointer { padded in
      guard let base = padded.baseAddress, content.first == UInt8(ascii: "{") else { return [] }
      var cursor = EDNCursor(base, end: base + content.count, isWhole: true, line: 1)
      cursor.place += 1
      var keys: [String] = []
      while let key = try? cursor.nextKey() { keys.append(key) }
      return keys
    }
  }
}

extension EDNCursor {
  /// The key here, behind whose value the cursor is then; nil at the end of the map.
  fileprivate mutating func nextKey() throws(EDNFault) -> String? {
    try skipSpace()
    if byte == UInt8(ascii: "}") || isAtEnd { return nil }
    let start = place
    try skipForm()
    let key = try text(from: start)
    try skipSpace()
    try skipForm()
    return key
  }
}
