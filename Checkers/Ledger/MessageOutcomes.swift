import Environment
import Harness
import Operations
import Record

/// The messages of one queue that need a witness, or an explanation.
struct MissingMessages {
  /// Confirmed, and never delivered.
  var lost: [Passage] = []
  /// Requeued, and then gone without an ack.
  var dropped: [Passage] = []
  /// Discarded, and never delivered from the dead-letter queue.
  var lostLetters: [Passage] = []
  /// Those that at-most-once dead-lettering explains.
  var handedOver: [Passage] = []
  /// Delivered although their publish failed.
  var failed: [Passage] = []
  /// How many are missing if indeterminate operations may have taken some, otherwise 0.
  var candidates = 0

  var unexplained: [Passage] { lost + dropped + lostLetters }
}

/// Gives every publish one outcome.
struct MessageOutcomes {
  private(set) var ledgers: [QueueLedger]
  private let record: HistoryRecord
  /// By queue.
  private var missing: [MissingMessages]

  init(_ record: HistoryRecord, ledgers: [QueueLedger]) {
    self.record = record
    self.ledgers = ledgers
    missing = ledgers.map { _ in MissingMessages() }
  }

  mutating func decide(under effects: FaultEffects, models: FaultModels) {
    let late = Dictionary(record.lateConfirms.map { ($0.message, $0.at.nanoseconds) }) { $1 }
    var unusual: [Int32] = []
    for (number, message) in zip((0 as Int32)..., record.messages) {
      let queue = Int(message.queue)
      if message.isDeadLetter { continue }
      ledgers[queue].totals.attempts += 1
      if message.isConfirmed, message.last >= 0, record.holds[Int(message.last)].isEffect {
        ledgers[queue].totals.confirmed += 1
        ledgers[queue].totals[.delivered] += 1
      } else {
        unusual.append(number)
      }
    }
    unusual.sort { record.messages[Int($0)].message < record.messages[Int($1)].message }
    for number in unusual {
      count(
        Passage(number, confirmedLateAt: late[record.messages[Int(number)].message], in: record))
    }
    countDeadLetters()
    allowDrops(under: effects, models: models)
    for place in ledgers.indices {
      let resends = record.countResends(to: place) { message in
        record.number(of: message).map { record.messages[Int($0)].flags.contains(.received) }
          == true
      }
      (ledgers[place].totals.resent, ledgers[place].totals.duplicatedByResend) = resends
      excuseTaken(from: place)
      for passage in missing[place].unexplained {
        ledgers[passage.path[0]].place(passage.published.message, .lost)
      }
      LossReport(missing[place], of: place, in: record, ledgers: ledgers)
        .write(to: &ledgers[place], under: effects)
    }
  }

  /// As far as the message alone shows it.
  private func fate(of passage: Passage) -> Fate {
    if passage.published.outcome == .notWritten { return .refused }
    if passage.published.outcome == .returned { return .returned }
    if passage.lastHop != nil {
      return !passage.isConfirmed
        ? .recovered : passage.copies[0] == nil ? .deadLettered : .delivered
    }
    if passage.goneAt(by: ledgers) == nil { return .undrained }
    return passage.isConfirmed ? .lost : .vanished
  }

  private mutating func count(_ passage: Passage) {
    let (place, fate) = (passage.path[0], fate(of: passage))
    ledgers[place].totals[fate] += 1
    if passage.lastHop != nil, passage.copies[0] == nil { ledgers[place].totals.movedUnseen += 1 }
    if passage.published.hasFailed {
      if passage.lastHop != nil { missing[place].failed.append(passage) }
      return
    }
    guard passage.isConfirmed else { return ledgers[place].totals.doubtful += 1 }
    ledgers[place].totals.confirmed += 1
    if fate == .undrained {
      ledgers[place].totals.undrainedConfirmed += 1
      ledgers[place].place(passage.published.message, .unaccounted(.notDrained))
    }
    if fate == .lost { missing[place].lost.append(passage) }
    if let hop = passage.lastHop, !passage.isAcked { countUnacked(passage, lastHop: hop) }
  }

  /// Takes a confirmed message that was delivered, and then requeued or discarded.
  private mutating func countUnacked(_ passage: Passage, lastHop hop: Int) {
    let (path, message) = (passage.path, passage.published.message)
    let isGone = passage.goneAt(by: ledgers) != nil
    let mayBeTaken = path.contains {
      ledgers[$0].doubt.count > 0 || ledgers[$0].totals.unrecognised > 0
    }
    if passage.copies[hop]?.finish == nil {
      // A consumer that holds it at the end of the run may still ack it.
      if passage.isHeld { return }
      if !isGone {
        ledgers[path[0]].totals.unreturned += 1
        ledgers[path[0]].place(message, .unaccounted(.notDrained))
      } else if mayBeTaken {
        ledgers[path[0]].totals.untraced += 1
        ledgers[path[0]].place(message, .unaccounted(.possiblyTaken))
      } else {
        missing[path[0]].dropped.append(passage)
      }
    } else if hop + 1 < path.count {
      if !passage.isHeld, !mayBeTaken, isGone {
        return missing[path[hop]].lostLetters.append(passage)
      }
      ledgers[path[hop]].totals.undrainedLetters += 1
      ledgers[path[0]].place(message, .unaccounted(mayBeTaken ? .possiblyTaken : .notDrained))
    }
  }

