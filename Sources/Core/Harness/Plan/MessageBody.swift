import Environment
package import Operations

/// The body of a test message: a mark, the run's nonce, the message id, its length and two check
/// sums, then filler.
///
/// Bytes: 0–3 `STO2`, 4–11 nonce, 12–19 id, 20–23 length of the body, 24–27 CRC-32C of the filler,
/// 28–31 FNV-1a of the first 28, all big-endian; the filler repeats the low byte of the sequence
/// number. A body that lacks mark and nonce is `foreign`: nobody of this run published it. One that
/// has them and is not whole is damaged, and if its first bytes cannot be trusted it is nobody's.
package struct MessageBody: Hashable, Sendable {
  /// The fewest bytes of a body.
  package static let minimumBytes = 32
  private static let mark: UInt32 = 0x5354_4F32

  /// What tells this run's messages from another's.
  package var nonce: UInt64
  /// Whether the run's messages have delivery mode 1. It does not change their bodies.
  package var isTransient: Bool

  /// Bodies of the run with this nonce.
  package init(nonce: UInt64, isTransient: Bool = false) {
    self.nonce = nonce
    self.isTransient = isTransient
  }

  /// The body of a message with `bytes` bytes, at least `minimumBytes`.
  package func encode(_ message: MessageID, bytes: Int) -> [UInt8] {
    let size = max(bytes, Self.minimumBytes)
    let filler = [UInt8](
      repeating: UInt8(truncatingIfNeeded: message.sequence), count: size - Self.minimumBytes)
    var body: [UInt8] = []
    body.reserveCapacity(size)
    Self.append(UInt64(Self.mark), width: 4, to: &body)
    Self.append(nonce, width: 8, to: &body)
    Self.append(message.rawValue, width: 8, to: &body)
    Self.append(UInt64(UInt32(truncatingIfNeeded: size)), width: 4, to: &body)
    Self.append(UInt64(filler.withUnsafeBytes { Checksum.of($0) }), width: 4, to: &body)
    Self.append(UInt64(FNV1a.hash32(body[...])), width: 4, to: &body)
    body.append(contentsOf: filler)
    return body
  }

  /// The message that a body carries, and what is wrong with the body; `foreign` if it does not say
  /// for sure which one it was.
  package func decode(_ body: [UInt8]) -> (message: MessageID, defects: MessageDefects) {
    let ownMark = Self.markBytes(nonce: nonce)
    guard body.count >= Self.minimumBytes else {
      let isOurs = body.count >= ownMark.count && body.starts(with: ownMark)
      return (.foreign, isOurs ? .length : [])
    }
    let head = body[..<Self.minimumBytes]
    guard Self.read(head[28..<32]) == UInt64(FNV1a.hash32(head[0..<28])) else {
      return (.foreign, body.starts(with: ownMark) ? .content : [])
    }
    guard body.starts(with: ownMark) else { return (.foreign, []) }
    var defects = MessageDefects()
    if Self.read(head[20..<24]) != UInt64(UInt32(truncatingIfNeeded: body.count)) {
      defects.insert(.length)
    }
    let sum = body.withUnsafeBytes { Checksum.of(.init(rebasing: $0[Self.minimumBytes...])) }
    // What was cut or glued has another sum in any case: one defect says it.
    if defects.isEmpty, Self.read(head[24..<28]) != UInt64(sum) { defects.insert(.content) }
    return (MessageID(rawValue: Self.read(head[12..<20])), defects)
  }

  private static func markBytes(nonce: UInt64) -> [UInt8] {
    var bytes: [UInt8] = []
    append(UInt64(mark), width: 4, to: &bytes)
    append(nonce, width: 8, to: &bytes)
    return bytes
  }

  private static func append(_ value: UInt64, width: Int, to bytes: inout [UInt8]) {
    for shift in stride(from: (width - 1) * 8, through: 0, by: -8) {
      bytes.append(UInt8(truncatingIfNeeded: value >> UInt64(shift)))
    }
  }

  private static func read(_ bytes: ArraySlice<UInt8>) -> UInt64 {
    bytes.reduce(0) { $0 << 8 | UInt64($1) }
  }
}
