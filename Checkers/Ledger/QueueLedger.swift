import Environment
import Harness
import Operations

/// What the ledger keeps about one queue: totals, proofs of emptiness and violations.
struct QueueLedger: Sendable {
  /// The most proofs of emptiness that count in one history: a message's epochs are one byte each.
  static let maximumProofs = 255

  /// A moment at which nothing was in the queue.
  struct Proof: Sendable {
    /// In nanoseconds.
    var at: Int64
    /// Whether it settles acks: not where all nodes were asked and none knew the queue any more.
    var isSettling: Bool
    /// Whether a message came later that must have been in the queue then: the proof was wrong.
    var isRefuted = false
  }

  let description: QueueDescription
  var totals: LedgerTotals
  /// The confirmed messages that were published to it and that no consumer finished with.
  var missing: [QueueAccount.Entry] = []
  /// When the queue was proved empty or gone, in order.
  private(set) var proofs: [Proof] = []
  /// What may have taken messages that nobody saw.
  var doubt = TakenInDoubt()
  /// How many live sessions get messages from it, or ask for them.
  var consumers = 0
  /// Whether something may have been sent to somebody who did not note it: by a client that takes,
  /// or because a first delivery and the next one came at the same instant.
  var mayHideDeliveries = false
  var cancels = CancelledDeliveries()
  /// The missing messages that a policy or client choice explains.
  var drops: [ExemptionCount] = []
  /// What put the guarantees to the test.
  var exercise = LedgerExercise()

  var lost: ViolationLog
  /// Those of `lost` that were never delivered.
  var undelivered: ViolationLog
  var undocumentedLosses = 0
  var integrity: ViolationLog
  var unflagged: ViolationLog
  /// First deliveries that say that they are none, of messages that were published to the queue.
  var flaggedFirst: ViolationLog
  var resurrected: ViolationLog
  var deliveredAfterAck: ViolationLog
  var overlaps: ViolationLog
  /// The overlaps that a consumer timeout explains.
  var timedOutHolds = 0
  var outOfOrder: ViolationLog
  var lostLetters: ViolationLog
  /// The losses that at-most-once dead-lettering explains, which still violate `dead-letters`.
  var handedOver: ViolationLog
  /// What looks like a missing flag or a double hold, and may be a message that was moved twice.
  var repeatedLetters: ViolationLog
  var letterOverlaps: ViolationLog
  /// By kind: the repetitions of a disturbed run that nothing explains.
  var unexplained: [Repetition.Kind: ViolationLog] = [:]
  /// The acked messages that came back after a failure, and the acks that a failure can have lost.
  var lostAcks = 0
  var exposedAcks = 0
  /// When its consumers lost their sessions, in order.
  var consumerLosses: [Instant] = []
  /// The dead letters whose order was not judged, because of a disturbance since their publish.
  var unorderedLetters = 0

  init(queue: QueueDescription, witnessLimit: Int) {
    description = queue
    totals = LedgerTotals(queue: queue.id)
    let log = ViolationLog(limit: witnessLimit)
    (lost, undelivered, integrity, unflagged) = (log, log, log, log)
    (resurrected, deliveredAfterAck, overlaps, outOfOrder) = (log, log, log, log)
    (lostLetters, repeatedLetters, letterOverlaps, flaggedFirst) = (log, log, log, log)
    handedOver = log
  }

  var account: QueueAccount {
    var account = QueueAccount(queue: description.id)
    account.confirms = totals.confirmed
    account.delivered = totals.confirmed - missing.count
    account.missing = missing
    return account
  }

  mutating func place(_ message: MessageID, _ placement: QueueAccount.Placement) {
    missing.append(QueueAccount.Entry(message, placement))
  }

  var epoch: UInt8 { UInt8(proofs.count) }

  /// Notes a proof; of too many only the first count.
  mutating func prove(at: Instant) {
    if proofs.count < Self.maximumProofs {
      proofs.append(Proof(at: at.nanoseconds, isSettling: true))
    }
    exercise.noteProof()
  }

  /// Notes that all nodes were there and none knew the queue: what was in it is gone.
  mutating func vanish(at: Instant) {
    if proofs.count < Self.maximumProofs {
      proofs.append(Proof(at: at.nanoseconds, isSettling: false))
    }
  }

  /// Notes that something that came later was in the queue all the time between two instants.
  mutating func refute(after from: Int64, before to: Int64) {
    for place in proofs.indices where proofs[place].at > from && proofs[place].at < to {
      if !proofs[place].isRefuted { totals.refutedProofs += 1 }
      proofs[place].isRefuted = true
    }
  }

  /// Whether some proof came strictly between two instants.
  func hasProof(after from: Int64, before to: Int64) -> Bool {
    proofs.contains { $0.at > from && $0.at < to }
  }

  /// The first good proof of emptiness at or after an instant (in nanoseconds), leaving out the
  /// first so many.
  func proof(
    notBefore instant: Int64, leavingOut count: Int, settling: Bool = false
  ) -> Int64? {
    proofs.dropFirst(count).first {
      $0.at >= instant && !$0.isRefuted && ($0.isSettling || !settling)
    }?.at
  }

  /// The number of the first good proof of emptiness that surely came after `instant`.
  func firstProof(after instant: Instant) -> Int? {
    proofs.firstIndex { $0.at > instant.nanoseconds && !$0.isRefuted }
  }

  /// How many proofs of emptiness surely came before `instant`.
  func proofs(before instant: Instant) -> Int {
    proofs.lastIndex { $0.at < instant.nanoseconds }.map { $0 + 1 } ?? 0
  }

  /// Whether any good proof settles acks.
  var settlesAcks: Bool { proofs.contains { !$0.isRefuted && $0.isSettling } }
}
