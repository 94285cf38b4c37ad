import Environment

/// What a file holds, in short: to see that a copy is whole.
package struct FileSum: Hashable, Sendable {
  /// How many bytes.
  package var size: Int
  /// Their hash, as `FNV1a.hash64` makes it.
  package var checksum: UInt64
  /// The file's permissions.
  package var mode: UInt32

  /// What a file holds.
  package init(size: Int, checksum: UInt64, mode: UInt32) {
    self.size = size
    self.checksum = checksum
    self.mode = mode
  }

  /// That of a file with these bytes.
  package init(_ bytes: [UInt8], mode: UInt32) {
    self.init(size: bytes.count, checksum: FNV1a.hash64(bytes), mode: mode)
  }
}
