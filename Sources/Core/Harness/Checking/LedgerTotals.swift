package import Operations

/// The ledger's account of one queue.
package struct LedgerTotals: Hashable, Sendable {
  /// How often an anomaly was seen.
  package struct Occurrences: Hashable, Sendable {
    /// Messages that have it.
    package var messages = 0
    /// Deliveries that showed it; pairs of holds for overlapping holds.
    package var deliveries = 0
  }

  /// The queue.
  package var queue: QueueID
  /// Publishes invoked.
  package var attempts = 0
  /// Publishes that the broker confirmed.
  package var confirmed = 0
  /// The confirms that arrived after their deadline.
  package var lateConfirms = 0
  /// Confirmed messages that are not known to be delivered, dropped or lost.
  package var unaccounted = 0
  /// Routed copies that a queue did not receive, and may not have owed.
  package var undecidedCopies = 0
  /// Publishes of which nobody can tell whether they happened.
  package var doubtful = 0
  /// Takes and drains of which nobody can tell what they took.
  package var takenInDoubt = 0
  /// Confirmed messages that would be lost, had they not perhaps been taken so.
  package var excused = 0
  /// Confirmed messages that were given back and gone, had they not perhaps been taken so.
  package var untraced = 0
  /// Confirmed messages that were given back, or lost with their session, and neither delivered
  /// again nor proved gone: nobody can tell.
  package var unreturned = 0
  /// Proofs of emptiness that a message contradicts which came later and must have been there.
  package var refutedProofs = 0
  /// Confirmed messages among the undrained.
  package var undrainedConfirmed = 0
  /// Messages published to this queue that were received as dead letters and not from it.
  package var movedUnseen = 0
  /// First deliveries from this queue of messages that another queue had dead-lettered.
  package var lettersIn = 0
  /// Messages of this queue that were received from the one that gets its dead letters.
  package var lettersOut = 0
  /// Confirmed messages that were discarded from this queue and not received as dead letters, while
  /// nothing proves that they are gone.
  package var undrainedLetters = 0
  /// Everything that consumers received.
  package var deliveries = 0
  /// Deliveries that were the first one of a message from this queue.
  package var firstDeliveries = 0
  /// First deliveries that were flagged as redelivered: allowed where somebody may have got the
  /// message before and not have noted it.
  package var flaggedFirstDeliveries = 0
  /// Deliveries after the first one of their message.
  package var repeats = 0
  /// Unflagged repeats that may have been sent before the flagged deliveries received earlier:
  /// nobody can tell whether they lack their flag.
  package var undecided = 0
  /// Messages delivered more than once.
  package var duplicated = 0
  /// Deliveries whose body carries no id of this run.
  package var foreign = 0
  /// Deliveries of a message of this run too damaged to say which one.
  package var unrecognised = 0
  /// Deliveries whose body or properties differ from what was published, these and others.
  package var corrupt = 0
  /// Deliveries of a message that had not been published.
  package var neverInvoked = 0
  /// Deliveries of a message that was published to another queue, whose dead letters do not come
  /// here.
  package var misrouted = 0
  /// Pairs of holds that may have overlapped and may not have.
  package var possibleOverlaps = 0
  /// Deliveries that were settled by their consumer.
  package var settled = 0
  /// Deliveries that were unsettled when their session was lost.
  package var abandoned = 0
  /// Deliveries that were unsettled when the history ended.
  package var held = 0
  /// Whether a policy may drop messages; only then is that outcome among the measures.
  package var allowsPolicyDrops = false
  /// Whether client choices may lose messages; likewise.
  package var allowsClientLosses = false
  /// Messages with one of these two outcomes that a consumer had received before.
  package var droppedAfterDelivery = 0
  /// Publishes that repeated an unconfirmed one; nil if publishers do not resend.
  package var resent: Int?
  /// Messages of which more than one publish attempt was received.
  package var duplicatedByResend = 0

  @usableFromInline var fates = Array(repeating: 0, count: Fate.allCases.count)
  @usableFromInline var anomalies = Array(repeating: Occurrences(), count: Anomaly.allCases.count)

  /// Totals of a queue about which nothing is known yet.
  package init(queue: QueueID) {
    self.queue = queue
  }

  /// How many attempts had this fate.
  @inlinable package subscript(fate: Fate) -> Int {
    get { fates[Int(fate.rawValue)] }
    set { fates[Int(fate.rawValue)] = newValue }
  }

  /// How often this anomaly was seen.
  @inlinable package subscript(anomaly: Anomaly) -> Occurrences {
    get { anomalies[Int(anomaly.rawValue)] }
    set { anomalies[Int(anomaly.rawValue)] = newValue }
  }

  /// Deliveries of what was never published to this queue.
  package var phantoms: Int { foreign + neverInvoked + misrouted }

  /// Deliveries after the first one of their message that surely lack their flag.
  package var unflaggedRepeats: Int {
    self[.unflagged].deliveries + self[.deadLetteredAgain].deliveries
  }

  /// Checks that the totals agree with one another; a disagreement is a bug of the ledger.
  package func reconcile() throws(CheckerFailure) {
    let fateSum = Fate.allCases.reduce(0) { $0 + self[$1] }
    try require("attempts = sum of outcomes", attempts, fateSum)
    try require(
      "attempts = not sent + returned + confirmed + indeterminate", attempts,
      self[.refused] + self[.returned] + confirmed + doubtful)
    let allowed = self[.droppedByPolicy] + self[.lostByClientChoice]
    try require(
      "confirmed = delivered + dead-lettered + lost + undrained + allowed drops", confirmed,
      self[.delivered] + self[.deadLettered] + self[.lost] + undrainedConfirmed + allowed)
    try require(
      "deliveries = first + duplicates + phantoms + unrecognised", deliveries,
      firstDeliveries + repeats + phantoms + unrecognised)
    try require(
      "duplicates = flagged + unflagged + undecided", repeats,
      self[.redelivered].deliveries + unflaggedRepeats + undecided)
    let seenOtherwise = self[.failedYetDelivered].messages + droppedAfterDelivery
    try require(
      "first deliveries - dead letters in + moved unseen = delivered + dead-lettered + recovered + "
        + "failed yet delivered + dropped after delivery",
      firstDeliveries - lettersIn + movedUnseen,
      self[.delivered] + self[.deadLettered] + self[.recovered] + seenOtherwise)
    try require(
      "deliveries = settled + abandoned + held", deliveries, settled + abandoned + held)
  }

  /// Throws if two numbers that must be equal are not.
  package func require(
    _ equation: String, _ left: Int, _ right: Int
  ) throws(CheckerFailure) {
    guard left == right else {
      throw CheckerFailure(
        "the ledger of queue \(queue) does not reconcile: \(equation), but \(left) ≠ \(right); "
          + "this is a bug in the checker, please report it with the history")
    }
  }
}

