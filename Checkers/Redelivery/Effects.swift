import Environment
import Harness
import Operations

/// Counts what consumers would have done that do each message once and remember which ones they
/// did.
///
/// An *effect* is an acked delivery, or one that a take brought. Consumers remember a message until
/// its ack is settled; so a further acked delivery before that has no effect, and one that was
/// surely sent after that has another one, which is the broker's fault.
struct Effects: Sendable {
  private(set) var repeated: ViolationLog
  private(set) var missing: ViolationLog
  /// Messages with an effect.
  private(set) var messages = 0
  /// Those of them whose ack a proof of emptiness settled: a later effect is another one.
  private(set) var settled = 0
  /// Messages with several acked deliveries: who remembers nothing does them so often.
  private(set) var ackedAgain = 0
  /// The most acked deliveries of a message.
  private(set) var most = 0
  /// Confirmed messages without an effect of which nobody can tell whether they are gone.
  private(set) var pending = 0
  /// The proofs of emptiness that nothing contradicts, in order.
  private let proofs: [Int64]

  init(_ queue: QueueRecord, in record: HistoryRecord, witnessLimit: Int) {
    repeated = ViolationLog(limit: witnessLimit)
    missing = ViolationLog(limit: witnessLimit)
    proofs = record.standingProofs(of: queue)
    for number in queue.messages { count(record.messages[Int(number)], queue, record) }
  }

  private mutating func count(
    _ message: MessageRecord, _ queue: QueueRecord, _ record: HistoryRecord
  ) {
    var acked = 0
    var firstAck = Int64.max
    var isSpent = false
    var isHeld = false
    var latest = message.confirmedAt
    record.holds(of: message) { _, delivery in
      if delivery.isEffect {
        acked += 1
        firstAck = min(firstAck, delivery.endedAt)
      }
      if delivery.end == .discarded { isSpent = true }
      if delivery.end == .held { isHeld = true }
      latest = max(latest, delivery.receivedAt)
      if delivery.endedAt != .max { latest = max(latest, delivery.endedAt) }
    }
    most = max(most, acked)
    if acked > 0 { messages += 1 }
    if acked > 0, let proof = proofs.last, proof > firstAck { settled += 1 }
    if acked > 1 {
      ackedAgain += 1
      findRepeats(message, firstAck: firstAck, record)
    }
    guard acked == 0, !isSpent, message.isConfirmed else { return }
    guard !isHeld, !queue.mayBeTakenUnseen, let proof = proofs.last, proof > latest else {
      pending += 1
      return
    }
    missing.add(missing.hasRoom ? record.witness(message, goneAt: proof) : nil)
  }

  private mutating func findRepeats(
    _ message: MessageRecord, firstAck: Int64, _ record: HistoryRecord
  ) {
    guard let settled = proofs.first(where: { $0 > firstAck }) else { return }
    record.holds(of: message) { _, delivery in
      guard delivery.isEffect, delivery.receivedAt > settled else { return }
      // Nothing was unacknowledged at the proof; so what a session that lives on got without having
      // acked it was sent later.
      let isSurelyLater =
        record.sent(delivery) > settled
        || delivery.end != .taken && record.aliveUntil(delivery.session) > delivery.receivedAt
      guard isSurelyLater else { return }
      repeated.add(
        repeated.hasRoom
          ? record.witness(message, delivery, firstAck: firstAck, settled: settled) : nil)
    }
  }
}

extension HistoryRecord {
  /// The proofs of emptiness of a queue without those that were wrong: a message was in it all the
  /// time that had been confirmed before, with which no consumer was done, and that came later.
  fileprivate func standingProofs(of queue: QueueRecord) -> [Int64] {
    let proofs = queue.proofs
    var isRefuted = Array(repeating: false, count: proofs.count)
    for number in queue.messages {
      let message = messages[Int(number)]
      guard message.isConfirmed else { continue }
      let first = proofs.firstPlace { $0 <= message.confirmedAt }
      if first == proofs.count { continue }
      var doneAt = Int64.max
      holds(of: message) { _, delivery in
        let isDone = delivery.isEffect || delivery.end == .discarded
        if isDone { doneAt = min(doneAt, delivery.endedAt) }
      }
      holds(of: message) { _, delivery in
        let livedOn =
          delivery.end != .taken && !queue.mayBeTakenUnseen
          && aliveUntil(delivery.session) > delivery.receivedAt
        for place in first..<proofs.count {
          let proof = proofs[place]
          guard proof < min(doneAt, delivery.receivedAt) else { return }
          if livedOn || sent(delivery) > proof { isRefuted[place] = true }
        }
      }
    }
    return zip(proofs, isRefuted).filter { !$0.1 }.map(\.0)
  }

  fileprivate func witness(_ message: MessageRecord, goneAt proof: Int64) -> Witness {
    Witness(
      message: message.message, operations: [OperationID(message.operation)],
      from: Instant(nanoseconds: message.invokedAt), to: Instant(nanoseconds: proof),
      text: "\(message.message), confirmed at \(text(message.confirmedAt)), was never processed: "
        + "it was \(message.last < 0 ? "never delivered" : "delivered but never acked"), and the "
        + "queue was confirmed empty at \(text(proof))")
  }

  fileprivate func witness(
    _ message: MessageRecord, _ delivery: Hold, firstAck: Int64, settled: Int64
  ) -> Witness {
    Witness(
      message: message.message, operations: [OperationID(message.operation)],
      from: Instant(nanoseconds: firstAck), to: Instant(nanoseconds: delivery.receivedAt),
      text: "\(message.message) was processed twice: it was acked at \(text(firstAck)), the queue "
        + "was confirmed empty at \(text(settled)), and \(name(ofSession: delivery.session)) "
        + "received it at \(text(delivery.receivedAt)) and acked it again")
  }
}
