import Harness
import Operations

/// What is remembered of one session in order to date what it receives.
struct DeliverySession: Sendable {
  /// Whose it is; nil if the history does not open it.
  var owner: SessionOpening?
  var openedAt = Int64.min
  /// Whether its delivery tags agree with the order of the history.
  var hasOrderedTags = true
  /// When it was lost, in nanoseconds; nil unless that was before the run was done.
  private(set) var lostAt: Int64?
  /// Since when what it receives can have been sent.
  var sending = EarliestSending()
  /// By tag the numbers of the deliveries that are not settled.
  var held = HeldTags()
  /// Deliveries that were given back, of which the broker need not know yet.
  var returning: [Int32] = []

  /// The queues of gets that ended in doubt here: they may have brought something unseen, with a
  /// tag that a settlement of many settles too.
  var unseen: [UInt16] = []

  var isLost: Bool { lostAt != nil }

  /// Forgets what is of no more use: the session is lost.
  mutating func lose(at instant: Int64) {
    lostAt = instant
    sending.lose()
    held = HeldTags()
    returning = []
  }
}
