import Environment

/// One connection with another node, from its first byte to its end.
final class PeerConnection {
  let number: UInt64
  let stream: ByteStream
  /// Who is at the other end; nil until a node that connected has said so.
  var name: String?
  /// Whether both have greeted each other.
  var isUp = false
  /// Whether this node began it.
  let isOwn: Bool
  /// When it heard something last, at first when it began.
  var heardAt: Instant
  /// When something was sent last.
  var toldAt: Instant
  var reader = FrameReader()
  var (isTalking, isListening) = (false, false)

  /// A connection that begins; `name` is who was called, nil if the other node calls.
  init(_ number: UInt64, _ stream: ByteStream, calling name: String?, at now: Instant) {
    self.number = number
    self.stream = stream
    self.name = name
    isOwn = name != nil
    heardAt = now
    toldAt = now
  }

  func send(_ message: [UInt8], at now: Instant) {
    stream.send(FrameReader.head(message.count))
    stream.send(message)
    toldAt = now
  }
}
