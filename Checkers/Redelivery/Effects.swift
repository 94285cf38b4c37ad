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

  init(_ queue: QueueDeliveries, in log: DeliveryLog, witnessLimit: Int) {
    repeated = ViolationLog(limit: witnessLimit)
    missing = ViolationLog(limit: witnessLimit)
    proofs = log.standingProofs(of: queue)
    for number in queue.messages { count(log.messages[Int(number)], queue, log) }
  }

  private mutating func count(
    _ message: MessageRecord, _ queue: QueueDeliveries, _ log: DeliveryLog
  ) {
    var acked = 0
    var firstAck = Int64.max
    var isSpent = false
    var isHeld = false
    var latest = message.confirmedAt
    log.deliveries(of: message) { _, delivery in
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
      findRepeats(message, firstAck: firstAck, log)
    }
    guard acked == 0, !isSpent, message.isConfirmed else { return }
    guard !isHeld, queue.takesInDoubt == 0, let proof = proofs.last, proof > latest else {
      pending += 1
      return
    }
    missing.add(missing.hasRoom ? log.witness(message, goneAt: proof) : nil)
  }

  private mutating func findRepeats(
    _ message: MessageRecord, firstAck: Int64, _ log: DeliveryLog
  ) {
    guard let settled = proofs.first(where: { $0 > firstAck }) else { return }
    log.deliveries(of: message) { _, delivery in
      guard delivery.isEffect, delivery.receivedAt > settled else { return }
      // Nothing was unacknowledged at the proof; so what a session that lives on got without having
      // acked it was sent later.
      let isSurelyLater =
        log.sent(delivery) > settled
        || delivery.end != .taken && log.aliveUntil(delivery.session) > delivery.receivedAt
      guard isSurelyLater else { return }
      repeated.add(
        repeated.hasRoom
          ? log.witness(message, delivery, firstAck: firstAck, settled: settled) : nil)
    }
  }
}

extension DeliveryLog {
  /// The proofs of emptiness of a queue without those that were wrong: a message was in it all the
  /// time that had been confirmed before, with which no consumer was done, and that came later.
  fileprivate func standingProofs(of queue: QueueDeliveries) -> [Int64] {
    var isRefuted = Array(repeating: false, count: queue.proofs.count)
    for number in queue.messages {
      let message = messages[Int(number)]
      guard message.isConfirmed else { continue }
      let first = queue.proofs.firstPlace { $0 <= message.confirmedAt }
      if first == queue.proofs.count { continue }
      var doneAt = Int64.max
      deliveries(of: message) { _, delivery in
        let isDone = delivery.isEffect || delivery.end == .discarded
        if isDone { doneAt = min(doneAt, delivery.endedAt) }
      }
      deliveries(of: message) { _, delivery in
        let livedOn =
          delivery.end != .taken && queue.takesInDoubt == 0
          && aliveUntil(delivery.session) > delivery.receivedAt
        for place in first..<queue.proofs.count {
          let proof = queue.proofs[place]
          guard proof < min(doneAt, delivery.receivedAt) else { return }
          if livedOn || sent(delivery) > proof { isRefuted[place] = true }
        }
      }
    }
    return zip(queue.proofs, isRefuted).filter { !$0.1 }.map(\.0)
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
    _ message: MessageRecord, _ delivery: DeliveryRecord, firstAck: Int64, settled: Int64
  ) -> Witness {
    Witness(
      message: message.message, operations: [OperationID(message.operation)],
      from: Instant(nanoseconds: firstAck), to: Instant(nanoseconds: delivery.receivedAt),
      text: "\(message.message) was processed twice: it was acked at \(text(firstAck)), the queue "
        + "was confirmed empty at \(text(settled)), and \(name(ofSession: delivery.session)) "
        + "received it at \(text(delivery.receivedAt)) and acked it again")
  }
}
