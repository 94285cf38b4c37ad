import Environment
import Harness
import Operations
import Record

/// Counts the deliveries of every queue, and checks them for integrity, flags and duplicates.
///
/// - A duplicate without the `redelivered` flag is a violation if an earlier delivery also lacked
///   it, or if it was definitely sent after the first one arrived. Otherwise it is undecided.
/// - A delivery is a resurrection if it was definitely sent after a confirmation of emptiness had
///   shown that the ack of its message took effect.
/// - Other deliveries after an ack, and flagged first deliveries, are left to `Repetitions`.
struct DeliveryAudit {
  /// The earlier deliveries of a message that has several.
  private struct Earlier {
    let firstSeenAt: Int64
    var hasUnflagged = false
    /// The first one that was acked or discarded.
    var finish: Int32?
    /// Those that may still be held.
    var open: [Int32] = []
  }

  /// A duplicate that can be decided only once it is known which proofs of emptiness stand.
  private struct Deferred {
    let hold: Int32
    /// The broker sent it after this instant.
    let sentAfter: Int64
    let certainty: SignsOfLife.Certainty
  }

  var ledgers: [QueueLedger]
  let record: HistoryRecord
  private(set) lazy var life = SignsOfLife(record)
  private(set) var repetitions: [Repetition] = []
  private var effects = FaultEffects()
  private var earlier: [Int32: Earlier] = [:]
  private var anomalies: [Int32: UInt16] = [:]
  private var cancels: [Int: CancelledDeliveries] = [:]
  private var overlaps: [HoldOverlap] = []
  private var lateUnflagged: [Int32] = []
  private var afterProofs: [Deferred] = []
  private var afterSettledAcks: [Deferred] = []

  init(_ record: HistoryRecord, ledgers: [QueueLedger]) {
    self.record = record
    self.ledgers = ledgers
  }

  mutating func run(under effects: FaultEffects) {
    self.effects = effects
    for number in 0..<Int32(record.holds.count) { count(number) }
    for hold in lateUnflagged { markUnflagged(hold) }
    refuteProofs()
    decideResurrections()
    decideOverlaps()
    for found in ChannelOrder(record, under: effects, ledgers: &ledgers).violations {
      mark(.outOfOrder, found.hold)
      ledgers[Int(record.holds[Int(found.hold)].queue)].outOfOrder.add(
        found.witness(in: record))
    }
    let finishes = countFinishes()
    var explanation = Repetitions(record, finishes: finishes, under: effects)
    explanation.countExposedAcks(in: &ledgers)
    if !repetitions.isEmpty { explanation.sort(repetitions, life: life, into: &ledgers) }
  }

  private mutating func count(_ number: Int32) {
    let hold = record.holds[Int(number)]
    let queue = Int(hold.queue)
    ledgers[queue].totals.deliveries += 1
    switch hold.end {
    case .held: ledgers[queue].totals.held += 1
    case .abandoned: ledgers[queue].totals.abandoned += 1
    default: ledgers[queue].totals.settled += 1
    }
    if hold.end == .requeued || hold.end == .abandoned && !hold.isOnLostSession {
      ledgers[queue].returns += 1
    }
    if hold.message < 0 || !hold.defects.isEmpty { checkIntegrity(of: number) }
    guard hold.message >= 0 else { return }
    if hold.previous >= 0 || hold.flags.contains(.contested) { ledgers[queue].contestedHolds += 1 }
    if hold.previous >= 0 { return countDuplicate(number) }
    ledgers[queue].totals.firstDeliveries += 1
    if hold.isFlagged { countFlaggedFirst(number) }
    if hold.receivedAt > ledgers[queue].proofs.all.first?.at ?? .max { doubtProofs(by: number) }
  }

