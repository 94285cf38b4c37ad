package import Operations

/// One channel of a client.
package struct SessionRecord: Sendable {
  /// A publish that the broker neither acked nor nacked.
  package struct Unanswered: Sendable {
    package let sequence: UInt64
    package let operation: OperationID
    package let message: Int32
    package let writtenAt: Int64
  }

  /// What the broker said about its publishes.
  package struct Confirms: Sendable {
    package internal(set) var answers = 0
    package internal(set) var multipleAnswers = 0
    package internal(set) var answeredPublishes = 0
    package internal(set) var nackedPublishes = 0
    package internal(set) var returns = 0
    /// The returns that the client could not identify, because their publish had timed out.
    package internal(set) var unknownReturns = 0
    package internal(set) var highestAnswered: UInt64 = 0
    package internal(set) var unanswered: [Unanswered] = []
  }

  /// Nil if the history does not open it.
  package internal(set) var owner: SessionOpening?
  package internal(set) var openedAt = Int64.min
  /// Nil unless it was lost before the run was done.
  package internal(set) var lostAt: Int64?
  /// The broker sent it something after this instant.
  package internal(set) var aliveAt = Int64.min
  /// The same by its prefetch, for what arrived before the first disturbance.
  package internal(set) var creditBeforeDisturbance = Int64.min
  /// The same by its prefetch, if nothing disturbed the broker.
  package internal(set) var aliveAtIfUndisturbed = Int64.min
  /// Whether its delivery tags agree with the order of the history.
  package internal(set) var hasOrderedTags = true
  /// Where a request was written after its deadline, which may have started an unknown consumer.
  package internal(set) var lateRequest = (position: HistoryRecord.Position.max, at: Int64.max)
  /// When the broker cancelled its consumer.
  package internal(set) var brokerCancels: [Int64] = []
  package internal(set) var confirms = Confirms()

  @inlinable package var isLost: Bool { lostAt != nil }
}
