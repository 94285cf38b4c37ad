import Environment
import Harness
import Operations

/// Accounts for every message of a stream after its final reads.
///
/// Retention explains a missing message only if a reader found it below the replica's first offset,
/// and the limits allowed its removal. If nobody read it, its offset is not known: the result is
/// unknown if there is room for it among the removed offsets that nobody read, and a loss
/// otherwise.
struct StreamAudit {
  private typealias Message = StreamLog.Message

  private(set) var totals: LedgerTotals
  private(set) var account: QueueAccount
  private let log: StreamLog
  /// Nil under earlier rules, which accepted every duplicate.
  private let explainsResend: ((ClosedRange<Instant>) -> Bool)?
  private let drainBegan: Instant?
  private let allowance: QueueAllowance?
  /// The final reads that reached the end.
  private let finals: [(bit: UInt32, read: StreamLog.FinalRead, end: Instant)]
  /// The offsets that nobody read and that a replica may have removed, in order.
  private var unread: [Int] = []
  private var losses: ViolationLog
  private var reorderings: ViolationLog
  private var skips: ViolationLog
  private var damage: ViolationLog
  private var orderedPairs = 0
  private var exemptions: [ExemptionCount] = []

  init(
    _ log: StreamLog, resends: ((MessageID) -> Bool) -> (resent: Int?, duplicated: Int),
    causes: FaultView, drainBegan: Instant?,
    criteria: Criteria
  ) {
    self.log = log
    // A channel resends its unconfirmed publishes when the stream gets a new writer.
    let failures = causes.effects.only(.failures, in: EffectScope(type: .stream, queue: log.queue))
    explainsResend =
      criteria.rules.checksStreamDuplicates
      ? { failures.occur(from: $0.lowerBound, to: $0.upperBound) } : nil
    self.drainBegan = drainBegan
    account = QueueAccount(queue: log.queue)
    (totals, damage) = (log.totals, log.damage)
    allowance = criteria.allowance(of: log.queue)
    losses = ViolationLog(limit: criteria.witnessLimit)
    (reorderings, skips) = (losses, losses)
    finals = log.finalReads.enumerated().compactMap { index, read in
      read.endedAt.map { (1 << UInt32(index), read, $0) }
    }
    let removed = finals.map(\.read.first).max() ?? log.entries.count
    if allowance?.retention != nil {
      unread = log.entries.indices.prefix(removed).filter { log.entries[$0] < 0 }
    }
    var session: [Message] = []
    log.pages.forEachPage { _, first in
      for message in log.messages[first..<first + MessagePages.pageSize]
      where message.state != .unused && message.state != .marker {
        if message.state != .refused, message.session != session.last?.session {
          audit(session)
          session.removeAll(keepingCapacity: true)
        }
        if message.state == .refused { audit([message]) } else { session.append(message) }
      }
    }
    audit(session)
    for gap in log.gaps { check(gap, removed: removed) }
    totals.firstDeliveries =
      totals[.delivered] + totals[.recovered] + totals[.failedYetDelivered].messages
    totals[.unflagged].messages = totals.duplicated
    totals[.unflagged].deliveries = totals.repeats
    totals.deliveries = totals.firstDeliveries + totals.repeats + totals.phantoms
    totals.settled = totals.deliveries
    account.confirms = totals.confirmed + log.confirmedMarkers
    account.delivered = totals.confirmed - account.missing.count

    (totals.resent, totals.duplicatedByResend) = resends { message in
      log.pages.place(of: message).map { log.messages[$0].copies > 0 } ?? false
    }
  }

  /// Takes the messages of one channel in publish order.
  private mutating func audit(_ messages: [Message]) {
    var previous: Message?
    // The offsets between which the message belongs, if its channel's order holds.
    var (low, next) = (-1, 0)
    for (place, message) in messages.enumerated() {
      totals.attempts += 1
      if message.copies > 1 {
        totals.duplicated += 1
        totals.repeats += Int(message.copies) - 1
        checkDuplicate(message)
      }
      guard message.state == .confirmed else {
        count(unconfirmed: message)
        continue
      }
      totals.confirmed += 1
      next = max(next, place + 1)
      while next < messages.count, messages[next].copies == 0 || messages[next].state != .confirmed
      { next += 1 }
      let high = next < messages.count ? Int(messages[next].offset) : .max
      let room = firstUnread(after: low).flatMap { $0 < high ? $0 : nil }
      let lostBefore = losses.count
      count(
        confirmed: message, possibleOffset: room,
        overtakenAt: next < messages.count ? messages[next].publishedAt : nil)
      // A truncated log reuses its offsets, so a lost message has no place in the order.
      if losses.count > lostBefore { continue }
      // After a leader change RabbitMQ appends a message again, and only that copy may be left.
      if let room, message.copies == 0 || message.offset > high {
        low = room
        continue
      }
      guard message.copies > 0 else { continue }
      if let previous { checkOrder(previous, message) }
      (previous, low) = (message, Int(message.offset))
    }
  }

  private func firstUnread(after offset: Int) -> Int? {
    unread[unread.firstPlace { $0 <= offset }...].first
  }

  private mutating func checkDuplicate(_ message: Message) {
    let end = message.state == .confirmed ? message.confirmedAt : Instant(nanoseconds: .max)
    guard explainsResend?(message.publishedAt...end) == false else { return }
    damage.add(
      Witness(
        message: message.id, from: message.publishedAt, to: message.confirmedAt,
        text: "\(message.id) is stored \(Int(message.copies)) times, first at offset "
          + "\(Int(message.offset)); no failure or leader change explains the duplicate"))
  }

