package import Operations

/// The properties that change what a queue does with a message. They follow from the message's ID,
/// so a history need not record them.
package struct MessageMarks: Hashable, Sendable {
  /// The most priorities in use.
  package static let maxPriorities = 3
  /// The `x-max-priority` of a classic queue. RabbitMQ 4.0 to 4.2 treat only this one as high.
  package static let highestPriority: UInt8 = 5

  /// How many priorities messages have; 0 for none.
  package var priorities = 0
  /// The `expiration` of about half of the messages; zero for none.
  package var expiration = Duration.zero

  package init() {}

  package func priority(of message: MessageID) -> UInt8? {
    guard priorities > 1 else { return nil }
    let level = Int(Self.scramble(message) >> 16) % priorities
    return Self.highestPriority - UInt8(2 * level)
  }

  package func expiration(of message: MessageID) -> Duration? {
    expiration > .zero && Self.scramble(message) >> 31 == 1 ? expiration : nil
  }

  /// Only the sequence number counts, which the copies of a fan-out publish share.
  private static func scramble(_ message: MessageID) -> UInt32 { message.sequence &* 0x9E37_79B1 }
}
