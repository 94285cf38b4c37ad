import Environment
import Harness
import Operations

extension Ledger {
  /// One finding a guarantee for a queue whose totals are complete.
  func findings(of queue: QueueLedger) -> [Finding] {
    // A queue of dead letters need not have publishers of its own.
    let received = queue.totals.confirmed + queue.totals.lettersIn
    let exercise = queue.exercise
    let totals = queue.totals
    var losses = queue.lost
    // Elsewhere a lost dead letter is a violation of `dead-letters`, which the plan asks for.
    if criteria.atMostOnceSources.contains(where: { $0.queue == queue.description.id }) {
      losses.add(queue.lostLetters)
    }
    var atLeastOnce = finding(
      .atLeastOnce, of: queue, losses, doubt: undrainedDoubt(of: queue),
      exercises: [Exercise(.confirmedMessages, totals.confirmed)])
    atLeastOnce.undocumentedLosses = queue.undocumentedLosses
    return [
      atLeastOnce.exempting(queue.drops, under: criteria.rules),
      deadLetters(of: queue),
      finding(
        .integrity, of: queue, queue.integrity, confirmed: received,
        untested: totals.deliveries > 0 ? nil : "nothing was delivered",
        exercises: [Exercise(.deliveries, totals.deliveries)]),
      flaggedRedelivery(of: queue, confirmed: received),
      finding(
        .noResurrection, of: queue,
        sum(queue.resurrected, unexcused(queue.deliveredAfterAck, .afterAck, of: queue)),
        confirmed: received, untested: unsettledReason(of: queue),
        doubt: unsettledDoubt(of: queue), exercises: [Exercise(.settledAcks, exercise.settledAcks)]
      ).exempting(
        [ExemptionCount(.lostAck, count: queue.lostAcks, hasEvidence: true)],
        under: criteria.rules),
      exclusiveHold(of: queue, confirmed: received),
      finding(
        .channelOrder, of: queue, queue.outOfOrder, confirmed: letterOrder == nil ? nil : received,
        untested: exercise.orderedPairs > 0
          ? criteria.untestedReason(
            unjudged: queue.unorderedLetters, of: queue.unorderedLetters + exercise.orderedPairs,
            "dead letters were published before a disturbance had ended, which can reorder them")
          : "no session received two messages from the same publishing session as first deliveries",
        exercises: [Exercise(.orderedPairs, exercise.orderedPairs)]),
    ].compactMap { $0 }
  }

  /// Marks the witnesses whose message no failure reached, from its publish on.
  func locatingFailures(in findings: [Finding], of queue: QueueDescription, _ reach: FailureReach)
    -> [Finding]
  {
    let effects = reach.effects(on: queue)
    // Dead letters depend on other queues, and any delay can cause a consumer timeout.
    let isExposed =
      index.receivesDeadLetters(queue.id) || criteria.consumerTimeouts[queue.id] != nil
    let failures =
      isExposed ? effects.only(.disturbances) : reach.failures(of: queue)
    return findings.map { finding in
      var finding = finding
      // A holder's session can have ended without its client noticing.
      let failures = finding.guarantee == .exclusiveHold ? effects.only(.disturbances) : failures
      for (place, witness) in finding.witnesses.enumerated() {
        guard let slot = witness.message.flatMap({ messages.slot(of: $0) }) else { continue }
        finding.witnesses[place].isOutsideFailures = !failures.occur(
          between: messages[slot].invokedAt, and: witness.to.nanoseconds)
      }
      return finding
    }
  }

  private func flaggedRedelivery(of queue: QueueLedger, confirmed: Int) -> Finding {
    let repeats = Exercise(.repeats, queue.totals.repeats)
    let returns = Exercise(.deliveriesGivenBack, queue.exercise.returns)
    let letters = unexcused(queue.repeatedLetters, .unflaggedLetter, of: queue)
    return finding(
      .flaggedRedelivery, of: queue, sum(sum(queue.unflagged, letters), baselessFlags(of: queue)),
      confirmed: confirmed,
      untested: repeats.count + returns.count > 0
        ? nil : "no message was redelivered, requeued or held by a lost session",
      doubt: flagDoubt(of: queue),
      exercises: repeats.count > 0 ? [repeats, returns] : [returns, repeats]
    ).exempting(
      [ExemptionCount(.cancelledConsumer, count: queue.cancels.explained, hasEvidence: true)],
      under: criteria.rules)
  }

  /// First deliveries that were flagged although nobody can have got the message before: no
  /// failure or lost session explains them, every get was answered, nothing came that may have been
  /// any message, and nothing that came later may have been sent first.
  private func baselessFlags(of queue: QueueLedger) -> ViolationLog {
    let isHidden =
      queue.mayHideDeliveries || hasUnseenGets
      || queue.totals.unrecognised + queue.totals.foreign + queue.totals.undecided > 0
    if isHidden || !isOver { return ViolationLog(limit: 0) }
    if disturbance.isNone, !wasSessionLost { return queue.flaggedFirst }
    return queue.unexplained[.flaggedFirst] ?? ViolationLog(limit: 0)
  }

  private var hasUnseenGets: Bool {
    !unwrittenGets.isEmpty || (0..<sessions.count).contains { !sessions[$0].unseen.isEmpty }
  }

