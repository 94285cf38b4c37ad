import Environment
import Harness
import Operations

/// What is certain only once it is known which sessions the broker still knew, whether anything
/// disturbed it, and which proofs of emptiness were wrong.
extension Ledger {
  /// Notes that the broker sent something to a session after `instant` (in nanoseconds).
  mutating func noteLife(of session: Int, after instant: Int64) {
    sessions[session].sending.noteLife(after: instant)
    wake(session)
  }

  /// Decides what has waited for a sign of life of a session.
  mutating func wake(_ session: Int) {
    guard let first = sessions[session].firstWaiting else { return }
    let aliveAfter = sessions[session].sending.sure
    guard suspicions[first].at < aliveAfter else { return }
    while let number = sessions[session].firstWaiting, suspicions[number].at < aliveAfter {
      sessions[session].removeFirstWaiting()
      resolve(number, alive: true)
    }
  }

  /// A session that was not lost by the end of the run was alive all the time. Of a history that
  /// ends before, nobody can tell which sessions were about to be lost.
  mutating func decideLiveSessions() {
    for session in sessions.live { endWaiting(of: session, isAlive: isOver) }
  }

  /// Decides what still waits for a sign of life of a session, which will not come.
  mutating func endWaiting(of session: Int, isAlive: Bool) {
    let sending = sessions[session].sending
    while let number = sessions[session].firstWaiting {
      sessions[session].removeFirstWaiting()
      let at = suspicions[number].at
      if isAlive || at < sending.sure {
        resolve(number, alive: true)
      } else {
        // The room that it had says that it was still alive, if the broker counted it well.
        let isAliveInCalm = at < sending.undisturbed
        if isAliveInCalm { suspicions.requireCalm(number) }
        resolve(number, alive: isAliveInCalm)
      }
    }
  }

  private mutating func resolve(_ number: UInt32, alive: Bool) {
    guard var suspicion = suspicions.resolve(number, alive: alive) else { return }
    if suspicion.isDismissed {
      if case .overlap = suspicion.kind { return giveUp(suspicion) }
    } else if suspicion.needsCalm {
      suspicion.undisturbedBound = suspicion.at
    } else {
      // Whoever lived on had not got it before the proof: nothing was unacknowledged then.
      suspicion.bound = suspicion.at
    }
    pending.append(suspicion)
  }

  /// Decides everything that had to wait for the end of the history.
  mutating func decidePending() {
    for suspicion in pending {
      guard case .refutation(let confirmedAt) = suspicion.kind else { continue }
      let queue = Int(messages[suspicion.slot].queue)
      // A message that may expire, or be taken unseen, may have left by itself.
      guard !routes.hasTarget(queue), queues[queue].doubt.count == 0 else { continue }
      queues[queue].refute(after: confirmedAt, before: bound(of: suspicion))
    }
    for suspicion in pending { decide(suspicion) }
    pending = []
  }

  /// After which instant it was sent, or its session was alive.
  private func bound(of suspicion: Suspicion) -> Int64 {
    disturbance.isAfter(suspicion.at)
      ? max(suspicion.bound, suspicion.undisturbedBound) : suspicion.bound
  }

  /// What cannot be decided accuses nobody.
  private mutating func giveUp(_ suspicion: Suspicion) {
    let queue = Int(messages[suspicion.slot].queue)
    switch suspicion.kind {
    case .overlap:
      if suspicion.isTouching || excuseTimedOutHolder(of: suspicion) { return }
      queues[queue].totals.possibleOverlaps += 1
    case .repetition: queues[queue].totals.undecided += 1
    case .resurrection:
      markAfterAck(
        suspicion.message, suspicion.slot, session: Int(suspicion.sessions.later),
        at: Instant(nanoseconds: suspicion.at))
    case .refutation: break
    }
  }

  private mutating func decide(_ suspicion: Suspicion) {
    let at = Instant(nanoseconds: suspicion.at)
    switch suspicion.kind {
    case .overlap:
      if excuseTimedOutHolder(of: suspicion) { return }
      guard !suspicion.needsCalm || disturbance.isAfter(suspicion.at) else {
        return giveUp(suspicion)
      }
      markOverlap(suspicion, at: at)
    case .repetition(let seenAt):
      guard bound(of: suspicion) > seenAt else { return giveUp(suspicion) }
      markRepeat(
        suspicion.message, suspicion.slot, session: Int(suspicion.sessions.later), at: at)
    case .resurrection:
      // The proof that settled the ack may have been refuted since.
      guard let settledAt = settlement(of: suspicion.message, suspicion.slot),
        settledAt < bound(of: suspicion)
      else { return giveUp(suspicion) }
      markResurrection(suspicion, settledAt: Instant(nanoseconds: settledAt), at: at)
    case .refutation: break
    }
  }

  private mutating func markOverlap(_ suspicion: Suspicion, at: Instant) {
    let queue = Int(messages[suspicion.slot].queue)
    let operation = OperationID(messages[suspicion.slot].operation)
    let (earlier, later) = (Int(suspicion.sessions.earlier), Int(suspicion.sessions.later))
    mark(.overlappingHolds, suspicion.slot)
    if isLetter(suspicion.slot) {
      repetitions.append(
        Repetition(.heldLetter, of: suspicion.message, suspicion.slot, session: later, at: at))
    }
    report(isLetter(suspicion.slot) ? \.letterOverlaps : \.overlaps, of: queue) {
      Witness(
        message: suspicion.message, operations: [operation], from: at, to: at,
        text: "\(suspicion.message) was delivered to \($0.sessions.name(of: later)) at "
          + "\(at.text) while \($0.sessions.name(of: earlier)) held it")
    }
  }

  private mutating func markResurrection(
    _ suspicion: Suspicion, settledAt settled: Instant, at: Instant
  ) {
    let queue = Int(messages[suspicion.slot].queue)
    let operation = OperationID(messages[suspicion.slot].operation)
    mark(.resurrected, suspicion.slot)
    report(\.resurrected, of: queue) {
      Witness(
        message: suspicion.message, operations: [operation], from: settled, to: at,
        text: "\(suspicion.message) was acked before the queue was confirmed empty at "
          + "\(settled.text), but was delivered to "
          + "\($0.sessions.name(of: Int(suspicion.sessions.later))) at \(at.text)")
    }
  }
}
