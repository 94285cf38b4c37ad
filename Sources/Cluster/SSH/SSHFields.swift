/// Reads and writes the fields that keys and agent messages consist of (RFC 4251, section 5).
struct SSHFields {
  /// The bytes that have not been read.
  private(set) var rest: ArraySlice<UInt8>

  init(_ bytes: ArraySlice<UInt8>) { rest = bytes }

  /// Reads a uint32; nil if the input is truncated.
  mutating func number() -> Int? {
    take(4)?.reduce(0) { $0 << 8 | Int($1) }
  }

  /// Reads a length-prefixed string; nil if the input is truncated.
  mutating func string() -> [UInt8]? {
    guard let count = number() else { return nil }
    return take(count)
  }

  private mutating func take(_ count: Int) -> [UInt8]? {
    guard rest.count >= count else { return nil }
    defer { rest = rest.dropFirst(count) }
    return Array(rest.prefix(count))
  }

  static func encode(number: Int) -> [UInt8] {
    withUnsafeBytes(of: UInt32(number).bigEndian) { Array($0) }
  }

  static func encode(string: [UInt8]) -> [UInt8] { encode(number: string.count) + string }
}
