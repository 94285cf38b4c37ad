import Environment
import Harness
import Operations

extension Ledger {
  /// A lost message, and when it was in its queue.
  private struct Loss {
    var subject: Tally.Subject
    var isRequeued: Bool
    var publishedAt: Instant
    /// When it was confirmed or last requeued.
    var queuedAt: Instant
    /// When the loss was certain, if that was before a failure that could otherwise explain it.
    var date: Instant?
  }

  /// Reports the messages that were never delivered, and then those that vanished after a requeue.
  /// The witnesses decide whether a queue's losses are documented, so the first loss that nothing
  /// explains always gets one.
  mutating func reportLosses(_ tally: Tally, of place: Int, under effects: FaultEffects) {
    if tally.lost.isEmpty, tally.dropped.isEmpty { return }
    let queue = queues[place].description
    let (proof, emptied) = emptiness(of: place)
    var losses = datedLosses(tally, of: place, goneAt: proof, under: faults.narrowDisturbances)
    let failures = effects.only(Exemption.documentedLoss.causes, in: faults.scope(of: queue))
    let needsCause = criteria.rules.mirroredLossesNeedCause && queue.kind == .mirrored
    let causes = needsCause ? faults.mirrorFailures : nil
    let safe = causes?.map { replicatedUntil($0, in: place) } ?? []
    let unexplained = losses.indices.filter { index in
      let (from, to) = (losses[index].publishedAt, losses[index].date ?? proof)
      let queued = losses[index].queuedAt
      let reaching = causes.map { zip($0, safe).filter { $1 < queued }.map(\.0) }
      return !failures.occur(from: from, to: to)
        || reaching?.explainLoss(in: queue.id, publishedAt: from, goneBy: to) == false
    }
    if needsCause { queues[place].undocumentedLosses = unexplained.count }
    let last = criteria.witnessLimit - 1
    if let first = unexplained.first, last > 0, first > last,
      losses[first].isRequeued
        ? criteria.rules.mirroredLossesNeedCause : criteria.rules.showsUnexplainedLoss
    {
      losses.swapAt(last, first)
    }
    for loss in losses {
      func witness(in ledger: borrowing Ledger) -> Witness {
        let passed = loss.date.map { "later messages had overtaken it by \($0.text); " } ?? ""
        return ledger.witness(
          loss.subject, to: loss.date ?? proof,
          loss.isRequeued
            ? "was requeued, then disappeared without an ack; \(passed)\(emptied)"
            : "was never delivered; \(passed)\(emptied)\(tally.lossDoubt)")
      }
      report(\.lost, of: place, witness)
      if !loss.isRequeued { report(\.undelivered, of: place, witness) }
    }
  }

  /// Each side of a partition has what was confirmed before it. If the newest of those messages
  /// were delivered, the backlog survived, and the partition cannot have lost an older one.
  private func replicatedUntil(_ failure: MirrorFailure, in place: Int) -> Instant {
    guard failure.cause == .partition, queues[place].description.deadLetters == nil else {
      return .always
    }
    let start = failure.from.earlier(by: .seconds(1))
    var hasSurvivor = false
    messages.forEach { _, _, state in
      if Int(state.queue) == place, state.invokedAt >= start.nanoseconds, state.end == .confirmed,
        state.endedAt ?? .never < failure.from, state.flags.contains(.seen)
      {
        hasSurvivor = true
      }
    }
    return hasSurvivor ? start : .always
  }

  private func datedLosses(
    _ tally: Tally, of place: Int, goneAt: Instant, under effects: FaultEffects
  ) -> [Loss] {
    let queue = queues[place].description
    let date = lossDates?.dating(queue, at: place, in: messages, under: effects)
    let returns = lossDates?.lastReturns(of: Set(tally.dropped.map(\.slot))) ?? [:]
    return [(tally.lost, false), (tally.dropped, true)].flatMap { subjects, isRequeued in
      subjects.sorted { $0.operation < $1.operation }.map { subject in
        let state = messages[subject.slot]
        let queued = (isRequeued ? returns[subject.slot] : state.endedAt) ?? goneAt
        return Loss(
          subject: subject, isRequeued: isRequeued,
          publishedAt: Instant(nanoseconds: state.invokedAt), queuedAt: queued,
          date: date?(queued, isRequeued))
      }
    }
  }
}