  private mutating func checkIntegrity(of number: Int32) {
    let (hold, message) = (record.holds[Int(number)], record.messageID(of: number))
    let (queue, at) = (Int(hold.queue), hold.receivedAt.instant)
    let delivery: WitnessText =
      "was delivered from \(ledgers[queue].description.name) to "
      + "\(record.name(ofSession: hold.session))\(asTag: hold.tag) at \(at.text)"
    if !hold.defects.isEmpty {
      ledgers[queue].totals.corrupt += 1
      let known = message == .foreign ? nil : message
      let what: WitnessText = known.map { "\($0)" } ?? "an unidentifiable message of this run"
      let defects = hold.defects.names.joined(separator: " and ")
      ledgers[queue].integrity.add(
        Witness(
          message: known, from: at, to: at, text: "\(what) \(delivery) with corrupted \(defects)"))
      if known == nil { return ledgers[queue].totals.unrecognised += 1 }
    }
    guard hold.message < 0 else { return }
    let what: WitnessText
    if message == .foreign {
      ledgers[queue].totals.foreign += 1
      what = "a message with no ID from this run"
    } else if let other = record.number(of: message),
      record.messages[Int(other)].invokedAt <= hold.receivedAt
    {
      ledgers[queue].totals.misrouted += 1
      what = "\(message), which was published to another queue,"
    } else {
      ledgers[queue].totals.neverInvoked += 1
      what = "\(message), which was never published,"
    }
    ledgers[queue].integrity.add(
      Witness(message: message, from: at, to: at, text: "\(what) \(delivery)"))
  }

  private mutating func countFlaggedFirst(_ number: Int32) {
    let hold = record.holds[Int(number)]
    let queue = Int(hold.queue)
    ledgers[queue].totals.flaggedFirstDeliveries += 1
    if record.messages[Int(hold.message)].isDeadLetter { return }
    if cancels[queue, default: CancelledDeliveries(of: queue, in: record)].explain(hold) {
      ledgers[queue].cancelledDeliveries += 1
    } else {
      repetitions.append(Repetition(kind: .flaggedFirst, hold: number))
    }
  }

  private mutating func countDuplicate(_ number: Int32) {
    let hold = record.holds[Int(number)]
    let queue = Int(hold.queue)
    ledgers[queue].totals.repeats += 1
    var state = earlier.removeValue(forKey: hold.message) ?? begin(with: hold.previous)
    if state.firstSeenAt >= hold.receivedAt { ledgers[queue].mayHideDeliveries = true }
    if hold.isFlagged {
      mark(.redelivered, number)
    } else if state.hasUnflagged
      || max(record.sentThroughDisturbances(number), leftQueue(hold)) > state.firstSeenAt
    {
      markUnflagged(number, firstSeenAt: state.firstSeenAt)
    } else if record.disturbance.isAfter(hold.receivedAt), hold.roomAfter > state.firstSeenAt {
      lateUnflagged.append(number)
    } else {
      ledgers[queue].totals.undecided += 1
    }
    if let finish = state.finish, record.holds[Int(finish)].endPosition < hold.position {
      countAfterAck(number, finish: finish)
    } else {
      doubtProofs(by: number)
    }
    state.open.removeAll { record.holds[Int($0)].endPosition <= hold.position }
    if !hold.isOnLostSession {
      let found = HoldOverlap.all(of: number, among: state.open, in: record)
      overlaps += found.overlaps
      ledgers[queue].totals.possibleOverlaps += found.uncompared
    }
    add(number, to: &state)
    earlier[hold.message] = state
  }

  /// After when a queue sent a delivery. In a failure, a quorum queue's replica may pass on an old
  /// one after the channel has answered later requests.
  private mutating func leftQueue(_ hold: Hold) -> Int64 {
    let queue = record.header.queues[Int(hold.queue)]
    guard record.criteria.rules.faultsReachChannels, queue.kind == .quorum, hold.isPushed,
      effects.only(.failures, in: EffectScope(consumersOf: queue)).occur(
        between: hold.sentAfter, and: hold.receivedAt)
    else { return life.sent(hold) }
    return hold.sentAfter
  }

  private mutating func begin(with first: Int32) -> Earlier {
    let hold = record.holds[Int(first)]
    ledgers[Int(hold.queue)].totals.duplicated += 1
    var state = Earlier(firstSeenAt: record.messages[Int(hold.message)].rounded(hold.receivedAt))
    add(first, to: &state)
    return state
  }

