import Environment
import Harness
import Operations

extension Ledger {
  /// The most holders of one message with which a further one is compared.
  private static let mostHolders = 64

  /// One receipt of a message of this run, on its way through the judgements.
  private struct Arrival {
    var receipt: Receipt
    var slot: MessageSlot
    var queue: Int
    var session: Int
    var at: Instant
    var isFirst: Bool
  }

  /// Takes a delivery; for a get `asked` is when it was invoked.
  mutating func receive(
    _ receipt: Receipt, from queue: Int, at: Instant, asked: Instant? = nil
  ) throws(CheckerFailure) {
    let session = try sessions.place(of: receipt.session)
    queues[queue].totals.deliveries += 1
    queues[queue].exercise.challenge()
    join(session, queue)
    let published = messages.slot(of: receipt.message)
    if !receipt.defects.isEmpty { countCorrupt(receipt, from: queue, at: at) }
    date(session, published: published, asked: asked, at: at)
    var slot: MessageSlot?
    if let published {
      slot = try self.slot(of: receipt.message, publishedAs: published, in: queue)
    }
    if let slot {
      take(
        Arrival(
          receipt: receipt, slot: slot, queue: queue, session: session, at: at,
          isFirst: !messages[slot].flags.contains(.seen)))
    } else if receipt.message == .foreign, !receipt.defects.isEmpty {
      queues[queue].totals.unrecognised += 1
    } else {
      countPhantom(receipt, from: queue, isMisrouted: published != nil, at: at)
    }
    // What comes on a session that was lost is held by nobody; delivery-protocol tells of it.
    if sessions[session].isLost {
      queues[queue].totals.abandoned += 1
    } else {
      sessions[session].held.append(
        HeldTag(tag: receipt.tag, slot: slot ?? .none, queue: queue))
    }
  }

  /// Notes that a session gets messages from a queue, or asks for them.
  mutating func join(_ session: Int, _ queue: Int) {
    guard !sessions[session].isLost, !sessions[session].sources.contains(UInt16(queue)) else {
      return
    }
    sessions[session].sources.append(UInt16(queue))
    queues[queue].consumers += 1
  }

  /// Notes since when the broker can have sent what a session receives.
  private mutating func date(
    _ session: Int, published: MessageSlot?, asked: Instant?, at: Instant
  ) {
    let publishedAt = published.map { messages[$0].invokedAt } ?? .min
    if let asked {
      _ = sessions[session].sending.fetch(
        invokedAt: asked.nanoseconds, publishedAt: publishedAt)
    } else {
      _ = sessions[session].sending.push(publishedAt: publishedAt, recounts: disturbance.recounts)
    }
    sessions[session].sending.noteReceipt(at: at.nanoseconds)
    wake(session)
  }

  private mutating func take(_ arrival: Arrival) {
    let isHeld = !sessions[arrival.session].isLost
    judgeRepeat(arrival)
    if !arrival.isFirst || queues[arrival.queue].consumers > 1 {
      queues[arrival.queue].exercise.holds += 1
    }
    if arrival.isFirst {
      if isHeld { judgeOrder(arrival) }
      if isHeld, letterOrder != nil { orderLetter(arrival.receipt, arrival.slot, at: arrival.at) }
    } else {
      judgeFinished(arrival)
    }
    doubtProofs(arrival)
    if isHeld { suspectOverlaps(arrival) }
    var state = messages[arrival.slot]
    if arrival.isFirst {
      state.flags.insert(.seen)
      state.seenAt = arrival.at
    }
    state.seenEpoch = queues[arrival.queue].epoch
    touched.add(arrival.slot, isFinish: false, at: arrival.at)
    if !arrival.receipt.redelivered { state.flags.insert(.seenUnflagged) }
    // One that is held more often than can be counted counts as held from then on.
    if isHeld, state.holds < .max { state.holds += 1 }
    messages[arrival.slot] = state
  }

  private mutating func countCorrupt(_ receipt: Receipt, from queue: Int, at: Instant) {
    queues[queue].totals.corrupt += 1
    report(\.integrity, of: queue) {
      let isKnown = receipt.message != .foreign
      let defects = receipt.defects.names.joined(separator: " and ")
      let what: WitnessText =
        isKnown ? "\(receipt.message)" : "an unidentifiable message of this run"
      let who = $0.sessions.name(of: Int(receipt.session.rawValue))
      return Witness(
        message: isKnown ? receipt.message : nil, from: at, to: at,
        text: "\(what) was delivered from \($0.queues[queue].description.name) to "
          + "\(who)\(asTag: receipt.tag) at \(at.text) with corrupted \(defects)"
      )
    }
  }

