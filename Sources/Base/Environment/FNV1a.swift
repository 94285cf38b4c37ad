/// The hash of Fowler, Noll and Vo, variant 1a: to see whether two things differ, no more; nothing
/// about it is secret or safe against somebody who wants two things to look alike.
///
/// Constants: https://datatracker.ietf.org/doc/html/draft-eastlake-fnv
package enum FNV1a {
  /// The hash with 64 bits of no bytes.
  package static let start64: UInt64 = 0xCBF2_9CE4_8422_2325
  /// The hash with 32 bits of no bytes.
  package static let start32: UInt32 = 0x811C_9DC5

  /// The hash with 64 bits of some bytes; `start` is the hash of what came before them.
  package static func hash64(
    _ bytes: some Sequence<UInt8>, after start: UInt64 = FNV1a.start64
  ) -> UInt64 {
    func step(_ hash: UInt64, _ byte: UInt8) -> UInt64 {
      (hash ^ UInt64(byte)) &* 0x0000_0100_0000_01B3
    }
    // Other modules call this unspecialised, where a generic loop costs several calls per byte.
    return bytes.withContiguousStorageIfAvailable { $0.reduce(start, step) }
      ?? bytes.reduce(start, step)
  }

  /// The hash with 32 bits of some bytes.
  package static func hash32(_ bytes: ArraySlice<UInt8>) -> UInt32 {
    bytes.reduce(start32) { ($0 ^ UInt32($1)) &* 0x0100_0193 }
  }
}
