import Environment
import Operations

/// What may have been taken unseen.
extension NaiveLedger {
  mutating func readDoubts() {
    var known: Set<OperationID> = []
    for event in history.events {
      guard case .completed(let operation, let outcome) = event.event else { continue }
      if case .info = outcome { continue }
      known.insert(operation)
    }
    for event in history.events {
      guard case .invoked(let invocation) = event.event,
        invocation.action == .take || invocation.action == .drain,
        !known.contains(invocation.operation)
      else { continue }
      inDoubt.append((invocation.queue, event.at, invocation.action == .drain))
    }
  }

  /// Finds for as many lost messages as possible an operation each that may have taken it, by
  /// augmenting paths.
  mutating func excuse(_ queue: QueueID) {
    add("taken-in-doubt", queue, inDoubt.count { $0.queue == queue })
    // Where a message may be moved to, it may be taken at any time.
    let path = path(from: queue)
    let takers = inDoubt.filter { path.contains($0.queue) }.map { taker in
      (at: taker.queue == queue ? taker.at : Instant.zero, isDrain: taker.isDrain)
    }
    let missedAt = messageOrder.compactMap { message -> Instant? in
      guard let publish = publishes[message], publish.queue == queue,
        case .ok = publish.end?.outcome, let ended = publish.end?.at,
        !receptions.contains(where: { isGenuine($0) && $0.receipt.message == message }),
        isGone(course(of: message, publish))
      else { return nil }
      return goodProofs(of: queue).first { $0 > ended }
    }
    var taken: [Int: Int] = [:]
    func assign(_ message: Int, _ tried: inout Set<Int>) -> Bool {
      for (place, taker) in takers.enumerated()
      where !taker.isDrain && taker.at <= missedAt[message] && tried.insert(place).inserted {
        guard let other = taken[place] else {
          taken[place] = message
          return true
        }
        if assign(other, &tried) {
          taken[place] = message
          return true
        }
      }
      return false
    }
    var excused = 0
    for (message, at) in missedAt.enumerated() {
      var tried: Set<Int> = []
      if takers.contains(where: { $0.isDrain && $0.at <= at }) || assign(message, &tried) {
        excused += 1
      }
    }
    add("lost", queue, -excused)
    add("undrained", queue, excused)
    add("undrained-confirmed", queue, excused)
    add("excused", queue, excused)
  }

  /// Gets in doubt on a session that settled several deliveries at once, and with them one that
  /// nobody saw: the tags have a gap.
  mutating func readUnseenGets() {
    var known: Set<OperationID> = []
    for event in history.events {
      guard case .completed(let operation, let outcome) = event.event else { continue }
      if case .info = outcome { continue }
      known.insert(operation)
    }
    var gets: [OperationID: (queue: QueueID, at: Instant)] = [:]
    for (place, event) in history.events.enumerated() {
      if case .invoked(let invocation) = event.event, invocation.action == .get,
        !known.contains(invocation.operation)
      {
        gets[invocation.operation] = (invocation.queue, event.at)
      }
      guard case .written(let written) = event.event, let get = gets[written.operation] else {
        continue
      }
      let isSettled = history.events.enumerated().contains { later, event in
        guard later > place, case .settled(let settlement) = event.event,
          settlement.session == written.session, settlement.multiple, settlement.kind.isFinal
        else { return false }
        return hasGap(settlement.session, before: later)
      }
      if isSettled { inDoubt.append((get.queue, get.at, false)) }
    }
  }

  private func hasGap(_ session: SessionID, before place: Int) -> Bool {
    var (highest, count): (UInt64, UInt64) = (0, 0)
    for reception in receptions.sorted(by: { $0.place < $1.place })
    where reception.receipt.session == session && reception.place < place
      && reception.receipt.tag > highest
    {
      (highest, count) = (reception.receipt.tag, count + 1)
    }
    return count < highest
  }

  // MARK: Proofs that were wrong

  func goodProofs(of queue: QueueID) -> [Instant] {
    (proofs[queue] ?? []).map(\.at).filter { !(refuted[queue] ?? []).contains($0) }
  }

  /// A confirmed message that nobody was done with and that came later was there all the time.
  mutating func refuteProofs() {
    for message in messageOrder {
      guard let publish = publishes[message], let end = publish.end, case .ok = end.outcome else {
        continue
      }
      let queue = publish.queue
      let received = course(of: message, publish).received[0]
      let mayLeave =
        path(from: queue).count > 1 || inDoubt.contains { $0.queue == queue }
      for reception in received where reception.place > end.place {
        let isFinished = firstFinal(received).map { $0.place < reception.place } ?? false
        if isFinished { continue }
        for proof in proofs[queue] ?? [] where proof.at > end.at && proof.at < reception.at {
          let session = reception.receipt.session
          let isWrong =
            wasSent(to: session, at: reception.place, after: proof.at)
            || !mayLeave
              && (wasSentByRoom(reception, after: proof.at)
                || mayBeSaidToLive(session, after: reception.at))
          if isWrong { refuted[queue, default: []].insert(proof.at) }
        }
      }
    }
    for (queue, instants) in refuted {
      let count = (proofs[queue] ?? []).count { instants.contains($0.at) }
      refutedCounts[queue] = count
    }
  }

  /// Whether a session lived on, surely or if its brokers counted well.
  func mayBeSaidToLive(_ session: SessionID, after at: Instant) -> Bool {
    lived(session, after: at) || livedByRoom(session, after: at)
  }
}