  private mutating func countPhantom(
    _ receipt: Receipt, from queue: Int, isMisrouted: Bool, at: Instant
  ) {
    let what: WitnessText
    if receipt.message == .foreign {
      queues[queue].totals.foreign += 1
      what = "a message with no ID from this run"
    } else if isMisrouted {
      queues[queue].totals.misrouted += 1
      what = "\(receipt.message), which was published to another queue,"
    } else {
      queues[queue].totals.neverInvoked += 1
      what = "\(receipt.message), which was never published,"
    }
    report(\.integrity, of: queue) {
      let who = $0.sessions.name(of: Int(receipt.session.rawValue))
      return Witness(
        message: receipt.message, from: at, to: at,
        text: "\(what) was delivered from \($0.queues[queue].description.name) to \(who)"
          + "\(asTag: receipt.tag) at \(at.text)")
    }
  }

  private mutating func judgeRepeat(_ arrival: Arrival) {
    let flagged = arrival.receipt.redelivered
    if arrival.isFirst {
      queues[arrival.queue].totals.firstDeliveries += 1
      if flagged { noteFlaggedFirst(arrival) }
      return
    }
    queues[arrival.queue].totals.repeats += 1
    let state = messages[arrival.slot]
    if !state.flags.contains(.duplicated) {
      messages[arrival.slot].flags.insert(.duplicated)
      queues[arrival.queue].totals.duplicated += 1
    }
    let seenAt = state.seenAt?.nanoseconds ?? .max
    if seenAt >= arrival.at.nanoseconds { queues[arrival.queue].mayHideDeliveries = true }
    if flagged { return mark(.redelivered, arrival.slot) }
    let sending = sessions[arrival.session].sending
    if state.flags.contains(.seenUnflagged) || sending.counted > seenAt {
      return markRepeat(
        arrival.receipt.message, arrival.slot, session: arrival.session, at: arrival.at)
    }
    // It was received later, and may have been sent first all the same.
    if sending.undisturbed > seenAt {
      pending.append(
        suspicion(arrival, .repetition(seenAt: seenAt)))
    } else {
      queues[arrival.queue].totals.undecided += 1
    }
  }

  /// Somebody may have got the message before and not have noted it; where nobody can have, the
  /// flag is wrong.
  private mutating func noteFlaggedFirst(_ arrival: Arrival) {
    queues[arrival.queue].totals.flaggedFirstDeliveries += 1
    if isLetter(arrival.slot) { return }
    let publishedAt = messages[arrival.slot].invokedAt
    if queues[arrival.queue].cancels.explain(publishedAt: publishedAt) { return }
    repetitions.append(
      Repetition(
        .flaggedFirst, of: arrival.receipt.message, arrival.slot, session: arrival.session,
        at: arrival.at))
    report(\.flaggedFirst, of: arrival.queue) {
      $0.witness(
        arrival,
        "had the redelivered flag set, with no earlier delivery possible, when it reached "
          + "\($0.sessions.name(of: arrival.session))")
    }
  }

  /// Counts a delivery that lacks its flag.
  mutating func markRepeat(
    _ message: MessageID, _ slot: MessageSlot, session: Int, at: Instant
  ) {
    let state = messages[slot]
    let isLetter = isLetter(slot)
    mark(isLetter ? .deadLetteredAgain : .unflagged, slot)
    if isLetter {
      repetitions.append(Repetition(.unflaggedLetter, of: message, slot, session: session, at: at))
    }
    report(isLetter ? \.repeatedLetters : \.unflagged, of: Int(state.queue)) {
      Witness(
        message: message, operations: [OperationID(state.operation)], from: state.seenAt ?? at,
        to: at,
        text: "\(message) was delivered again without the redelivered flag to "
          + "\($0.sessions.name(of: session)) at \(at.text)")
    }
  }

