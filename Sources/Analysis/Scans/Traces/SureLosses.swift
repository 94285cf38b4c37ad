/// What was surely lost of what a broker had confirmed, and how; an account of a queue, or of
/// several together.
package struct SureLosses: Hashable, Sendable {
  /// Never received by anybody, although the queue was proved empty.
  package var undelivered = 0
  /// Received and given back, never acknowledged, and gone when the queue was proved empty.
  package var givenBack = 0
  /// Discarded by a consumer, never received as a dead letter, and gone.
  package var deadLetters = 0
  /// Confirmed messages of which nobody can tell whether they are gone.
  package var open = 0
  /// Confirmed messages.
  package var confirmed = 0

  /// An account of nothing.
  package init() {}

  /// All that was surely lost.
  package var total: Int { undelivered + givenBack + deadLetters }

  /// Both together.
  package static func + (first: SureLosses, second: SureLosses) -> SureLosses {
    var sum = first
    sum.undelivered += second.undelivered
    sum.givenBack += second.givenBack
    sum.deadLetters += second.deadLetters
    sum.open += second.open
    sum.confirmed += second.confirmed
    return sum
  }
}