  private func exclusiveHold(of queue: QueueLedger, confirmed: Int) -> Finding {
    let holds = queue.exercise.holds
    return finding(
      .exclusiveHold, of: queue,
      sum(queue.overlaps, unexcused(queue.letterOverlaps, .heldLetter, of: queue)),
      confirmed: confirmed,
      untested: holds > 0
        ? nil : "no message was redelivered, and no two sessions consumed concurrently",
      doubt: overlapDoubt(of: queue), exercises: [Exercise(.holdsThatCouldOverlap, holds)]
    ).exempting(
      [ExemptionCount(.consumerTimeout, count: queue.timedOutHolds, hasEvidence: true)],
      under: criteria.rules)
  }

  private func finding(
    _ guarantee: Guarantee, of queue: QueueLedger, _ log: ViolationLog, confirmed: Int? = nil,
    untested: String? = nil, doubt: String? = nil, exercises: [Exercise]
  ) -> Finding {
    Finding(
      guarantee: guarantee, queue: queue.description.id,
      judgement: vacuity.judge(
        violations: log.count, confirmed: confirmed ?? queue.totals.confirmed,
        // What is in doubt is unknown, however little of it there was.
        exercises: doubt == nil ? exercises : [], untested: untested, doubt: doubt),
      violations: log.count, witnesses: log.witnesses, exercises: exercises)
  }

  private func sum(_ first: ViolationLog, _ second: ViolationLog) -> ViolationLog {
    var log = first
    log.add(second)
    return log
  }

  var isUndisturbed: Bool { disturbance.isNone && !disturbance.wasConsumerLost && !wasSessionLost }

  /// Those of `all` that nothing explains. A history that ends early may lack the explanation.
  private func unexcused(
    _ all: ViolationLog, _ kind: Repetition.Kind, of queue: QueueLedger
  ) -> ViolationLog {
    if disturbance.isNone, !disturbance.wasConsumerLost, isOver { return all }
    return queue.unexplained[kind] ?? ViolationLog(limit: 0)
  }

  private func deadLetters(of queue: QueueLedger) -> Finding? {
    guard Guarantee.deadLetters.applies(to: queue.description) else { return nil }
    let totals = queue.totals
    let letters =
      totals.lettersOut + totals.undrainedLetters + totals.undrainedConfirmed
    return finding(
      .deadLetters, of: queue, sum(sum(queue.undelivered, queue.lostLetters), queue.handedOver),
      confirmed: queue.totals.confirmed + queue.totals.lettersIn,
      untested: letters > 0 ? nil : "no message of the queue expired or was discarded",
      doubt: undrainedDoubt(of: queue), exercises: [Exercise(.deadLetters, letters)])
  }

  private func undrainedDoubt(of queue: QueueLedger) -> String? {
    let excused = queue.totals.excused
    let unproved = queue.totals.undrainedConfirmed - excused
    var doubts: [String] = []
    if unproved > 0 {
      let also = queue.description.deadLetters == nil ? "" : ", or its dead-letter queue,"
      doubts.append(
        "\(unproved, "confirmed message was", "confirmed messages were") not delivered and the "
          + "queue\(also) was not confirmed empty afterwards")
    }
    if excused > 0 {
      doubts.append(
        "\(excused, "confirmed message was", "confirmed messages were") not delivered and may have "
          + "been taken by indeterminate operations"
          + (queue.totals.unrecognised > 0 ? ", or corrupted beyond recognition" : ""))
    }
    if queue.totals.unreturned > 0 {
      doubts.append(
        "\(queue.totals.unreturned, "confirmed message was", "confirmed messages were") requeued "
          + "and never redelivered, and the queue was not confirmed empty afterwards")
    }
    if queue.totals.undrainedLetters > 0 {
      doubts.append(
        "\(queue.totals.undrainedLetters, "message was", "messages were") discarded and not "
          + "delivered from the dead-letter queue, but the loss is not certain")
    }
    if queue.totals.untraced > 0 {
      doubts.append(
        "\(queue.totals.untraced, "confirmed message was", "confirmed messages were") requeued and "
          + "never redelivered, and may have been taken by indeterminate operations")
    }
    return doubts.isEmpty ? nil : doubts.joined(separator: "; ")
  }

  private func unsettledDoubt(of queue: QueueLedger) -> String? {
    if queue.settlesAcks { return nil }
    return queue.proofs.contains { $0.isSettling }
      ? "no ack is known to have taken effect: messages arrived after each empty poll"
      : "no ack is known to have taken effect: the queue was not confirmed empty"
  }

  private func unsettledReason(of queue: QueueLedger) -> String? {
    guard queue.settlesAcks else { return nil }
    guard queue.exercise.settledAcks == 0 else {
      return criteria.untestedReason(
        unjudged: queue.exposedAcks, of: queue.exercise.finished,
        "acks can have been lost in a failure")
    }
    return "nothing happened after an ack that could have brought the message back"
  }

  private func flagDoubt(of queue: QueueLedger) -> String? {
    let count = queue.totals.undecided
    if count == 0 { return nil }
    return
      "\(count, "duplicate delivery", "duplicate deliveries") had no redelivered flag, but may "
      + "have been sent before the other delivery"
  }

  private func overlapDoubt(of queue: QueueLedger) -> String? {
    let count = queue.totals.possibleOverlaps
    if count == 0 { return nil }
    return
      "two sessions held the same message \(count, "time"), but the broker may already have closed "
      + "one of them"
  }
}
