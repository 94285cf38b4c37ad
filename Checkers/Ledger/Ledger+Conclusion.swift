import Environment
import Harness
import Operations

extension Ledger {
  /// What became of a publish attempt, as far as it can be told from itself alone.
  ///
  /// Of the lost messages `excuse` takes back as many as others may have taken unseen.
  static func fate(of passage: Passage, in ledger: borrowing Ledger) -> Fate {
    switch passage.published.end {
    case .refused: return .refused
    case .returned: return .returned
    case .confirmed:
      if passage.isSeenAtSource { return .delivered }
      if passage.isSeen { return .deadLettered }
      return ledger.isGone(passage) ? .lost : .undrained
    case .doubtful, .open, .moved:
      // Where the history ends before the publish did, its end is in doubt.
      if passage.isSeen { return .recovered }
      return ledger.isGone(passage) ? .vanished : .undrained
    }
  }

  /// Decides all fates and counts what only the end of the history shows.
  mutating func close(under effects: FaultEffects) throws(CheckerFailure) {
    var tallies = Array(repeating: Tally(), count: queues.count)
    let messages = self.messages
    messages.forEach { message, slot, state in
      tallies[Int(state.queue)].count(state)
      let passage = Self.passage(of: message, state, in: messages, routes: routes)
      judge(
        passage, Tally.Subject(message: message, operation: state.operation, slot: slot), &tallies)
    }
    messages.forEachLetter { tallies[Int($0.queue)].count($0) }
    allowDrops(&tallies, under: effects)
    countResends()
    for place in queues.indices {
      excuse(&tallies[place], of: place)
      try tallies[place].compare(with: queues[place].totals)
      queues[place].totals.held = held(of: place)
      report(tallies[place], of: place, under: effects)
    }
  }

  private mutating func judge(
    _ passage: Passage, _ subject: Tally.Subject, _ tallies: inout [Tally]
  ) {
    let place = Int(passage.published.queue)
    let fate = Self.fate(of: passage, in: self)
    queues[place].totals[fate] += 1
    if passage.isSeen, !passage.isSeenAtSource { queues[place].totals.movedUnseen += 1 }
    switch passage.published.end {
    case .confirmed: queues[place].totals.confirmed += 1
    case .doubtful, .open: queues[place].totals.doubtful += 1
    case .refused, .returned, .moved: break
    }
    if fate == .undrained, passage.published.end == .confirmed {
      queues[place].totals.undrainedConfirmed += 1
      queues[place].place(subject.message, .unaccounted(.notDrained))
    }
    if fate == .lost { tallies[place].lost.append(subject) }
    if passage.isSeen, fate == .refused || fate == .returned {
      tallies[place].failed.append(subject)
    }
    judgeUnfinished(passage, subject, &tallies)
  }

  /// Finds confirmed messages that were delivered and given back or discarded, and whose next
  /// delivery never came.
  private mutating func judgeUnfinished(
    _ passage: Passage, _ subject: Tally.Subject, _ tallies: inout [Tally]
  ) {
    guard passage.published.end == .confirmed, let hop = passage.lastHop, !passage.isAcked else {
      return
    }
    let path = routes[Int(passage.published.queue)]
    let mayBeTaken = path.contains {
      queues[$0].doubt.count > 0 || queues[$0].totals.unrecognised > 0
    }
    if !passage.isFinishedLast {
      // Who holds it at the end of the run still may be done with it.
      guard passage.holds == 0 else { return }
      if !isGone(passage) {
        queues[path[0]].totals.unreturned += 1
        queues[path[0]].place(subject.message, .unaccounted(.notDrained))
      } else if mayBeTaken {
        queues[path[0]].totals.untraced += 1
        queues[path[0]].place(subject.message, .unaccounted(.possiblyTaken))
      } else {
        tallies[path[0]].dropped.append(subject)
      }
    } else if hop + 1 < path.count {
      if passage.holds == 0, !mayBeTaken, isGone(passage) {
        tallies[path[hop]].lostLetters.append(subject)
      } else {
        queues[path[hop]].totals.undrainedLetters += 1
        queues[path[0]].place(
          subject.message, .unaccounted(mayBeTaken ? .possiblyTaken : .notDrained))
      }
    }
  }