  private mutating func countDeadLetters() {
    for letter in record.messages where letter.isDeadLetter {
      guard let number = record.number(of: letter.message),
        case let source = Int(record.messages[Int(number)].queue),
        let hop = record.routes.hop(from: source, to: Int(letter.queue))
      else { continue }
      ledgers[Int(letter.queue)].totals.lettersIn += 1
      ledgers[record.routes[source][hop - 1]].totals.lettersOut += 1
    }
  }

  /// Removes the messages that a policy or a client choice explains from the missing ones.
  private mutating func allowDrops(under effects: FaultEffects, models: FaultModels) {
    let criteria = record.criteria
    guard criteria.allowances.contains(where: \.canLose) || !criteria.atMostOnceSources.isEmpty
    else { return allow { criteria.explainedLosses[$1] } }
    for place in ledgers.indices {
      let allowances = record.routes[place].compactMap {
        criteria.allowance(of: record.queues[$0].id)
      }
      ledgers[place].totals.allowsPolicyDrops = allowances.contains { $0.policy.canDrop }
      ledgers[place].totals.allowsClientLosses = allowances.contains { $0.clientsCanLose }
    }
    let (removed, possiblyRemoved) = allowRemovals(under: effects)
    let passages = missing.flatMap(\.unexplained)
    if passages.isEmpty { return }
    let log = DropLog(record, faults: models.drops, under: effects)
    let analysis = DropAnalysis(
      passages.map(missingMessage), removed: removed, log: log, index: record.index,
      routes: record.routes,
      criteria: criteria)
    let unproven = passages.indices.filter { number in
      analysis.exemptions[number] == nil
        ? passages[number].path.count > 1 : !analysis.proven.contains(number)
    }
    let traced = TracedDrops(unproven.map { passages[$0] }, in: record)
    allow { number, message in
      guard let exemption = analysis.exemptions[number], !traced.refutesExemptions(of: message)
      else { return nil }
      let hasEvidence =
        analysis.proven.contains(number)
        || traced.proves(
          exemption, of: message, hasDeadLetterQueue: passages[number].path.count > 1)
      return ExemptionCount(exemption, count: 1, hasEvidence: hasEvidence)
    }
    allowHandovers(in: log, traced: traced)
    if !possiblyRemoved.isEmpty { allow { possiblyRemoved[$1] } }
  }

  /// Returns, by queue, when the messages that an operator removed can have been in it. The
  /// removals without evidence are returned too, since another cause may have some.
  private mutating func allowRemovals(under effects: FaultEffects)
    -> (stays: [[Backlog.Stay]], possible: [MessageID: ExemptionCount])
  {
    var stays = ledgers.map { _ in [Backlog.Stay]() }
    var explained: [MessageID: ExemptionCount] = [:]
    for place in ledgers.indices where !record.queues[place].operations.isEmpty {
      let removals = Removals(of: place, in: record, under: effects)
      let passages = missing[place].unexplained
      let causes = removals.explain(passages)
      if !removals.all.isEmpty { ledgers[place].totals.allowsClientLosses = true }
      let doubtful = passages.filter {
        causes[$0.published.message]?.support ?? .evident < .evident
      }
      let traced = TracedDrops(doubtful, in: record)
      for published in passages.map(\.published) {
        let message = published.message
        guard let cause = causes[message], !traced.refutesExemptions(of: message) else { continue }
        let exemption = cause.removal.exemption
        let hasEvidence =
          cause.support == .evident
          || traced.proves(exemption, of: message, hasDeadLetterQueue: false)
        guard hasEvidence || cause.support == .possible else { continue }
        explained[message] = .init(exemption, count: 1, hasEvidence: hasEvidence)
        stays[place].append(Backlog.Stay(from: published.invokedAt, until: cause.removal.until))
      }
    }
    if !explained.isEmpty { allow { explained[$1].flatMap { $0.hasEvidence ? $0 : nil } } }
    return (stays, explained.filter { !$0.value.hasEvidence })
  }