  private func add(_ number: Int32, to state: inout Earlier) {
    let hold = record.holds[Int(number)]
    if !hold.isFlagged { state.hasUnflagged = true }
    state.open.append(number)
    let finished = state.finish.map { record.holds[Int($0)].endPosition } ?? .max
    if hold.isAcked, hold.endPosition < finished { state.finish = number }
  }

  /// Counts an anomaly of a delivery, and of its message once.
  private mutating func mark(_ anomaly: Anomaly, _ number: Int32) {
    let (hold, bit) = (record.holds[Int(number)], 1 << UInt16(anomaly.rawValue) as UInt16)
    ledgers[Int(hold.queue)].totals[anomaly].deliveries += 1
    guard anomalies[hold.message, default: 0] & bit == 0 else { return }
    anomalies[hold.message, default: 0] |= bit
    ledgers[Int(hold.queue)].totals[anomaly].messages += 1
  }

  private mutating func markUnflagged(_ number: Int32, firstSeenAt: Int64? = nil) {
    let hold = record.holds[Int(number)]
    let since = firstSeenAt ?? earlier[hold.message]?.firstSeenAt
    if record.messages[Int(hold.message)].isDeadLetter {
      mark(.deadLetteredAgain, number)
      return repetitions.append(Repetition(kind: .unflaggedLetter, hold: number, since: since))
    }
    mark(.unflagged, number)
    ledgers[Int(hold.queue)].unflagged.add(
      record.witness(of: hold, since: since, "again without the redelivered flag"))
  }

  private mutating func markAfterAck(_ number: Int32) {
    mark(.deliveredAfterAck, number)
    repetitions.append(Repetition(kind: .afterAck, hold: number))
  }

  /// A confirmed message that arrives after its queue was confirmed empty refutes that.
  private mutating func doubtProofs(by number: Int32) {
    let hold = record.holds[Int(number)]
    let (queue, message) = (Int(hold.queue), record.messages[Int(hold.message)])
    guard message.isConfirmed, case let confirmedAt = message.rounded(message.endedAt),
      ledgers[queue].proofs.contain(after: confirmedAt, before: hold.receivedAt)
    else { return }
    ledgers[queue].proofs.refute(after: confirmedAt, before: life.sent(hold))
    if !hold.isOnLostSession { afterProofs.append(deferring(number)) }
  }

  private mutating func refuteProofs() {
    for deferred in afterProofs {
      let hold = record.holds[Int(deferred.hold)]
      let (queue, message) = (Int(hold.queue), record.messages[Int(hold.message)])
      // A message that may expire, or be taken unseen, may have left by itself.
      guard !record.routes.hasTarget(queue), ledgers[queue].doubt.count == 0 else { continue }
      ledgers[queue].proofs.refute(
        after: message.rounded(message.endedAt), before: deferred.sentAfter)
    }
    for queue in ledgers.indices {
      ledgers[queue].totals.refutedProofs = ledgers[queue].proofs.all.count(where: \.isRefuted)
    }
  }

  /// Nothing is unacked when a queue is confirmed empty. So a delivery to a session that lives on
  /// was sent after any such confirmation that preceded its arrival.
  private mutating func deferring(_ number: Int32) -> Deferred {
    let hold = record.holds[Int(number)]
    let (evidence, certainty) = life.evidence(that: hold.session, outlived: hold.receivedAt)
    let isCalm = record.disturbance.isAfter(hold.receivedAt)
    let isAlive = evidence == .definite || evidence == .ifUndisturbed && isCalm
    let sent = isAlive ? hold.receivedAt : max(life.sent(hold), isCalm ? hold.roomAfter : .min)
    return Deferred(hold: number, sentAfter: sent, certainty: certainty)
  }

  private mutating func countAfterAck(_ number: Int32, finish: Int32) {
    let hold = record.holds[Int(number)]
    guard !hold.isOnLostSession, ackSettled(finish) ?? .max < hold.receivedAt else {
      return markAfterAck(number)
    }
    afterSettledAcks.append(deferring(number))
  }

