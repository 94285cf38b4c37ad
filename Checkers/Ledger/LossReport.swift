import Environment
import Harness
import Operations
import Record

/// Makes the witnesses for the missing messages of one queue.
struct LossReport {
  /// A lost message, and when it was in its queue.
  private struct Loss {
    var passage: Passage
    var isRequeued: Bool
    /// When it was confirmed or last requeued.
    var queuedAt: Instant
    /// When the loss was certain, if that was before a failure that could otherwise explain it.
    var date: Instant?
  }

  /// How long a requeue may take while nothing fails.
  private static let transit = Duration.seconds(1)

  private let missing: MissingMessages
  private let place: Int
  private let record: HistoryRecord
  /// When the queue and its dead-letter queues were last confirmed empty, and the words for that.
  private var emptiedAt = Instant.zero
  private let emptied: String

  init(_ missing: MissingMessages, of place: Int, in record: HistoryRecord, ledgers: [QueueLedger])
  {
    self.missing = missing
    self.place = place
    self.record = record
    var texts: [String] = []
    for ledger in record.routes[place].map({ ledgers[$0] }) {
      guard let proof = ledger.proofs.all.last(where: { !$0.isRefuted }) else { continue }
      emptiedAt = max(emptiedAt, proof.at.instant)
      let state = proof.settlesAcks ? "was confirmed empty" : "existed on no node"
      texts.append("\(ledger.description.name) \(state) at \(proof.at.instant.text)")
    }
    let mayDrop =
      ledgers[place].totals.allowsPolicyDrops || ledgers[place].totals.allowsClientLosses
    emptied =
      texts.joined(separator: ", ")
      + (mayDrop ? "; no policy or client choice explains the loss" : "")
  }

  func write(to ledger: inout QueueLedger, under effects: FaultEffects) {
    ledger.totals[.failedYetDelivered].messages = missing.failed.count
    ledger.totals[.droppedUnacknowledged].messages = missing.dropped.count
    ledger.totals[.lostDeadLetter].messages = missing.lostLetters.count
    let absence = "never reached the dead-letter queue; \(emptied)"
    for passage in missing.handedOver.inPublishOrder {
      ledger.handedOver.add(witness(passage, to: emptiedAt, absence))
    }
    for passage in missing.lostLetters.inPublishOrder {
      let text = "was discarded from \(ledger.description.name) and \(absence)"
      ledger.lostLetters.add(witness(passage, to: emptiedAt, text))
    }
    for passage in missing.failed.inPublishOrder {
      let seenAt = passage.copies.compactMap { $0?.firstSeenAt }.min().map(
        passage.published.rounded)
      let text = "definitely failed, but was delivered"
      ledger.integrity.add(witness(passage, to: seenAt?.instant ?? emptiedAt, text))
    }
    if !missing.lost.isEmpty || !missing.dropped.isEmpty {
      writeLosses(to: &ledger, under: effects)
    }
  }

  /// Reports the messages that were never delivered, and then those that vanished after a requeue.
  /// The witnesses decide whether a queue's losses are documented, so the first loss that nothing
  /// explains always gets one.
  private func writeLosses(to ledger: inout QueueLedger, under effects: FaultEffects) {
    let (queue, rules) = (ledger.description, record.criteria.rules)
    var losses = datedLosses()
    let failures = effects.only(Exemption.documentedLoss.causes, in: record.faults.scope(of: queue))
    let needsCause = rules.mirroredLossesNeedCause && queue.kind == .mirrored
    let causes = needsCause ? record.faults.mirrorFailures : nil
    let safe = causes?.map(replicatedUntil) ?? []
    let unexplained = losses.indices.filter { index in
      let loss = losses[index]
      let (from, to) = (loss.passage.published.invokedAt.instant, loss.date ?? emptiedAt)
      let reaching = causes.map { zip($0, safe).filter { $1 < loss.queuedAt }.map(\.0) }
      return !failures.occur(from: from, to: to)
        || reaching?.explainLoss(in: queue.id, publishedAt: from, goneBy: to) == false
    }
    if needsCause { ledger.undocumentedLosses = unexplained.count }
    let last = record.criteria.witnessLimit - 1
    if let first = unexplained.first, last > 0, first > last,
      losses[first].isRequeued ? rules.mirroredLossesNeedCause : rules.showsUnexplainedLoss
    {
      losses.swapAt(last, first)
    }
    for loss in losses {
      ledger.lost.add(ledger.lost.hasRoom ? witness(of: loss) : nil)
      if loss.isRequeued { continue }
      ledger.undelivered.add(ledger.undelivered.hasRoom ? witness(of: loss) : nil)
    }
  }

  /// Each side of a partition has what was confirmed before it. If the newest of those messages
  /// were delivered, the backlog survived, and the partition cannot have lost an older one.
  private func replicatedUntil(_ failure: MirrorFailure) -> Instant {
    guard failure.cause == .partition, record.header.queues[place].deadLetters == nil else {
      return .always
    }
    let start = failure.from.earlier(by: .seconds(1))
    let hasSurvivor = record.queues[place].messages.contains { number in
      let message = record.messages[Int(number)]
      return message.invokedAt.instant >= start && message.last >= 0
        && message.rounded(message.confirmedAt).instant < failure.from
    }
    return hasSurvivor ? start : .always
  }

  private func datedLosses() -> [Loss] {
    let date = record.criteria.datesLosses ? record.lossDating(in: place) : nil
    let datesRequeues = date != nil && record.criteria.rules.mirroredLossesNeedCause
    return [(missing.lost, false), (missing.dropped, true)].flatMap { passages, isRequeued in
      passages.inPublishOrder.map { passage in
        let returnedAt = passage.copies[0]?.returnedAt.map { $0.instant + Self.transit }
        let known = isRequeued ? (datesRequeues ? returnedAt : nil) : passage.endedAt?.instant
        let queued = known ?? emptiedAt
        let isDated = datesRequeues || !isRequeued
        return Loss(
          passage: passage, isRequeued: isRequeued, queuedAt: queued,
          date: isDated ? date?(queued) : nil)
      }
    }
  }

  private func witness(of loss: Loss) -> Witness {
    var text =
      loss.isRequeued ? "was requeued, then disappeared without an ack" : "was never delivered"
    if let date = loss.date { text += "; later messages had overtaken it by \(date.text)" }
    text += "; \(emptied)"
    if missing.candidates > 0, !loss.isRequeued {
      text +=
        "; \(missing.candidates) confirmed messages are missing, and indeterminate operations may "
        + "have taken \(missing.candidates - missing.lost.count) of them: at least "
        + "\(missing.lost.count) are lost"
    }
    return witness(loss.passage, to: loss.date ?? emptiedAt, text)
  }

  private func witness(_ passage: Passage, to: Instant, _ text: String) -> Witness {
    let (published, message) = (passage.published, passage.published.message)
    let outcome =
      switch published.outcome {
      case .notWritten: "not sent"
      case .returned: "returned"
      case _ where published.flags.contains(.closedInOrder): "followed by an orderly close"
      default: passage.isConfirmed ? "confirmed" : "indeterminate"
      }
    let ended = passage.endedAt.map { ", \(outcome) at \($0.instant.text)," } ?? ""
    let node = record.index.client(message.client)?.node
    return Witness(
      message: message, operations: [OperationID(published.operation)],
      from: published.invokedAt.instant, to: to,
      text: "\(message), published by \(message.client, publishing: message, on: node) at "
        + "\(published.invokedAt.instant.text)\(ended) \(text)")
  }
}
