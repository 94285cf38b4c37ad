import Environment
import Harness
import Operations
import Record

/// Turns the ledger of one queue into one finding for each guarantee.
struct LedgerFindings {
  private(set) var totals: LedgerTotals
  private(set) var findings: [Finding] = []
  private let ledger: QueueLedger
  private let record: HistoryRecord
  private let vacuity: VacuityGuard

  init(
    of place: Int, _ ledger: QueueLedger, _ specified: SpecificationResult?,
    in record: HistoryRecord, vacuity: VacuityGuard, reach: FailureReach
  ) {
    (self.ledger, self.record, self.vacuity, totals) = (ledger, record, vacuity, ledger.totals)
    var resurrections = located(.noResurrection, ledger.resurrected + unexplained(.afterAck), reach)
    var lostAcks = ledger.lostAcks
    if resurrections.count == 0, let found = specified?.resurrections, found.count > 0 {
      (resurrections, lostAcks) = (found, 0)
    }
    var reorderings = located(.channelOrder, ledger.outOfOrder, reach)
    if reorderings.count == 0, let found = specified?.flaggedReorderings, found.count > 0 {
      reorderings = found
      totals[.outOfOrder].messages = found.count
      totals[.outOfOrder].deliveries = found.count
    }
    findings = [
      atLeastOnce(reach), deadLetters(reach), integrity(reach), flaggedRedelivery(place, reach),
      finding(
        .noResurrection, resurrections, untested: unsettledReason, doubt: unsettledDoubt,
        exercises: [Exercise(.settledAcks, ledger.settledAcks)], exempting: (.lostAck, lostAcks)),
      exclusiveHold(reach), channelOrder(reorderings),
    ].compactMap(\.self)
  }

  private func atLeastOnce(_ reach: FailureReach) -> Finding {
    // Elsewhere a lost dead letter is a violation of `dead-letters`, which the plan asks for.
    let isAtMostOnce = record.criteria.atMostOnceSources.contains { $0.queue == totals.queue }
    var found = finding(
      .atLeastOnce,
      located(.atLeastOnce, isAtMostOnce ? ledger.lost + ledger.lostLetters : ledger.lost, reach),
      confirmed: totals.confirmed, doubt: undrainedDoubt,
      exercises: [Exercise(.confirmedMessages, totals.confirmed)])
    found.undocumentedLosses = ledger.undocumentedLosses
    return found.exempting(ledger.drops, under: record.criteria.rules)
  }

  private func deadLetters(_ reach: FailureReach) -> Finding? {
    guard Guarantee.deadLetters.applies(to: ledger.description) else { return nil }
    let letters = totals.lettersOut + totals.undrainedLetters + totals.undrainedConfirmed
    return finding(
      .deadLetters,
      located(.deadLetters, ledger.undelivered + ledger.lostLetters + ledger.handedOver, reach),
      untested: letters > 0 ? nil : "no message of the queue expired or was discarded",
      doubt: undrainedDoubt, exercises: [Exercise(.deadLetters, letters)])
  }

  private func integrity(_ reach: FailureReach) -> Finding {
    // Nobody consumes a delay queue, whose messages arrive as dead letters.
    let hasOnlyLetters = totals.deliveries == 0 && record.criteria.rules.countsDeliveredLetters
    let deliveries = hasOnlyLetters ? totals.lettersOut : totals.deliveries
    return finding(
      .integrity, located(.integrity, ledger.integrity, reach),
      untested: deliveries > 0 ? nil : "nothing was delivered",
      exercises: [Exercise(.deliveries, deliveries)])
  }

  private func flaggedRedelivery(_ place: Int, _ reach: FailureReach) -> Finding {
    let repeats = Exercise(.repeats, totals.repeats)
    let returns = Exercise(.deliveriesGivenBack, ledger.returns)
    var log = ledger.unflagged + unexplained(.unflaggedLetter)
    if case let flagged = unexplained(.flaggedFirst), flagged.count > 0, !mayHideDeliveries(place) {
      log.add(flagged)
    }
    return finding(
      .flaggedRedelivery, located(.flaggedRedelivery, log, reach),
      untested: repeats.count + returns.count > 0
        ? nil : "no message was redelivered, requeued or held by a lost session",
      doubt: flagDoubt, exercises: repeats.count > 0 ? [repeats, returns] : [returns, repeats],
      exempting: (.cancelledConsumer, ledger.cancelledDeliveries))
  }

  /// Whether a message may have had a delivery that the history lacks, or lists second.
  private func mayHideDeliveries(_ place: Int) -> Bool {
    if ledger.mayHideDeliveries || totals.unrecognised + totals.foreign + totals.undecided > 0 {
      return true
    }
    var subscribed: Set<Int32> = []
    return record.requests.contains { request in
      switch request.kind {
      case .get:
        return request.outcome == .indeterminate || request.isIndeterminate && request.session >= 0
      case .take, .drain: return request.queue == place
      case _ where request.session < 0: return false
      // The broker has ended the earlier consumer, and nobody read what was on its way to that.
      case .consume: return !subscribed.insert(request.session).inserted && request.queue == place
      case .cancel:
        subscribed.remove(request.session)
        return !record.criteria.rules.boundsCancels && request.queue == place
      }
    }
  }

  private func exclusiveHold(_ reach: FailureReach) -> Finding {
    finding(
      .exclusiveHold, located(.exclusiveHold, ledger.overlaps + unexplained(.heldLetter), reach),
      untested: ledger.contestedHolds > 0
        ? nil : "no message was redelivered, and no two sessions consumed concurrently",
      doubt: overlapDoubt, exercises: [Exercise(.holdsThatCouldOverlap, ledger.contestedHolds)],
      exempting: (.consumerTimeout, ledger.timedOutHolds))
  }

