import Environment

/// A record or the head of a batch as it lies in a file, in little endian:
///
///     checksum of the rest (4) | length of the payload (4) | code (1) and zeros (3)
///     | group (4) | index (8) | tag (8) | payload
struct JournalFrame {
  /// What says what the payload is.
  struct Head: Hashable {
    var code: UInt8
    var group: UInt32 = 0
    var index: UInt64 = 0
    var tag: UInt64 = 0
  }

  static let headSize = 32

  let head: Head
  /// Where the payload lies among the bytes.
  let payload: Range<Int>

  /// The frame at `offset`; nil if there is none that is whole.
  init?(in bytes: UnsafeRawBufferPointer, at offset: Int) {
    guard bytes.count - offset >= Self.headSize else { return nil }
    func load<Word: FixedWidthInteger>(_ place: Int, as type: Word.Type) -> Word {
      Word(littleEndian: bytes.loadUnaligned(fromByteOffset: offset + place, as: type))
    }
    let length = Int(load(4, as: UInt32.self))
    let start = offset + Self.headSize
    guard length <= bytes.count - start else { return nil }
    payload = start..<start + length
    head = Head(
      code: load(8, as: UInt8.self), group: load(12, as: UInt32.self),
      index: load(16, as: UInt64.self), tag: load(24, as: UInt64.self))
    let checked = UnsafeRawBufferPointer(rebasing: bytes[offset + 4..<payload.upperBound])
    guard Checksum.of(checked) == load(0, as: UInt32.self) else { return nil }
  }

  /// Writes a frame behind what is in `buffer`, and says how long it is.
  @discardableResult
  static func append(
    _ head: Head, payload: UnsafeRawBufferPointer, to buffer: inout [UInt8]
  ) -> Int {
    precondition(payload.count <= UInt32.max, "a record has less than 4 GiB")
    let start = buffer.count
    withUnsafeBytes(of: (0, 0, 0, 0) as (UInt64, UInt64, UInt64, UInt64)) {
      buffer.append(contentsOf: $0)
    }
    buffer.append(contentsOf: payload)
    buffer.withUnsafeMutableBytes { bytes in
      let frame = UnsafeMutableRawBufferPointer(rebasing: bytes[start...])
      let length = UInt32(truncatingIfNeeded: payload.count)
      frame.storeBytes(of: length.littleEndian, toByteOffset: 4, as: UInt32.self)
      frame.storeBytes(of: head.code, toByteOffset: 8, as: UInt8.self)
      frame.storeBytes(of: head.group.littleEndian, toByteOffset: 12, as: UInt32.self)
      frame.storeBytes(of: head.index.littleEndian, toByteOffset: 16, as: UInt64.self)
      frame.storeBytes(of: head.tag.littleEndian, toByteOffset: 24, as: UInt64.self)
      let crc = Checksum.of(UnsafeRawBufferPointer(rebasing: frame[4...]))
      frame.storeBytes(of: crc.littleEndian, toByteOffset: 0, as: UInt32.self)
    }
    return headSize + payload.count
  }
}
