import Environment
package import Harness
package import Operations

/// Checks that what a queue counts as unacknowledged is in somebody's hands, once nothing moves.
///
/// Definitions are in docs/reference/guarantees.md.
package struct Orphans: Checker {
  /// The name on the command line.
  package static let name = "orphans"
  /// What it judges.
  package static let guarantees: [Guarantee] = [.noOrphans]

  /// How long nothing must have happened to a queue before its count is compared with the hands.
  package static let quiet = QueueActivity.quiet
  /// How long a broker may take to notice that a connection is gone: two heartbeats, and what it
  /// needs to give the messages back.
  package static let forgetting = Duration.seconds(45)

  /// How the last attempt to prove a queue empty ended.
  private enum Attempt: Sendable {
    case proved
    /// `since` is when something last happened that could have changed the count.
    case failed(at: Instant, since: Instant, UnacknowledgedCount, held: Int, doubt: String?)
  }
  private struct QueueState: Sendable {
    /// How many unsettled deliveries live sessions have.
    var held = 0
    var givenBack = 0
    var attempt: Attempt?
  }

  private var activity: QueueActivity
  private let criteria: Criteria
  private var vacuity: VacuityGuard
  private var queues: [QueueState]
  /// By number: what each session has not settled; nil for one that is lost.
  private var sessions: [HeldTags?] = []
  private var lastLoss: Instant?
  /// They hold no message of a queue, however often they are lost.
  private var streamSessions: Set<SessionID> = []

  /// A checker for one history.
  package init(header: HistoryHeader, criteria: Criteria) {
    activity = QueueActivity(header: header)
    self.criteria = criteria
    vacuity = VacuityGuard(criteria: criteria)
    queues = header.queues.map { _ in QueueState() }
  }

  /// Takes the next event.
  @inline(__always)
  package mutating func observe(_ event: TimedEvent) throws(CheckerFailure) {
    vacuity.observe(event.event)
    if let arrival = try activity.observe(event) { try receive(arrival) }
    switch event.event {
    case .settled(let settlement): try settle(settlement)
    case .sessionOpened(let opening):
      let index = activity.index
      let queue = index.client(opening.client).flatMap { try? index.place(of: $0.queue) }
      if let queue, index.header.queues[queue].isStream { streamSessions.insert(opening.session) }
    case .sessionLost(let session, _):
      if streamSessions.remove(session) == nil { lastLoss = event.at }
      try lose(session)
    case .broker(let found): try learn(found, at: event.at)
    default: break
    }
  }

  /// What was found; called once, after the last event.
  package mutating func conclude() throws(CheckerFailure) -> CheckerReport {
    try activity.index.validate()
    return CheckerReport(findings: queues.indices.map { finding(of: $0) }, measures: [])
  }

  private mutating func receive(_ arrival: QueueActivity.Arrival) throws(CheckerFailure) {
    let place = try sessions.place(of: arrival.receipt.session, adding: HeldTags())
    guard arrival.needsAck, sessions[place] != nil else { return }
    sessions[place]?.append(HeldTag(tag: arrival.receipt.tag, slot: .none, queue: arrival.queue))
    queues[arrival.queue].held += 1
  }

  private mutating func settle(_ settlement: Settlement) throws(CheckerFailure) {
    let place = try sessions.place(of: settlement.session, adding: HeldTags())
    while let tag = sessions[place]?.takeNext(of: settlement) {
      release(tag, isGivenBack: !settlement.kind.isFinal)
    }
  }

  private mutating func lose(_ session: SessionID) throws(CheckerFailure) {
    let place = try sessions.place(of: session, adding: HeldTags())
    while let tag = sessions[place]?.takeFirst(through: .max) { release(tag, isGivenBack: true) }
    sessions[place] = nil
  }

  private mutating func release(_ tag: HeldTag, isGivenBack: Bool) {
    queues[Int(tag.queue)].held -= 1
    if isGivenBack { queues[Int(tag.queue)].givenBack += 1 }
  }

  private mutating func learn(_ event: BrokerEvent, at: Instant) throws(CheckerFailure) {
    guard [.drained, .undrained].contains(event.kind), event.passive == nil else { return }
    guard let queue = event.queue else {
      throw CheckerFailure("a drained or undrained event at \(at.text) names no queue")
    }
    let place = try activity.index.place(of: queue)
    queues[place].attempt =
      event.kind == .drained
      ? .proved
      : .failed(
        at: at, since: max(activity.queues[place].lastMove ?? .zero, lastLoss ?? .zero),
        UnacknowledgedCount(event.emptiness), held: queues[place].held,
        doubt: haste(of: place, at: at))
  }

  /// What may still be on its way, to the broker or back.
  private func haste(of queue: Int, at: Instant) -> String? {
    let moves: [Instant] = [
      activity.queues[queue].lastMove ?? .zero, activity.lastSettlement ?? .zero,
    ]
    if moves.contains(where: { at - $0 < Self.quiet }) {
      return "the queue was active less than \(Self.quiet.roundedText) before its messages were "
        + "counted"
    }
    guard let lastLoss, at - lastLoss < Self.forgetting else { return nil }
    return "a session was lost less than \(Self.forgetting.roundedText) before the messages were "
      + "counted"
  }

  private func finding(of place: Int) -> Finding {
    let (description, queue) = (activity.index.header.queues[place], queues[place])
    var log = ViolationLog(limit: criteria.witnessLimit)
    var untested: String?
    var doubt: String?
    switch queue.attempt {
    case nil: untested = "unacked messages were not counted"
    case .proved: break
    case .failed(let at, let since, let count, let held, let haste):
      doubt = count.shortcoming ?? haste ?? activity.lagDoubt(before: at)
      guard doubt == nil, count.messages > held else { break }
      let witness = Witness(
        from: since, to: at,
        text: WitnessText(
          "\(description.name) had \(count.messages) unacked messages at \(at.text), but live "
            + "sessions held only \(held); the queue had been idle since "
            + since.text))
      for _ in held..<count.messages { log.add(log.count == 0 ? witness : nil) }
    }
    return vacuity.finding(
      .noOrphans, of: description.id, log, confirmed: activity.messageCount(of: place),
      exercises: [
        Exercise(.deliveries, activity.queues[place].received),
        Exercise(.deliveriesGivenBack, queue.givenBack),
      ], untested: untested, doubt: doubt)
  }
}

/// How many messages a queue counts as unacknowledged.
private struct UnacknowledgedCount: Sendable {
  var messages = 0
  /// Why nothing follows from the number; nil if something does.
  var shortcoming: String?

  init(_ evidence: EmptinessEvidence?) {
    guard let evidence else {
      shortcoming = "the message counts were not recorded"
      return
    }
    let counts = evidence.queues.map(\.unacknowledged)
    if evidence.isWell != true {
      shortcoming = "the cluster was unhealthy when the messages were counted"
    } else if counts.isEmpty || counts.contains(nil) {
      shortcoming = "a node could not count the unacked messages"
    } else if counts.contains(where: { $0 != counts[0] }) {
      shortcoming = "the number of unacked messages changed between polls"
    }
    messages = counts.compactMap(\.self).min() ?? 0
  }
}
