import Environment

/// A publisher that sends a few messages, ends that round with a close or a commit, and begins
/// again. Round k is a function of the seed and k.
package struct PublishRounds: Hashable, Sendable {
  /// How a round ends.
  package enum Ending: Hashable, Sendable {
    case closeChannel, closeConnection, dropConnection, commit, rollback
  }

  /// The random choices for one round.
  package struct Round: Hashable, Sendable {
    package var messages: Int
    package var ending: Ending
    /// Whether it waits for its confirms before it ends.
    package var awaitsConfirms: Bool
  }

  private static let stream: UInt64 = 0x726F_756E

  private let seed: UInt64
  private let maxMessages: Int
  private let endings: [Ending]

  /// Each round has one of `endings`; an ending that is listed twice is twice as likely.
  package init(seed: UInt64, maxMessages: Int, endings: [Ending]) {
    precondition(maxMessages > 0 && !endings.isEmpty, "a round has a message and an ending")
    self.seed = seed
    self.maxMessages = maxMessages
    self.endings = endings
  }

  package func round(_ number: UInt64) -> Round {
    var draws = SeededGenerator(seed: seed, stream: Self.stream, index: number)
    return Round(
      messages: 1 + draws.index(of: maxMessages), ending: endings[draws.index(of: endings.count)],
      awaitsConfirms: draws.index(of: 4) > 0)
  }
}
