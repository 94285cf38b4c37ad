import Environment
import Harness
import Operations

extension Ledger {
  /// Takes the messages that a policy or client choice explains out of the losses in `tallies`.
  mutating func allowDrops(_ tallies: inout [Tally], under effects: FaultEffects) {
    guard var log = drops else {
      let explained = criteria.explainedLosses
      if !explained.isEmpty { allow(&tallies) { _, message in explained[message] } }
      return
    }
    log.finish(under: effects)
    for place in queues.indices {
      let allowances = routes[place].compactMap { criteria.allowance(of: queues[$0].totals.queue) }
      queues[place].totals.allowsPolicyDrops = allowances.contains { $0.policy.canDrop }
      queues[place].totals.allowsClientLosses = allowances.contains { $0.clientsCanLose }
    }
    let subjects = tallies.flatMap { $0.lost + $0.dropped + $0.lostLetters }
    let analysis = DropAnalysis(
      subjects.map { missingMessage($0) }, log: log, index: index, routes: routes,
      criteria: criteria)
    allow(&tallies) { number, _ in
      analysis.exemptions[number].map {
        ExemptionCount($0, count: 1, hasEvidence: analysis.proven.contains(number))
      }
    }
    allowHandovers(&tallies, in: log)
  }

  private mutating func allowHandovers(_ tallies: inout [Tally], in log: DropLog) {
    var explained: [MessageID: ExemptionCount] = [:]
    for source in criteria.atMostOnceSources {
      guard let place = try? index.place(of: source.queue) else { continue }
      let ends = routes[place].prefix(2).map { faults.scope(of: queues[$0].description) }
      let handover = DeadLetterHandover(source: source, between: ends, log: log)
      for subject in tallies[place].lost + tallies[place].dropped + tallies[place].lostLetters {
        // What a consumer has received from the dead-letter queue was handed over.
        guard passage(of: subject.message, at: subject.slot).lastHop ?? 0 == 0,
          let exemption = handover.explain(
            missingMessage(subject), discardedAt: discards[subject.slot])
        else { continue }
        explained[subject.message] = exemption
        tallies[place].handedOver.append(subject)
      }
    }
    if !explained.isEmpty { allow(&tallies) { _, message in explained[message] } }
  }

  /// `explain` gets each missing message with its position among all of them.
  private mutating func allow(
    _ tallies: inout [Tally], by explain: (Int, MessageID) -> ExemptionCount?
  ) {
    var allowed: Set<MessageID> = []
    for (number, subject) in tallies.flatMap({ $0.lost + $0.dropped + $0.lostLetters }).enumerated()
    {
      guard let explained = explain(number, subject.message) else { continue }
      let exemption = explained.exemption
      allowed.insert(subject.message)
      let passage = self.passage(of: subject.message, at: subject.slot)
      let place = Int(passage.published.queue)
      let before = Self.fate(of: passage, in: self)
      queues[place].totals[before] -= 1
      queues[place].totals[exemption.fate] += 1
      queues[place].drops.add(exemption, hasEvidence: explained.hasEvidence)
      queues[place].place(subject.message, .init(exemption, hasEvidence: explained.hasEvidence))
      if exemption.fate == .droppedByPolicy {
        queues[place].totals.allowsPolicyDrops = true
      } else {
        queues[place].totals.allowsClientLosses = true
      }
      if passage.isSeen { queues[place].totals.droppedAfterDelivery += 1 }
    }
    for place in tallies.indices {
      tallies[place].lost.removeAll { allowed.contains($0.message) }
      tallies[place].dropped.removeAll { allowed.contains($0.message) }
      tallies[place].lostLetters.removeAll { allowed.contains($0.message) }
    }
  }

  mutating func countResends() {
    guard let resends else { return }
    for place in queues.indices {
      let counts = resends.count(of: queues[place].totals.queue) { message in
        messages.slot(of: message).map { passage(of: message, at: $0).isSeen } ?? false
      }
      queues[place].totals.resent = counts.resent
      queues[place].totals.duplicatedByResend = counts.duplicated
    }
  }

  private func passage(of message: MessageID, at slot: MessageSlot) -> Passage {
    Self.passage(of: message, messages[slot], in: messages, routes: routes)
  }

  private func missingMessage(_ subject: Tally.Subject) -> MissingMessage {
    let passage = self.passage(of: subject.message, at: subject.slot)
    let state = passage.published
    let confirmedAt = state.endedAt?.nanoseconds ?? state.invokedAt
    return MissingMessage(
      message: subject.message, invokedAt: state.invokedAt, confirmedAt: confirmedAt,
      goneAt: goneAt(passage) ?? confirmedAt, path: routes[Int(state.queue)])
  }
}
