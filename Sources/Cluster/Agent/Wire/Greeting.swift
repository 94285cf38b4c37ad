/// What an agent says first, and then its client: who it is. A login shell may have printed
/// something before it.
package struct Greeting: Hashable, Sendable {
  /// The version of everything that is said after the greeting.
  package static let ownProtocol: UInt8 = 1
  /// What no banner has in it.
  private static let magic = Array("\0stoat-node agent\0".utf8)

  /// The version of the protocol.
  package var protocolVersion = Greeting.ownProtocol
  /// The version of the program; only its first 255 bytes are said.
  package var program: String

  /// The greeting in bytes.
  package var bytes: [UInt8] {
    let version = program.utf8.prefix(255)
    return Self.magic + [protocolVersion, UInt8(version.count)] + version
  }

  /// Looks for a greeting in what has come so far; nil if it is not there, or not whole.
  static func find(in bytes: [UInt8]) -> (greeting: Greeting, end: Int)? {
    guard let end = bytes.firstRange(of: magic)?.upperBound else { return nil }
    guard bytes.count >= end + 2, bytes.count >= end + 2 + Int(bytes[end + 1]) else { return nil }
    let version = bytes[(end + 2)..<(end + 2 + Int(bytes[end + 1]))]
    let program = String(decoding: version, as: UTF8.self)
    return (Greeting(protocolVersion: bytes[end], program: program), version.endIndex)
  }
}
