/// Takes the messages of another node out of a stream: each is its length (32 bits, little endian)
/// and so many bytes. An empty one says that the node lives.
struct FrameReader {
  /// The longest message, in bytes: more than a node ever says at once.
  static let longest = 1 << 30
  /// So much room is made before the bytes are there.
  private static let mostReserved = 1 << 20

  private var length: UInt32 = 0
  private var lengthBytes = 0
  private var body: [UInt8] = []

  /// The head of a message of `count` bytes.
  static func head(_ count: Int) -> [UInt8] {
    (0..<4).map { UInt8(truncatingIfNeeded: count >> (8 * $0)) }
  }

  /// Takes what has arrived and hands out what is whole; false if this is no such stream.
  mutating func take(
    _ bytes: UnsafeRawBufferPointer, _ deliver: ([UInt8]) -> Void
  ) -> Bool {
    var rest = bytes[...]
    while !rest.isEmpty {
      while lengthBytes < 4, let byte = rest.popFirst() {
        length |= UInt32(byte) << UInt32(8 * lengthBytes)
        lengthBytes += 1
      }
      guard lengthBytes == 4 else { return true }
      guard length <= Self.longest else { return false }
      if body.isEmpty { body.reserveCapacity(min(Int(length), Self.mostReserved)) }
      let part = rest.prefix(Int(length) - body.count)
      body.append(contentsOf: part)
      rest = rest.dropFirst(part.count)
      guard body.count == Int(length) else { return true }
      let message = body
      (length, lengthBytes, body) = (0, 0, [])
      deliver(message)
    }
    return true
  }
}