extension LedgerTotals {
  /// The totals as named measures, in the order in which they are shown.
  package var measures: [Measure] {
    var measures = [
      count(.attempts, attempts), count(.confirmed, confirmed), count(.doubtful, doubtful),
    ]
    measures += Fate.unconditional.map { count($0.measure, self[$0]) }
    if allowsPolicyDrops { measures.append(count(.droppedByPolicy, self[.droppedByPolicy])) }
    if allowsClientLosses { measures.append(count(.lostByClientChoice, self[.lostByClientChoice])) }
    if allowsPolicyDrops || allowsClientLosses {
      measures.append(count(.droppedAfterDelivery, droppedAfterDelivery))
    }
    if let resent {
      measures += [count(.resent, resent), count(.duplicatedByResend, duplicatedByResend)]
    }
    measures += [
      count(.undrainedConfirmed, undrainedConfirmed),
      count(.deliveries, deliveries), count(.firstDeliveries, firstDeliveries),
      count(.deadLettersIn, lettersIn), count(.deadLettersOut, lettersOut),
      count(.duplicated, duplicated), count(.phantom, phantoms), count(.corrupt, corrupt),
    ]
    measures += Anomaly.allCases.map { count($0.measure, self[$0].messages) }
    measures += [
      count(.repeats, repeats), count(.flaggedRepeats, self[.redelivered].deliveries),
      count(.unflaggedRepeats, unflaggedRepeats), count(.undecided, undecided),
      count(.flaggedFirstDeliveries, flaggedFirstDeliveries),
      count(.unreturned, unreturned), count(.possibleOverlaps, possibleOverlaps),
      count(.takenInDoubt, takenInDoubt), count(.refutedProofs, refutedProofs),
    ]
    let rare: [(MeasureKey, Int)] = [
      (.unaccounted, unaccounted), (.lateConfirms, lateConfirms),
      (.undecidedCopies, undecidedCopies),
    ]
    for (key, value) in rare where value > 0 {
      measures.append(Measure(key, queue: queue, .count(value)))
    }
    return measures
  }

  private func count(_ name: MeasureName, _ value: Int) -> Measure {
    Measure(name, queue: queue, .count(value))
  }
}
