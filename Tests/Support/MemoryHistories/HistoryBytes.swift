package import HistoryFormats

/// The bytes of a history in memory.
package struct HistoryBytes: HistorySource {
  private let bytes: [UInt8]

  /// A source of `bytes`.
  package init(_ bytes: [UInt8]) {
    self.bytes = bytes
  }

  /// Reads up to `count` bytes from `offset`.
  package mutating func read(
    at offset: Int, count: Int, into buffer: inout [UInt8]
  ) throws(HistoryError) {
    buffer.removeAll(keepingCapacity: true)
    buffer.append(contentsOf: bytes.dropFirst(offset).prefix(count))
  }
}
