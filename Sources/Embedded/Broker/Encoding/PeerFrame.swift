import AMQP
import Environment

/// All that one node has to tell another at one time, as it travels:
///
///     version (1) | checksum of the rest (4) | end of the sender's durable journal (12) | messages
struct PeerFrame {
  /// Nodes of other versions are not understood.
  static let version: UInt8 = 1
  private static let headSize = 5

  var end: FilePlace
  var messages: [PeerMessage]

  /// So many bytes go at once; what follows them goes in a frame of its own. Links refuse frames
  /// beyond any sense, and a reader wants to begin before all has come.
  static let worthSending = 4 << 20

  /// The messages as one frame, or as several if they are long.
  var parts: [[UInt8]] {
    var parts: [[UInt8]] = []
    var writer = WireWriter(capacity: 256)
    for message in messages {
      if writer.isEmpty {
        writer.octet(Self.version)
        writer.long(0)
        writer.place(end)
      }
      writer.peer(message)
      if writer.count >= Self.worthSending { parts.append(Self.sealed(writer.take())) }
    }
    if !writer.isEmpty { parts.append(Self.sealed(writer.take())) }
    return parts
  }

  /// With the checksum in its place.
  private static func sealed(_ bytes: consuming [UInt8]) -> [UInt8] {
    let sum = checksum(bytes)
    for place in 0..<4 { bytes[1 + place] = UInt8(truncatingIfNeeded: sum >> (24 - 8 * place)) }
    return bytes
  }
}

extension PeerFrame {
  /// Reads a frame; nil if it is damaged or of another version.
  init?(_ bytes: [UInt8]) {
    var reader = WireReader(bytes)
    guard bytes.count >= Self.headSize, (try? reader.octet()) == Self.version,
      (try? reader.long()) == Self.checksum(bytes), let end = try? reader.place()
    else { return nil }
    self.end = end
    messages = []
    while reader.remaining > 0 {
      guard let message = try? reader.peer() else { return nil }
      messages.append(message)
    }
  }

  private static func checksum(_ bytes: [UInt8]) -> UInt32 {
    bytes.withUnsafeBytes { Checksum.of(UnsafeRawBufferPointer(rebasing: $0[headSize...])) }
  }
}
