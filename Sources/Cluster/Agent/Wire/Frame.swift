import Environment

/// What goes over the wire after the greeting: a piece of a message, with the message's id.
///
/// In bytes: the length of the piece (4), the id (8), the kind (1), the piece, and the checksum of
/// all that (8); numbers with the lowest byte first.
struct Frame: Hashable {
  enum Kind: UInt8 {
    /// More of the message follows.
    case piece
    /// The message is whole.
    case last
    /// Says only that the sender is there.
    case alive
  }

  static let mostPayload = 1 << 15
  private static let headSize = 13
  private static let checksumSize = 8

  var id: UInt64
  var kind: Kind
  var payload: ArraySlice<UInt8>

  func write(to bytes: inout [UInt8]) {
    let start = bytes.count
    Self.put(UInt64(payload.count), 4, to: &bytes)
    Self.put(id, 8, to: &bytes)
    bytes.append(kind.rawValue)
    bytes += payload
    Self.put(FNV1a.hash64(bytes[start...]), Self.checksumSize, to: &bytes)
  }

  /// Takes the frame at `place` of `bytes`, and moves `place` behind it; nil if it is not whole.
  static func take(from bytes: [UInt8], at place: inout Int) throws(WireError) -> Frame? {
    guard bytes.count - place >= headSize else { return nil }
    let length = Int(number(bytes, at: place, 4))
    guard length <= mostPayload else { throw WireError("a frame is too long") }
    let end = place + headSize + length
    guard bytes.count >= end + checksumSize else { return nil }
    guard number(bytes, at: end, checksumSize) == FNV1a.hash64(bytes[place..<end]),
      let kind = Kind(rawValue: bytes[place + headSize - 1])
    else { throw WireError("a frame is corrupt") }
    defer { place = end + checksumSize }
    return Frame(
      id: number(bytes, at: place + 4, 8), kind: kind, payload: bytes[(place + headSize)..<end])
  }

  private static func put(_ number: UInt64, _ count: Int, to bytes: inout [UInt8]) {
    for place in 0..<count { bytes.append(UInt8(truncatingIfNeeded: number >> (8 * place))) }
  }

  private static func number(_ bytes: [UInt8], at place: Int, _ count: Int) -> UInt64 {
    (0..<count).reduce(0) { $0 | UInt64(bytes[place + $1]) << (8 * $1) }
  }
}

/// A request or an answer, as bytes; both have the request's id.
struct Message: Hashable, Sendable {
  var id: UInt64
  var bytes: [UInt8]
}

/// Messages on their way out. Each in turn gives one frame, so that a long one does not hold up the
/// others.
struct Outbox {
  private var messages: [(message: Message, sent: Int)] = []
  private var next = 0

  var isEmpty: Bool { messages.isEmpty }

  mutating func add(_ message: Message) { messages.append((message, 0)) }

  /// The next frame; nil if everything is said.
  mutating func frame() -> Frame? {
    guard !messages.isEmpty else { return nil }
    if next >= messages.count { next = 0 }
    let (message, sent) = messages[next]
    let end = min(message.bytes.count, sent + Frame.mostPayload)
    let isLast = end == message.bytes.count
    if isLast {
      messages.remove(at: next)
    } else {
      messages[next].sent = end
      next += 1
    }
    return Frame(id: message.id, kind: isLast ? .last : .piece, payload: message.bytes[sent..<end])
  }
}

/// Puts messages together from what comes in, in bounded memory.
struct Inbox {
  /// The most bytes of messages that are not whole.
  private static let mostBytes = 1 << 30

  private var input: [UInt8] = []
  private var parts: [UInt64: [UInt8]] = [:]
  private var partBytes = 0

  /// The messages that `bytes` make whole.
  mutating func receive(_ bytes: ArraySlice<UInt8>) throws(WireError) -> [Message] {
    input += bytes
    var place = 0
    var messages: [Message] = []
    while let frame = try Frame.take(from: input, at: &place) {
      switch frame.kind {
      case .alive: continue
      case .piece:
        partBytes += frame.payload.count
        guard partBytes <= Self.mostBytes, !frame.payload.isEmpty else {
          throw WireError("too many concurrent messages")
        }
        parts[frame.id, default: []] += frame.payload
      case .last:
        var bytes = parts.removeValue(forKey: frame.id) ?? []
        partBytes -= bytes.count
        bytes += frame.payload
        messages.append(Message(id: frame.id, bytes: bytes))
      }
    }
    input.removeSubrange(..<place)
    return messages
  }
}
