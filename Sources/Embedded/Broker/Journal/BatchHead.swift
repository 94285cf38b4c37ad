/// A place in one of the journal's files; file 0 stands for none.
package struct FilePlace: Hashable, Comparable, Sendable {
  /// The file's number.
  package var file: UInt32
  /// Bytes from its beginning.
  package var offset: Int

  /// The place `offset` in `file`; without both, the place before anything was written.
  package init(file: UInt32 = 0, offset: Int = 0) {
    self.file = file
    self.offset = offset
  }

  /// In the order in which the journal is written.
  package static func < (lhs: FilePlace, rhs: FilePlace) -> Bool {
    (lhs.file, lhs.offset) < (rhs.file, rhs.offset)
  }
}

/// The head of a batch. A batch is written when all before it has been synced, so its place says up
/// to where the journal was durable then: a bad record before it is damage, not a torn end.
struct BatchHead: Hashable, Sendable {
  /// The journal's own number.
  var identity: UInt64
  /// Where the head lies, so that a copy of it in some payload is not taken for it.
  var place: FilePlace
  /// In the first batch of a file, the end of the file before.
  var previous: FilePlace
  /// Files from this one on are needed once the batch is durable.
  var oldestFile: UInt32

  private static let code: UInt8 = 0
  private static let payloadSize = 32
  /// How long a head is.
  static let size = JournalFrame.headSize + payloadSize
}

extension BatchHead {
  /// The head in `frame`; nil if it is something else, or belongs to another place than `place`.
  init?(_ frame: JournalFrame, in bytes: UnsafeRawBufferPointer, at place: FilePlace) {
    guard frame.head.code == Self.code, frame.payload.count == Self.payloadSize,
      frame.head.group == place.file, frame.head.index == UInt64(place.offset)
    else { return nil }
    func word(_ index: Int) -> UInt64 {
      let offset = frame.payload.lowerBound + index * 8
      return UInt64(littleEndian: bytes.loadUnaligned(fromByteOffset: offset, as: UInt64.self))
    }
    identity = frame.head.tag
    self.place = place
    previous = FilePlace(
      file: UInt32(truncatingIfNeeded: word(0)), offset: Int(truncatingIfNeeded: word(1)))
    oldestFile = UInt32(truncatingIfNeeded: word(2))
  }

  /// The head as it lies in the file.
  var bytes: [UInt8] {
    let words = (
      UInt64(previous.file).littleEndian, UInt64(previous.offset).littleEndian,
      UInt64(oldestFile).littleEndian, UInt64(0)
    )
    var bytes: [UInt8] = []
    bytes.reserveCapacity(Self.size)
    let head = JournalFrame.Head(
      code: Self.code, group: place.file, index: UInt64(place.offset), tag: identity)
    withUnsafeBytes(of: words) { _ = JournalFrame.append(head, payload: $0, to: &bytes) }
    return bytes
  }

  /// Whether a batch begins somewhere after `start`, which proves that `start` was durable.
  static func isAny(
    after start: FilePlace, in bytes: UnsafeRawBufferPointer, of identity: UInt64?
  ) -> Bool {
    var offset = start.offset + 1
    while offset + size <= bytes.count {
      // A look at the length spares the checksum nearly everywhere.
      if bytes.loadUnaligned(fromByteOffset: offset + 4, as: UInt32.self).littleEndian
        == UInt32(payloadSize),
        let frame = JournalFrame(in: bytes, at: offset),
        let head = BatchHead(frame, in: bytes, at: FilePlace(file: start.file, offset: offset)),
        head.identity == identity ?? head.identity
      {
        return true
      }
      offset += 1
    }
    return false
  }
}