  private func channelOrder(_ log: ViolationLog) -> Finding {
    let ordersLetters = record.queues.indices.contains(where: record.ordersDeadLetters)
    return finding(
      .channelOrder, log, confirmed: ordersLetters ? nil : totals.confirmed,
      untested: ledger.orderedPairs > 0
        ? record.criteria.untestedReason(
          unjudged: ledger.unorderedLetters, of: ledger.unorderedLetters + ledger.orderedPairs,
          "dead letters were published before a disturbance had ended, which can reorder them")
        : "no session received two messages from the same publishing session as first deliveries",
      exercises: [Exercise(.orderedPairs, ledger.orderedPairs)])
  }

  private func unexplained(_ kind: Repetition.Kind) -> ViolationLog {
    ledger.unexplained[kind] ?? ViolationLog(limit: record.criteria.witnessLimit)
  }

  /// By default the dead letters count as confirmed, since their queue may have no publishers.
  private func finding(
    _ guarantee: Guarantee, _ log: ViolationLog, confirmed: Int? = nil, untested: String? = nil,
    doubt: String? = nil, exercises: [Exercise], exempting exempt: (Exemption, count: Int)? = nil
  ) -> Finding {
    let judgement = vacuity.judge(
      violations: log.count, confirmed: confirmed ?? totals.confirmed + totals.lettersIn,
      // What is in doubt is unknown, however little of it there was.
      exercises: doubt == nil ? exercises : [], untested: untested, doubt: doubt)
    return Finding(
      guarantee: guarantee, queue: totals.queue, judgement: judgement, violations: log.count,
      witnesses: log.witnesses, exercises: exercises
    ).exempting(
      exempt.map { [ExemptionCount($0.0, count: $0.count, hasEvidence: true)] } ?? [],
      under: record.criteria.rules)
  }

  /// Marks the witnesses whose message no failure reached, from its publish on.
  private func located(_ guarantee: Guarantee, _ log: ViolationLog, _ reach: FailureReach)
    -> ViolationLog
  {
    if log.count == 0 { return log }
    let queue = ledger.description
    // Dead letters depend on other queues, and any delay can cause a consumer timeout. A holder's
    // session can have ended without its client noticing.
    let isExposed =
      record.index.receivesDeadLetters(queue.id) || guarantee == .exclusiveHold
      || record.criteria.consumerTimeouts[queue.id] != nil
    var failures =
      isExposed ? reach.effects(on: queue).only(.disturbances) : reach.failures(of: queue)
    if guarantee == .noResurrection, queue.kind == .plain, !isExposed,
      record.criteria.rules.faultsReachChannels
    {
      // `Repetitions` has excused the acks that a partition reached, and none restarts the queue.
      failures.incidents.removeAll { $0.effect == .linkCut }
    }
    var log = log
    for (place, witness) in log.witnesses.enumerated() {
      guard let number = witness.message.flatMap(record.number) else { continue }
      log.witnesses[place].isOutsideFailures = !failures.occur(
        from: record.messages[Int(number)].invokedAt.instant, to: witness.to)
    }
    return log
  }

  private var undrainedDoubt: String? {
    let excused = totals.excused
    let unproved = totals.undrainedConfirmed - excused
    var doubts: [String] = []
    if unproved > 0 {
      let also = ledger.description.deadLetters == nil ? "" : ", or its dead-letter queue,"
      doubts.append(
        "\(unproved, "confirmed message was", "confirmed messages were") not delivered and the "
          + "queue\(also) was not confirmed empty afterwards")
    }
    if excused > 0 {
      doubts.append(
        "\(excused, "confirmed message was", "confirmed messages were") not delivered and may have "
          + "been taken by indeterminate operations"
          + (totals.unrecognised > 0 ? ", or corrupted beyond recognition" : ""))
    }
    if totals.unreturned > 0 {
      doubts.append(
        "\(totals.unreturned, "confirmed message was", "confirmed messages were") requeued "
          + "and never redelivered, and the queue was not confirmed empty afterwards")
    }
    if totals.undrainedLetters > 0 {
      doubts.append(
        "\(totals.undrainedLetters, "message was", "messages were") discarded and not "
          + "delivered from the dead-letter queue, but the loss is not certain")
    }
    if totals.untraced > 0 {
      doubts.append(
        "\(totals.untraced, "confirmed message was", "confirmed messages were") requeued and "
          + "never redelivered, and may have been taken by indeterminate operations")
    }
    return doubts.isEmpty ? nil : doubts.joined(separator: "; ")
  }

  private var unsettledDoubt: String? {
    if ledger.proofs.settleAcks { return nil }
    return ledger.proofs.all.contains(where: \.settlesAcks)
      ? "no ack is known to have taken effect: messages arrived after each empty poll"
      : "no ack is known to have taken effect: the queue was not confirmed empty"
  }

  private var unsettledReason: String? {
    guard ledger.proofs.settleAcks else { return nil }
    guard ledger.settledAcks == 0 else {
      return record.criteria.untestedReason(
        unjudged: ledger.exposedAcks, of: ledger.finished,
        "acks can have been lost in a failure")
    }
    return "nothing happened after an ack that could have brought the message back"
  }

  private var flagDoubt: String? {
    let count = totals.undecided
    if count == 0 { return nil }
    return
      "\(count, "duplicate delivery", "duplicate deliveries") had no redelivered flag, but may "
      + "have been sent before the other delivery"
  }

  private var overlapDoubt: String? {
    let count = totals.possibleOverlaps
    if count == 0 { return nil }
    return
      "two sessions held the same message \(count, "time"), but the broker may already have closed "
      + "one of them"
  }
}