  private mutating func decideResurrections() {
    for deferred in afterSettledAcks.sorted(by: { $0.certainty < $1.certainty }) {
      let hold = record.holds[Int(deferred.hold)]
      guard let settled = earlier[hold.message]?.finish.flatMap(ackSettled),
        settled < deferred.sentAfter
      else {
        markAfterAck(deferred.hold)
        continue
      }
      mark(.resurrected, deferred.hold)
      ledgers[Int(hold.queue)].resurrected.add(
        record.witness(
          of: hold, since: settled,
          "although it was acked before the queue was confirmed empty at \(settled.instant.text)"))
    }
  }

  /// When an ack or discard had definitely taken effect. For a dead letter, the queues that it came
  /// from must be empty too.
  private func ackSettled(_ finish: Int32) -> Int64? {
    let hold = record.holds[Int(finish)]
    let message = record.messages[Int(hold.message)]
    var bound = Int64.min
    if message.isDeadLetter {
      guard let number = record.number(of: message.message),
        case let published = record.messages[Int(number)], published.endedAt < .max
      else { return nil }
      bound = published.rounded(
        max(published.endedAt, MessageCopy(message, in: record).firstSeenAt))
      for place in record.routes[Int(published.queue)].prefix(while: { $0 != hold.queue }) {
        guard let proof = ledgers[place].proofs.first(after: bound, settlingAcks: true) else {
          return nil
        }
        bound = proof - 1
      }
    }
    return ledgers[Int(hold.queue)].proofs.first(
      after: max(bound, hold.endedAt), settlingAcks: true)
  }

  private mutating func decideOverlaps() {
    if overlaps.isEmpty { return }
    let life = life
    let timeouts = ConsumerTimeouts(in: record, life: life, under: effects)
    let decided = overlaps.map { ($0, $0.decide(in: record, life: life, timeouts: timeouts)) }
    for (overlap, (outcome, _)) in decided.sorted(by: { $0.1.certainty < $1.1.certainty }) {
      let hold = record.holds[Int(overlap.later)]
      let queue = Int(hold.queue)
      switch outcome {
      case .none: break
      case .possible: ledgers[queue].totals.possibleOverlaps += 1
      case .timedOut: ledgers[queue].timedOutHolds += 1
      case .definite where record.messages[Int(hold.message)].isDeadLetter:
        mark(.overlappingHolds, overlap.later)
        repetitions.append(Repetition(kind: .heldLetter, hold: overlap.later))
      case .definite:
        mark(.overlappingHolds, overlap.later)
        ledgers[queue].overlaps.add(
          record.witness(of: hold, "while \(record.name(ofSession: overlap.holder)) held it"))
      }
    }
  }

  /// Counts the first ack or discard of each message, and returns their holds.
  private mutating func countFinishes() -> [Int32] {
    let lastChange = record.timeline.last { entry in
      if case .fault = entry.event.event { true } else { entry.beginsDisturbance }
    }
    var finishes: [Int32] = []
    for (place, queue) in record.queues.enumerated() {
      let lastDelivery = queue.holds.last.map { record.holds[Int($0)].position } ?? 0
      let challenge = max(lastChange?.position ?? 0, queue.lastConsumerLoss, lastDelivery)
      let limit = min(
        challenge, ledgers[place].proofs.all.last(where: \.settlesAcks)?.position ?? 0)
      for number in queue.holds {
        let hold = record.holds[Int(number)]
        guard hold.isAcked, hold.message >= 0 else { continue }
        let isOnly = hold.previous < 0 && record.messages[Int(hold.message)].last == number
        guard isOnly || earlier[hold.message]?.finish == number else { continue }
        finishes.append(number)
        ledgers[place].finished += 1
        if hold.endPosition < limit { ledgers[place].settledAcks += 1 }
      }
    }
    return finishes
  }
}

extension HistoryRecord {
  /// A witness that a delivery happened, followed by what is wrong with it.
  func witness(of hold: Hold, since: Int64? = nil, _ problem: WitnessText) -> Witness {
    let (message, at) = (messages[Int(hold.message)], hold.receivedAt.instant)
    return Witness(
      message: message.message, operations: [OperationID(message.operation)],
      from: since?.instant ?? at, to: at,
      text: "\(message.message) was delivered to \(name(ofSession: hold.session)) at \(at.text) "
        + problem)
  }
}