  /// A suspicion about one session.
  private func suspicion(
    _ arrival: Arrival, _ kind: Suspicion.Kind
  ) -> Suspicion {
    let sending = sessions[arrival.session].sending
    let place = UInt32(arrival.session)
    return Suspicion(
      kind: kind, message: arrival.receipt.message, slot: arrival.slot,
      at: arrival.at.nanoseconds, sessions: (place, place), sidesLeft: 1, bound: sending.sure,
      undisturbedBound: sending.undisturbed)
  }

  private mutating func judgeOrder(_ arrival: Arrival) {
    let state = messages[arrival.slot]
    guard !arrival.receipt.redelivered, state.session != .max, !state.flags.contains(.unordered)
    else { return }
    let key = OrderKey(publisher: state.session, queue: state.queue)
    guard let last = sessions[arrival.session].lastFirst[key] else {
      sessions[arrival.session].lastFirst[key] = (state.operation, arrival.receipt.tag)
      return
    }
    queues[arrival.queue].exercise.orderedPairs += 1
    guard last.operation > state.operation else {
      sessions[arrival.session].lastFirst[key] = (state.operation, arrival.receipt.tag)
      return
    }
    // The tags tell the order where they contradict that of the history.
    guard last.tag < arrival.receipt.tag else { return }
    mark(.outOfOrder, arrival.slot)
    report(\.outOfOrder, of: arrival.queue) {
      var witness = $0.witness(
        arrival,
        "was overtaken by the message of \(OperationID(last.operation)), which "
          + "\(SessionID(state.session), of: nil) published later, and was first delivered to "
          + $0.sessions.name(of: arrival.session))
      witness.operations.append(OperationID(last.operation))
      return witness
    }
  }

  private mutating func judgeFinished(_ arrival: Arrival) {
    guard messages[arrival.slot].flags.contains(.finished) else { return }
    guard !sessions[arrival.session].isLost,
      let settledAt = settlement(of: arrival.receipt.message, arrival.slot),
      settledAt < arrival.at.nanoseconds
    else {
      markAfterAck(arrival.receipt.message, arrival.slot, session: arrival.session, at: arrival.at)
      return
    }
    let number = suspicions.add(suspicion(arrival, .resurrection))
    sessions[arrival.session].waiting.append(number)
  }

  /// A message that was confirmed, and that nobody was done with, comes after its queue was proved
  /// empty: then it was not.
  private mutating func doubtProofs(_ arrival: Arrival) {
    let state = messages[arrival.slot]
    guard !queues[arrival.queue].proofs.isEmpty, state.end == .confirmed,
      !state.flags.contains(.finished), let confirmedAt = state.endedAt?.nanoseconds,
      queues[arrival.queue].hasProof(after: confirmedAt, before: arrival.at.nanoseconds)
    else { return }
    let suspicion = suspicion(arrival, .refutation(confirmedAt: confirmedAt))
    queues[arrival.queue].refute(after: confirmedAt, before: suspicion.bound)
    guard !sessions[arrival.session].isLost,
      queues[arrival.queue].hasProof(
        after: max(confirmedAt, suspicion.bound - 1), before: arrival.at.nanoseconds)
    else { return }
    sessions[arrival.session].waiting.append(suspicions.add(suspicion))
  }

  /// The sessions that hold a message are compared with the one that gets it now, up to a limit.
  private mutating func suspectOverlaps(_ arrival: Arrival) {
    var left = Int(messages[arrival.slot].holds)
    guard left > 0 else { return }
    var compared = 0
    for other in sessions.live
    where other != arrival.session && sessions[other].held.contains(arrival.slot) {
      guard compared < Self.mostHolders else { break }
      compared += 1
      left -= 1
      let number = suspicions.add(
        Suspicion(
          kind: .overlap, message: arrival.receipt.message, slot: arrival.slot,
          at: arrival.at.nanoseconds, sessions: (UInt32(other), UInt32(arrival.session)),
          sidesLeft: 2, bound: .min, undisturbedBound: .min))
      sessions[other].waiting.append(number)
      sessions[arrival.session].waiting.append(number)
    }
    if compared == Self.mostHolders { queues[arrival.queue].totals.possibleOverlaps += left }
  }

  private func witness(_ arrival: Arrival, _ text: WitnessText) -> Witness {
    Witness(
      message: arrival.receipt.message,
      operations: [OperationID(messages[arrival.slot].operation)],
      from: arrival.at, to: arrival.at,
      text: "\(arrival.receipt.message) \(text) at \(arrival.at.text)")
  }
}