  /// Leaves only those losses for which nothing in doubt accounts; the rest nobody can tell.
  private mutating func excuse(_ tally: inout Tally, of place: Int) {
    queues[place].totals.takenInDoubt = queues[place].doubt.count
    let proofs = tally.lost.map { subject in
      messages[subject.slot].endedAt.flatMap { queues[place].firstProof(after: $0) } ?? 0
    }
    let loss = SureLoss(
      missingAtProofs: proofs, doubt: queues[place].doubt, elsewhere: takenElsewhere(from: place))
    let excused = tally.lost.count - loss.count
    queues[place].totals[.lost] -= excused
    queues[place].totals[.undrained] += excused
    queues[place].totals.undrainedConfirmed += excused
    queues[place].totals.excused = excused
    guard excused > 0 else { return }
    let missing = zip(tally.lost, proofs).filter { $0.1 <= loss.proof }.map(\.0)
    let lost = Array(missing.sorted { $0.operation < $1.operation }.prefix(loss.count))
    let named = Set(lost.map(\.message))
    for subject in tally.lost where !named.contains(subject.message) {
      queues[place].place(subject.message, .unaccounted(.possiblyTaken))
    }
    tally.lost = lost
    tally.missing = loss.missing
  }

  /// The most messages of a queue that may have been taken where its dead letters go; nil if there
  /// is no limit.
  private func takenElsewhere(from place: Int) -> Int? {
    // What came too damaged to be recognised may have been any of them.
    var sum = queues[place].totals.unrecognised
    for target in routes[place].dropFirst() {
      guard let limit = queues[target].doubt.limit else { return nil }
      sum += limit + queues[target].totals.unrecognised
    }
    return sum
  }

  private func held(of queue: Int) -> Int {
    sessions.live.reduce(0) { $0 + sessions[$1].held.count(of: queue) }
  }

  private mutating func report(_ tally: Tally, of place: Int, under effects: FaultEffects) {
    queues[place].totals[.failedYetDelivered].messages = tally.failed.count
    queues[place].totals[.droppedUnacknowledged].messages = tally.dropped.count
    queues[place].totals[.lostDeadLetter].messages = tally.lostLetters.count
    for subject in tally.lost + tally.dropped + tally.lostLetters {
      queues[Int(messages[subject.slot].queue)].place(subject.message, .lost)
    }
    let (proof, emptied) = emptiness(of: place)
    for subject in tally.handedOver.sorted(by: { $0.operation < $1.operation }) {
      report(\.handedOver, of: place) {
        $0.witness(subject, to: proof, "never reached the dead-letter queue; \(emptied)")
      }
    }
    reportLosses(tally, of: place, under: effects)
    for subject in tally.lostLetters.sorted(by: { $0.operation < $1.operation }) {
      report(\.lostLetters, of: place) {
        $0.witness(
          subject, to: proof,
          "was discarded from \($0.queues[place].description.name) and never reached the "
            + "dead-letter queue; \(emptied)")
      }
    }
    for subject in tally.failed.sorted(by: { $0.operation < $1.operation }) {
      report(\.integrity, of: place) {
        let seenAt = $0.seenAt(subject) ?? proof
        return $0.witness(subject, to: seenAt, "definitely failed, but was delivered")
      }
    }
  }

  /// When a queue, and those that get its dead letters, were last proved empty.
  func emptiness(of place: Int) -> (Instant, String) {
    var last = Instant.zero
    var texts: [String] = []
    for queue in routes[place] {
      guard let proof = queues[queue].proofs.last(where: { !$0.isRefuted }) else { continue }
      let at = Instant(nanoseconds: proof.at)
      last = max(last, at)
      texts.append(
        "\(queues[queue].description.name) "
          + (proof.isSettling ? "was confirmed empty" : "existed on no node") + " at \(at.text)")
    }
    let totals = queues[place].totals
    let note =
      totals.allowsPolicyDrops || totals.allowsClientLosses
      ? "; no policy or client choice explains the loss" : ""
    return (last, texts.joined(separator: ", ") + note)
  }

  /// When a message was first received, from whatever queue.
  private func seenAt(_ subject: Tally.Subject) -> Instant? {
    let state = messages[subject.slot]
    let passage = Self.passage(of: subject.message, state, in: messages, routes: routes)
    return ([state] + passage.letters.compactMap { $0 }).compactMap(\.seenAt).min()
  }

  func witness(_ subject: Tally.Subject, to: Instant, _ text: WitnessText) -> Witness {
    let state = messages[subject.slot]
    let invokedAt = Instant(nanoseconds: state.invokedAt)
    let client = subject.message.client
    let node = index.client(client)?.node
    let ended = state.endedAt.map { ", \(state.end.words) at \($0.text)," } ?? ""
    return Witness(
      message: subject.message, operations: [OperationID(subject.operation)], from: invokedAt,
      to: to,
      text: "\(subject.message), published by "
        + "\(client, publishing: subject.message, on: node) at \(invokedAt.text)\(ended) \(text)")
  }
}

extension PublishEnd {
  /// The outcome of a publish, as witnesses name it.
  fileprivate var words: String {
    switch self {
    case .open: "pending"
    case .confirmed: "confirmed"
    case .doubtful: "indeterminate"
    case .refused: "not sent"
    case .returned: "returned"
    case .moved: "dead-lettered"
    }
  }
}