  private mutating func allowHandovers(in log: DropLog, traced: TracedDrops) {
    var explained: [MessageID: ExemptionCount] = [:]
    for source in record.criteria.atMostOnceSources {
      guard let place = try? record.index.place(of: source.queue) else { continue }
      let ends = record.routes[place].prefix(2).map {
        record.faults.scope(of: ledgers[$0].description)
      }
      let handover = DeadLetterHandover(source: source, between: ends, log: log)
      // What a consumer has received from the dead-letter queue was handed over.
      for passage in missing[place].unexplained where passage.lastHop ?? 0 == 0 {
        let (message, discardedAt) = (missingMessage(passage), passage.copies[0]?.finish?.endedAt)
        guard !traced.refutesExemptions(of: message.message),
          var exemption = handover.explain(message, discardedAt: discardedAt)
        else { continue }
        // The leader's clock dates the drop, so that time can prove a handover but not refute it.
        if let droppedAt = traced.dropTime(of: message.message), discardedAt == nil {
          exemption = handover.explain(message, discardedAt: droppedAt.nanoseconds) ?? exemption
        }
        explained[message.message] = exemption
        missing[place].handedOver.append(passage)
      }
    }
    allow { explained[$1] }
  }

  /// `explain` gets each missing message with its position among all of them.
  private mutating func allow(by explain: (Int, MessageID) -> ExemptionCount?) {
    var allowed: Set<MessageID> = []
    for (number, passage) in missing.flatMap(\.unexplained).enumerated() {
      let (place, message) = (passage.path[0], passage.published.message)
      guard let explained = explain(number, message) else { continue }
      let (exemption, before) = (explained.exemption, fate(of: passage))
      allowed.insert(message)
      ledgers[place].totals[before] -= 1
      ledgers[place].totals[exemption.fate] += 1
      ledgers[place].drops.add(exemption, hasEvidence: explained.hasEvidence)
      ledgers[place].place(message, .init(exemption, hasEvidence: explained.hasEvidence))
      if exemption.fate == .droppedByPolicy {
        ledgers[place].totals.allowsPolicyDrops = true
      } else {
        ledgers[place].totals.allowsClientLosses = true
      }
      if passage.lastHop != nil { ledgers[place].totals.droppedAfterDelivery += 1 }
    }
    for place in missing.indices {
      for list in [\MissingMessages.lost, \.dropped, \.lostLetters] {
        missing[place][keyPath: list].removeAll { allowed.contains($0.published.message) }
      }
    }
  }

  private func missingMessage(_ passage: Passage) -> MissingMessage {
    let confirmedAt = passage.endedAt ?? passage.published.invokedAt
    return MissingMessage(
      message: passage.published.message, invokedAt: passage.published.invokedAt,
      confirmedAt: confirmedAt, goneAt: passage.goneAt(by: ledgers) ?? confirmedAt,
      path: passage.path)
  }

  /// Keeps only as many losses as indeterminate operations cannot have taken.
  private mutating func excuseTaken(from place: Int) {
    let candidates = missing[place].lost
    ledgers[place].totals.takenInDoubt = ledgers[place].doubt.count
    let proofs = candidates.map {
      $0.endedAt.flatMap { ledgers[place].proofs.index(after: $0) } ?? 0
    }
    let loss = SureLoss(
      missingAtProofs: proofs, doubt: ledgers[place].doubt, elsewhere: takenElsewhere(from: place))
    let excused = candidates.count - loss.count
    guard excused > 0 else { return }
    ledgers[place].totals[.lost] -= excused
    ledgers[place].totals[.undrained] += excused
    ledgers[place].totals.undrainedConfirmed += excused
    ledgers[place].totals.excused = excused
    let early = zip(candidates, proofs).filter { $0.1 <= loss.proof }.map(\.0)
    missing[place].lost = Array(early.inPublishOrder.prefix(loss.count))
    missing[place].candidates = loss.missing
    let named = Set(missing[place].lost.map(\.published.message))
    for message in candidates.map(\.published.message) where !named.contains(message) {
      ledgers[place].place(message, .unaccounted(.possiblyTaken))
    }
  }

  /// The most messages that were damaged beyond recognition, or may have been taken from the
  /// dead-letter queues; nil if there is no limit.
  private func takenElsewhere(from place: Int) -> Int? {
    var sum = ledgers[place].totals.unrecognised
    for target in record.routes[place].dropFirst() {
      guard let limit = ledgers[target].doubt.limit else { return nil }
      sum += limit + ledgers[target].totals.unrecognised
    }
    return sum
  }
}

extension [Passage] {
  var inPublishOrder: Self { sorted { $0.published.operation < $1.published.operation } }
}

extension HistoryRecord {
  /// The resends to a queue before a message, and the messages of which more than one attempt was
  /// received; nil unless publishers resend.
  func countResends(
    to queue: Int, before end: Int32 = .max, isReceived: (MessageID) -> Bool
  ) -> (resent: Int?, duplicated: Int) {
    guard let resends else { return (nil, 0) }
    var (resent, duplicated) = (0, 0)
    var copies: [MessageID: Int] = [:]
    for (number, original) in resends where number < end && messages[Int(number)].queue == queue {
      resent += 1
      guard isReceived(messages[Int(number)].message) else { continue }
      let before = copies[original] ?? (isReceived(original) ? 1 : 0)
      copies[original] = before + 1
      if before == 1 { duplicated += 1 }
    }
    return (resent, duplicated)
  }
}
