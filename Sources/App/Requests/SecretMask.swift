/// Hides the passwords and Erlang cookies that Stoat generates for its clusters. A broker may log
/// them, for example in a crash report.
///
/// They are recognised by their form: `s` and 32 hexadecimal digits, in upper case for a cookie.
/// That also works where the node's configuration is not at hand. The length does not change.
package enum SecretMask {
  private static let digits = 32
  /// The bytes that are needed on each side of a piece of a file to mask it like the whole file.
  package static let margin = digits + 1

  package static func apply(to bytes: inout [UInt8]) {
    var start = 0
    while start + digits < bytes.count {
      if bytes[start] | 0x20 == UInt8(ascii: "s"), isSecret(at: start, in: bytes) {
        for index in start...(start + digits) { bytes[index] = UInt8(ascii: "*") }
      }
      start += 1
    }
  }

  private static func isSecret(at start: Int, in bytes: [UInt8]) -> Bool {
    let first = bytes[start] == UInt8(ascii: "s") ? UInt8(ascii: "a") : UInt8(ascii: "A")
    func isDigit(_ byte: UInt8) -> Bool { byte &- UInt8(ascii: "0") < 10 || byte &- first < 6 }
    let end = start + 1 + digits
    guard bytes[(start + 1)..<end].allSatisfy(isDigit) else { return false }
    // A longer number, such as a digest, is not a secret.
    return end == bytes.count || !isDigit(bytes[end])
  }
}