  private mutating func checkOrder(_ earlier: Message, _ later: Message) {
    orderedPairs += 1
    guard later.offset < earlier.offset else { return }
    totals[.outOfOrder].messages += 1
    reorderings.add(
      Witness(
        message: later.id, from: earlier.publishedAt, to: later.publishedAt,
        text:
          "\(later.id) is at offset \(Int(later.offset)), before \(earlier.id) at "
          + "\(Int(earlier.offset)), which its channel published first"
      ))
  }

  private mutating func count(unconfirmed message: Message) {
    if message.state == .indeterminate {
      totals.doubtful += 1
      totals[message.copies > 0 ? Fate.recovered : finals.isEmpty ? .undrained : .vanished] += 1
      return
    }
    totals[message.state == .returned ? Fate.returned : .refused] += 1
    guard message.copies > 0 else { return }
    totals[.failedYetDelivered].messages += 1
    damage.add(
      Witness(
        message: message.id, from: message.publishedAt, to: message.publishedAt,
        text: "\(message.id) is at offset \(Int(message.offset)), but its publish failed"))
  }

  /// A message that nobody read was gone when the next of its channel was published and stored, so
  /// no later fault can excuse it.
  private mutating func count(
    confirmed message: Message, possibleOffset: Int?, overtakenAt: Instant?
  ) {
    let wasRead = message.copies > 0
    var wasRemoved = false
    // A message that is confirmed in the drain may follow the markers.
    let isEarly = drainBegan.map { message.confirmedAt <= $0 + .milliseconds(1) } ?? true
    for (bit, read, end) in finals
    where message.finalReads & bit == 0 && (isEarly || message.confirmedAt < read.horizon) {
      if let offset = wasRead ? Int(message.offset) : possibleOffset, offset < read.first,
        !wasRead || log.messages[Int(log.entries[offset])].id == message.id,
        mayRemove(message, offset, at: end, length: log.entries.count)
      {
        wasRemoved = true
        continue
      }
      totals[wasRead ? Fate.delivered : .lost] += 1
      if wasRead { totals[.droppedUnacknowledged].messages += 1 }
      account.missing.append(.init(message.id, .lost))
      let history = wasRead ? "it was read at offset \(message.offset)" : "no reader received it"
      return losses.add(
        Witness(
          message: message.id, from: message.publishedAt, to: wasRead ? end : overtakenAt ?? end,
          text:
            "\(message.id) was confirmed, but the log on \(read.node) lacks it; \(history)"),
        distinguishedBy: log.powerLosses
      )
    }
    if wasRemoved { exemptions.add(.streamRetention, hasEvidence: wasRead) }
    totals[wasRead ? Fate.delivered : .undrained] += 1
    if wasRead { return }
    totals.undrainedConfirmed += 1
    account.missing.append(
      .init(message.id, .unaccounted(wasRemoved ? .possiblyDropped(.streamRetention) : .notDrained))
    )
  }

  private func mayRemove(_ message: Message, _ offset: Int, at now: Instant, length: Int) -> Bool {
    guard let allowance, let retention = allowance.retention else { return false }
    return retention.mayRemove(
      offset: offset, age: now - message.publishedAt + allowance.clockSkew, length: length)
  }

  private mutating func check(_ gap: StreamLog.Gap, removed: Int) {
    guard
      let offset = gap.offsets.clamped(to: log.entries.indices).last(where: { log.entries[$0] >= 0 }
      )
    else { return }
    let message = log.messages[Int(log.entries[offset])]
    if gap.fitsRetention, offset < removed,
      mayRemove(message, offset, at: gap.at, length: gap.length)
    {
      return
    }
    skips.add(
      Witness(
        message: message.id, from: message.publishedAt, to: gap.at,
        text: """
          reader \(gap.reader.client.description) on \(gap.reader.node) expected offset \
          \(gap.offsets.lowerBound) but received \(gap.offsets.upperBound); offset \(offset) holds \
          \(message.id)
          """
      ), distinguishedBy: log.powerLosses)
  }

  /// `nodes` are those that must have had a final read.
  func findings(_ vacuity: VacuityGuard, nodes: [NodeID]) -> [Finding] {
    func finding(
      _ guarantee: Guarantee, _ found: ViolationLog, _ exercise: Exercise, doubt: String? = nil
    ) -> Finding {
      vacuity.finding(
        guarantee, of: log.queue, found, confirmed: totals.confirmed, exercises: [exercise],
        doubt: doubt)
    }
    let unfinished = nodes.first { node in !finals.contains { $0.read.node == node } }
    let doubt =
      unfinished.map { "the log on \($0) was not read to its end" }
      ?? (finals.isEmpty ? "no log was read to its end" : nil)
    return [
      finding(.atLeastOnce, losses, Exercise(.confirmedMessages, totals.confirmed), doubt: doubt)
        .exempting(exemptions, under: Rules()),
      finding(.integrity, damage, Exercise(.deliveries, log.reads)),
      finding(.channelOrder, reorderings, Exercise(.orderedPairs, orderedPairs)),
      finding(.stableOffsets, log.conflicts, Exercise(.deliveries, log.rereads), doubt: doubt),
      finding(.noSkips, skips, Exercise(.deliveries, log.reads), doubt: doubt),
    ]
  }
}
