import Environment
import Harness
import Operations

extension Ledger {
  mutating func settle(_ settlement: Settlement, at: Instant) throws(CheckerFailure) {
    let session = try sessions.place(of: settlement.session)
    if settlement.multiple, settlement.kind.isFinal { settleUnseen(of: session) }
    while let held = sessions[session].held.takeNext(of: settlement) {
      release(held, settlement.kind, session: session, at: at)
    }
  }

  /// Everything up to a tag is done with, and with it what a get in doubt brought with a lower tag,
  /// which nobody saw: as good as taken.
  private mutating func settleUnseen(of session: Int) {
    guard sessions[session].held.hasGap else { return }
    for place in sessions[session].unseen.indices
    where !sessions[session].unseen[place].isCounted {
      sessions[session].unseen[place].isCounted = true
      let get = sessions[session].unseen[place]
      queues[get.queue].doubt.begin(.take, epoch: get.epoch)
    }
  }

  private mutating func release(
    _ held: HeldTag, _ kind: SettlementKind, session: Int, at: Instant
  ) {
    queues[Int(held.queue)].totals.settled += 1
    sessions[session].sending.free(at: at.nanoseconds)
    if !kind.isFinal {
      queues[Int(held.queue)].exercise.returns += 1
      lossDates?.noteReturn(of: held.slot, at: at)
    }
    guard held.slot != .none else { return }
    if messages[held.slot].holds < .max { messages[held.slot].holds -= 1 }
    if kind.isFinal { finish(held, kind, session: session, at: at) }
    // Events of the same instant may have happened in any order: a hold that ends when the other
    // one begins does not surely overlap it.
    for number in sessions[session].waitingLatestFirst {
      let suspicion = suspicions[number]
      guard suspicion.at == at.nanoseconds else { break }
      if suspicion.slot == held.slot, suspicion.sessions.earlier == session,
        case .overlap = suspicion.kind
      {
        suspicions.dismissTouching(number)
      }
    }
  }

  private mutating func finish(_ held: HeldTag, _ kind: SettlementKind, session: Int, at: Instant) {
    if kind == .ack { messages[held.slot].flags.remove(.discarded) }
    guard !messages[held.slot].flags.contains(.finished) else { return }
    messages[held.slot].flags.insert(.finished)
    messages[held.slot].finishEpoch = queues[Int(held.queue)].epoch
    touched.add(held.slot, isFinish: true, at: at)
    acks.add(held.slot, session: session, at: at)
    queues[Int(held.queue)].exercise.noteFinish()
    guard kind == .discard else { return }
    messages[held.slot].flags.insert(.discarded)
    if !criteria.atMostOnceSources.isEmpty { discards[held.slot] = at.nanoseconds }
  }

  mutating func markAfterAck(
    _ message: MessageID, _ slot: MessageSlot, session: Int, at: Instant
  ) {
    mark(.deliveredAfterAck, slot)
    repetitions.append(Repetition(.afterAck, of: message, slot, session: session, at: at))
    report(\.deliveredAfterAck, of: Int(messages[slot].queue)) {
      Witness(
        message: message, operations: [OperationID($0.messages[slot].operation)], from: at, to: at,
        text: "\(message) was delivered to \($0.sessions.name(of: session)) at \(at.text) after it "
          + "had been acked, in a run without faults")
    }
  }

  /// Counts an anomaly that a delivery has shown.
  mutating func mark(_ anomaly: Anomaly, _ slot: MessageSlot) {
    let queue = Int(messages[slot].queue)
    queues[queue].totals[anomaly].deliveries += 1
    if !messages[slot].flags.contains(MessageFlags(anomaly)) {
      messages[slot].flags.insert(MessageFlags(anomaly))
      queues[queue].totals[anomaly].messages += 1
    }
  }
}
