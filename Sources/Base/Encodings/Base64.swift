/// The Base64 encoding of RFC 4648.
package enum Base64 {
  private static let digits = Array(
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/".utf8)

  /// ASCII text that needs no escaping in HTML.
  package static func encode(_ bytes: ArraySlice<UInt8>) -> [UInt8] {
    var text: [UInt8] = []
    text.reserveCapacity((bytes.count + 2) / 3 * 4)
    var word: UInt32 = 0
    var count = 0
    for byte in bytes {
      word = word << 8 | UInt32(byte)
      count += 1
      if count < 3 { continue }
      for shift in [18, 12, 6, 0] as [UInt32] { text.append(Self.digits[Int(word >> shift & 63)]) }
      (word, count) = (0, 0)
    }
    if count > 0 {
      word <<= UInt32(8 * (3 - count))
      for place in 0..<4 {
        let shift = UInt32(18 - 6 * place)
        text.append(place > count ? UInt8(ascii: "=") : Self.digits[Int(word >> shift & 63)])
      }
    }
    return text
  }
  /// Ignores white space and padding; nil if `text` has any other character outside the alphabet.
  package static func decode(_ text: String) -> [UInt8]? {
    var (bytes, word, bits) = ([UInt8](), 0, 0)
    for digit in text.utf8 where !" \t\r\n=".utf8.contains(digit) {
      guard let value = digits.firstIndex(of: digit) else { return nil }
      (word, bits) = ((word << 6 | value) & 0xFFFF, bits + 6)
      guard bits >= 8 else { continue }
      bits -= 8
      bytes.append(UInt8(truncatingIfNeeded: word >> bits))
    }
    return bytes
  }
}
