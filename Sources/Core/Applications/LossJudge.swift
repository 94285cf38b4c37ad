import Environment
import Harness
import Operations
import Record

/// Decides for each message that was not consumed whether the application's choices explain it.
struct LossJudge {
  private typealias Stay = DeadLetterWalk.Stay

  /// The least time that a program gets to resend, and the most that a message is in flight.
  private static let patience = Duration.seconds(5)
  /// How much later than another a message may be published and still enter the queue first.
  private static let reordering = Duration.seconds(1)

  private(set) var findings: [ApplicationFinding]
  private(set) var explained: [MessageID: ExemptionCount] = [:]
  private(set) var missing: [ApplicationLosses.MissingMessage] = []
  private(set) var folding = FoldedHistory()
  /// A resend that cannot be recognised then leaves no doubt.
  var hasEndToEndEvidence = false
  private(set) var walk: DeadLetterWalk
  private let history: MessageTrails
  private let plan: TestPlan
  private let labels: ApplicationLosses.LabelReader
  private let resends: ResendIndex
  /// Nil before rules 4.
  private var copies: RetryCopies?
  /// Few runs need it.
  private lazy var resendsElsewhere = ResendsElsewhere(history)
  /// The rejected messages that a copy has replaced.
  private(set) var retriedByCopy = 0
  private let progressDeadline: Duration
  /// A queue sends to a consumer on a failed node until it detects the failure.
  private let detection: Duration
  /// What can lose a publish without confirms; nil before rules 4.
  private let disturbances: FaultEffects?
  private var exposures: [MessageTrails.Exposure]
  /// By queue: the last delivery of any message that has been judged so far.
  private var lastSurvivals: [QueueID: Instant] = [:]
  private var repeatedWork: RepeatedWork

  init(_ history: MessageTrails, plan: TestPlan, labels: @escaping ApplicationLosses.LabelReader) {
    self.history = history
    self.plan = plan
    self.labels = labels
    findings = history.record.findings
    exposures = history.exposures
    repeatedWork = RepeatedWork(history)
    resends = ResendIndex(history, rules: plan.criteria.rules)
    if plan.criteria.rules.followsRetries { copies = RetryCopies(history) }
    walk = DeadLetterWalk(history, plan: plan)
    progressDeadline = LivenessPlan(plan).progressDeadline
    detection = plan.cluster.netTick * 2
    disturbances = history.faults(under: plan)?.effects.only(.disturbances + [.publishersBlocked])
  }

  private var followsDeadLetters: Bool { history.record.version > 1 }
  /// A message that its queue's limits may have dropped is then a loss, whatever removed it.
  private var isMigration: Bool { history.record.migration != nil }

  mutating func judgeAll() {
    var received: Set<UInt64> = []
    for (index, trail) in history.trails.enumerated() where trail.wasSent {
      let end = followsDeadLetters ? walk.end(of: trail) : endWithoutRoutes(of: trail)
      // A message that ended as a loss was not handled twice.
      if let program = trail.secondReceiver, end.isConsumed || !followsDeadLetters {
        add(
          .deliveredTwice, trail, of: Int(program), "was delivered again before its ack took effect"
        )
      } else if !received.isEmpty, let program = trail.receiver,
        resends.identifiers(of: trail).contains(where: received.contains)
      {
        add(.deliveredTwice, trail, of: Int(program), "was a resend of a message that had arrived")
      }
      let resend = trail.isConfirmed ? .notResent : resends.answer(at: index)
      if resend == .resent, trail.receiver != nil {
        received.formUnion(resends.identifiers(of: trail))
      }
      if followsDeadLetters, trail.hasMoved { folding.fold(trail, isConsumed: end.isConsumed) }
      if resend != .resent { judge(trail, end, resend) }
      lastSurvivals[trail.queue] = max(lastSurvivals[trail.queue] ?? .zero, trail.first.deliveredAt)
    }
    judgeUnrouted()
  }

  private func endWithoutRoutes(of trail: MessageTrail) -> DeadLetterWalk.End {
    if trail.first.isAcked { return .consumed }
    guard trail.wasDiscarded else { return .missing(DeadLetterWalk.firstStay(of: trail)) }
    if trail.isDeadLettered || !plan.criteria.rules.keepsAccount { return .consumed }
    return .unknown("was rejected, and the release that made this run did not follow dead letters")
  }

  private mutating func judge(
    _ trail: MessageTrail, _ end: DeadLetterWalk.End, _ resend: ResendIndex.Answer
  ) {
    // Stoat's generated clients never resend.
    if history.record.migration?.hasOwnClients == true, !trail.isConfirmed { return }
    if end.isConsumed {
      guard isMigration, let (kind, text) = walk.diversion(of: trail) else { return }
      return add(kind, trail, of: consumer(of: trail, in: trail.queue), text)
    }
    // Nothing shows that such a message ever entered its queue.
    if followsDeadLetters, !trail.isConfirmed, !trail.wasSeen, let facts = trail.facts,
      facts.awaitsConfirm || wasNearFault(trail) || !end.isDropped
        || trail.publishedAt + Self.reordering >= history.stoppedAt,
      history.drainedAt[trail.queue] != nil, history.purgedAt[trail.queue] == nil
    {
      switch end {
      case .unknown: break
      case .dropped(.expired, _, _, _) where !facts.awaitsConfirm && wasNearFault(trail):
        return add(.unknownOutcome, trail, "expired, or was lost without confirms")
      case .missing(let stay) where stay.isFirst && !facts.awaitsConfirm: break
      default: return judgeUnconfirmed(trail, facts, resend)
      }
    }
    switch end {
    case .consumed: break
    case .dropped(let kind, let exemption, let queue, let text):
      explained[trail.id] = ExemptionCount(exemption, count: 1, hasEvidence: true)
      if kind == .discarded, copies?.take(copyOf: trail, rejectedFrom: queue) == true {
        return retriedByCopy += 1
      }
      add(kind, trail, of: consumer(of: trail, in: queue), text)
    case .unknown(let text):
      explained[trail.id] = ExemptionCount(.deadLetterHandover, count: 1, hasEvidence: false)
      add(.unknownOutcome, trail, text)
    case .missing(let stay): judgeMissing(trail, in: stay, resend)
    }
  }

  private func wasNearFault(_ trail: MessageTrail) -> Bool {
    if let disturbances {
      return disturbances.occur(
        from: trail.publishedAt.earlier(by: progressDeadline), to: trail.publishedAt + detection)
    }
    guard let period = history.faultPeriod else { return false }
    return period.lowerBound <= trail.publishedAt + detection
      && trail.publishedAt <= period.upperBound + progressDeadline
  }

  /// The program that answers for a message in this queue; nil if only its publisher can.
  private func consumer(of trail: MessageTrail, in queue: QueueID) -> Int? {
    (trail[queue].consumer ?? trail.first.consumer).map { Int($0) }
      ?? history.uses[queue]?.consumers.last
  }

  private mutating func judgeMissing(
    _ trail: MessageTrail, in stay: Stay, _ resend: ResendIndex.Answer
  ) {
    let (queue, visit) = (stay.queue, trail[stay.queue])
    let isUnacked = visit.state == .held && visit.deliveredAt >= stay.since
    let isMissing = !isUnacked || plan.criteria.rules.needsAcks
    guard trail.isConfirmed || isMissing else { return }
    guard let facts = trail.facts else {
      return add(.unknownOutcome, trail, "is missing from \(PublishFacts.path)")
    }
    guard let drainedAt = history.drainedAt[queue] else {
      return doubt(trail, in: stay, "may still be in the queue, which was not confirmed empty")
    }
    if history.purgedAt[queue] ?? .zero > trail.publishedAt {
      return doubt(
        trail, in: stay,
        plan.criteria.rules.needsAcks
          ? "is gone, but a purge, unbind, delete or stray ack may have removed it"
          : "is gone, but the queue was purged, unbound or deleted")
    }
    let isNacked = trail.answer == .nacked
    if stay.mayNotHaveArrived {
      explained[trail.id] = ExemptionCount(.deadLetterHandover, count: 1, hasEvidence: true)
      add(
        .lostInDeadLettering, trail, of: consumer(of: trail, in: queue),
        "was dead-lettered during a node failure, and never arrived in \(history.name(of: queue))")
    } else if !isNacked, let limit = limit(of: trail, in: stay, until: drainedAt) {
      let isLost = isMigration && trail.isConfirmed
      explained[trail.id] = ExemptionCount(
        limit, count: 1, hasEvidence: trail.isDeadLettered || isLost)
      if !trail.isDeadLettered {
        add(
          isLost ? .droppedAtLimit : .unknownOutcome, trail,
          "is gone, and possibly \(limit.coverage.cause)")
      }
    } else if !isNacked, let expiry = expiry(of: queue),
      history.idleness.wasIdle(queue, for: expiry, after: trail.publishedAt, until: drainedAt)
    {
      judgeQueueExpiry(trail, in: queue, after: expiry)
    } else if trail.isConfirmed {
      judgeConfirmed(trail, facts, in: stay, isMissing: isMissing)
    } else if isUnacked {
      add(.unknownOutcome, trail, "was neither confirmed nor acked, and is gone after its delivery")
    } else {
      judgeUnconfirmed(trail, facts, resend)
    }
  }

  /// An idle quorum queue expires whatever else clients do, and takes all its messages with it.
  private mutating func judgeQueueExpiry(
    _ trail: MessageTrail, in queue: QueueID, after expiry: Duration
  ) {
    let isQuorum = history.header.queues.first { $0.id == queue }?.kind == .quorum
    let isCertain =
      followsDeadLetters && (isQuorum || isMigration) && queue == trail.queue
      && lastSurvivals[queue] ?? .zero <= trail.publishedAt
    explained[trail.id] = ExemptionCount(.transientQueue, count: 1, hasEvidence: isCertain)
    add(
      isCertain ? .expired : .unknownOutcome, trail, cause: isCertain ? .queueExpiry : nil,
      "is gone, and its queue \(isCertain ? "has" : "may have") expired: it had no consumer for "
        + "\(expiry.written), and a declaration does not renew the lease of a quorum queue")
  }

  /// The account knows such doubts about a message's first queue by itself.
  private mutating func doubt(_ trail: MessageTrail, in stay: Stay, _ text: String) {
    if stay.isFirst { return add(.unknownOutcome, trail, text) }
    explained[trail.id] = ExemptionCount(.deadLetterHandover, count: 1, hasEvidence: false)
    add(.unknownOutcome, trail, "went to \(history.name(of: stay.queue)) and \(text)")
  }

  private mutating func judgeUnconfirmed(
    _ trail: MessageTrail, _ facts: PublishFacts, _ resend: ResendIndex.Answer
  ) {
    let isNacked = trail.answer == .nacked
    let failure = trail.isReturned ? "was returned" : isNacked ? "was nacked" : "was not confirmed"
    let stoppedAt = stop(of: history.program(of: trail.id.client), after: trail.publishedAt)
    let timeLeft = stoppedAt - trail.completedAt
    let wasOpen = timeLeft <= (facts.awaitsConfirm ? .zero : Self.reordering) && !isNacked
    // Without confirms, a program that a step ends has already counted the message as sent.
    let isExcused =
      stoppedAt == history.stoppedAt
      ? trail.publishedAt + Self.patience >= stoppedAt : facts.awaitsConfirm
    let isOfWorker = !trail.wasSeen && resends.isPartOfHandling(trail)
    if wasOpen, isExcused {
      add(.notFollowed, trail, "was in flight when Stoat stopped the program")
    } else if plan.criteria.rules.followsRetries, resend == .notResent, facts.awaitsConfirm,
      resendsElsewhere.contains(resendOf: trail)
    {
      return
    } else if hasEndToEndEvidence {
      let kind: ApplicationFinding.Kind = facts.awaitsConfirm ? .neverResent : .lostWithoutConfirms
      add(kind, trail, failure + " and never delivered; no resend was recognised")
    } else if plan.criteria.rules.followsRetries, isOfWorker, facts.awaitsConfirm,
      repeatedWork.mayHaveSkipped(causing: trail)
    {
      add(.unknownOutcome, trail, failure + ", and a redelivery was acked without a new publish")
    } else if followsDeadLetters, isOfWorker, repeatedWork.takeRedelivery(causing: trail) {
      // If the worker's next ack took effect, that may have been for the cause of this publish.
      if trail.nextAcked.map({ history.trails[Int($0)].secondReceiver != nil }) != false {
        add(.notFollowed, trail, "was sent while handling a message that was then redelivered")
      } else if facts.awaitsConfirm {
        add(.unknownOutcome, trail, failure + ", and a redelivery may have repeated it")
      } else {
        add(.lostWithoutConfirms, trail, "was never delivered, and what caused it was acked")
      }
    } else if !facts.awaitsConfirm {
      add(.lostWithoutConfirms, trail, "was never delivered, and the queue was empty at the end")
    } else if resend == .ambiguous {
      add(.unknownOutcome, trail, failure + "; IDs or bodies repeat, so a resend cannot be seen")
    } else if timeLeft < (resends.hasMovedOn(from: trail) ? Self.patience : progressDeadline) {
      add(.unknownOutcome, trail, failure + ", and the program was stopped too soon for a resend")
    } else {
      add(
        .neverResent, trail, failure + ", never delivered, and not resent by \(stoppedAt.inSeconds)"
      )
    }
  }

  /// When Stoat first ended the program after this time.
  private func stop(of program: Int, after time: Instant) -> Instant {
    history.record.terminations.first { $0.program == program && $0.at + Self.reordering >= time }?
      .at ?? history.stoppedAt
  }

  private mutating func judgeConfirmed(
    _ trail: MessageTrail, _ facts: PublishFacts, in stay: Stay, isMissing: Bool
  ) {
    let entered = stay.enteredAt
    let arrived = max(trail.completedAt, entered)
    func covers(_ exposure: MessageTrails.Exposure, for time: Duration) -> Bool {
      exposure.queue == stay.queue && exposure.capacity > 0
        && arrived + Self.reordering >= exposure.from && entered <= exposure.interruptedAt + time
    }
    // Stoat's own stop of a consumer is a certain cause only for the last messages.
    let isLast = entered + Self.reordering >= history.stoppedAt
    let certain = exposures.firstIndex {
      $0.isDisconnect && (isLast || $0.interruptedAt < history.stoppedAt)
        && covers($0, for: Self.reordering)
    }
    if let index = certain ?? exposures.firstIndex(where: { covers($0, for: detection) }) {
      exposures[index].capacity -= 1
      let exposure = exposures[index]
      explained[trail.id] = ExemptionCount(.automaticAcks, count: 1, hasEvidence: certain != nil)
      add(
        certain == nil ? .lostByEither : .lostInFlight, trail, of: exposure.program,
        "never arrived, after a failure at \(exposure.interruptedAt.inSeconds)")
    } else if facts.isTransient,
      walk.mayLoseMemory(of: stay.queue, since: entered)
        ?? history.nodeFailures.contains(where: { $0.at + detection >= entered })
    {
      explained[trail.id] = ExemptionCount(.transientMessages, count: 1, hasEvidence: true)
      let fate = trail[stay.queue].state == .held ? "acked" : "delivered"
      if isMissing { add(.lostTransient, trail, "was confirmed and never \(fate)") }
    } else if facts.passedTransientExchange,
      plan.nodes.allSatisfy(
        history.nodeFailures.filter { $0.at < entered }.flatMap(\.nodes).contains)
    {
      explained[trail.id] = ExemptionCount(.transientMessages, count: 1, hasEvidence: false)
      add(.unknownOutcome, trail, "is gone; its transient exchange may have lost its bindings")
    } else {
      list(trail, as: nil, lostIn: stay.queue)
    }
  }

  /// How long the queue may be unused before RabbitMQ deletes it.
  private func expiry(of id: QueueID) -> Duration? {
    guard let queue = plan.queues.dropFirst(Int(id.rawValue)).first else { return nil }
    let limits = [
      queue.options.arguments["x-expires"], queue.policy["expires"],
      queue.operatorPolicy["expires"],
    ]
    return limits.compactMap { $0?.integer }.filter { $0 > 0 }.min().map { .milliseconds($0) }
  }

  /// A limit of the message or its queue that could have dropped it.
  private func limit(of trail: MessageTrail, in stay: Stay, until end: Instant) -> Exemption? {
    if walk.timeToLive(of: trail, in: stay) <= end - stay.enteredAt { return .messageTTL }
    let limit = walk.policy(of: stay.queue).deliveryLimit ?? .max
    if stay.isFirst, trail.first.deliveries > limit { return .deliveryLimit }
    return walk.mayOverflow(stay.queue) ? .lengthLimit : nil
  }

  /// The proxy has already counted the messages that the broker dropped silently.
  private mutating func judgeUnrouted() {
    let returns = ReturnedPublishes(history, resends: resends)
    for (index, (facts, time)) in history.unrouted.enumerated() {
      guard let answer = returns.answer(at: index), answer != .resent else { continue }
      let program = Int(facts.program)
      var kind: ApplicationFinding.Kind =
        facts.isMandatory && facts.unrouted != .dropped ? .returnedNeverResent : .unroutable
      var text = "reached no queue, and was never resent"
      if answer == .ambiguous {
        kind = .unknownOutcome
        text = "reached no queue, and a later publish may be a resend or another message"
      } else if facts.unrouted != .dropped, time + Self.patience > stop(of: program, after: time),
        !findings.contains(where: { $0.kind == kind && $0.program == program })
      {
        kind = .unknownOutcome
        text = "reached no queue, and the program was stopped too soon for a resend"
      }
      if facts.unrouted != .dropped {
        let label = labels(facts.labelOffset)
        findings.add(
          kind, of: program, messageID: label,
          "\(label.map { "message " + $0 } ?? "a message"), published at \(time.inSeconds), \(text)"
        )
      }
      missing.append(
        .init(
          finding: kind, publisher: program, queue: "", publishedAt: time,
          labelOffset: facts.labelOffset))
    }
  }

  private mutating func add(
    _ kind: ApplicationFinding.Kind, _ trail: MessageTrail, of program: Int? = nil,
    cause: ApplicationFinding.Cause? = nil, _ text: String
  ) {
    let (history, labels, offset) = (history, labels, trail.facts?.labelOffset ?? 0)
    var owner = program ?? history.program(of: trail.id.client)
    // The queues are the application's, even if a helper feeds them.
    let isOfQueues = [.expired, .deadLetterUnroutable, .lostInDeadLettering].contains(kind)
    if owner >= history.record.drain, isOfQueues || (kind == .unknownOutcome && trail.isConfirmed) {
      owner = 0
    }
    // A helper is not judged, but a program's message that it lost still needs an account.
    if owner >= history.record.drain, kind.verdict == .invalid,
      history.program(of: trail.id.client) < history.record.drain,
      plan.application?.options.accepts(kind.rawValue, of: owner) != true
    {
      return add(.unknownOutcome, trail, "\(text) (\(kind.rawValue), by a helper)")
    }
    findings.add(
      kind, of: owner, cause: cause,
      messageID: kind == .notFollowed ? nil : labels(offset),
      "message \(labels(offset) ?? trail.id.description), published to "
        + "\(history.name(of: trail.queue)) at \(trail.publishedAt.inSeconds), \(text)")
    if kind.verdict != .valid { list(trail, as: kind) }
  }

  private mutating func list(
    _ trail: MessageTrail, as kind: ApplicationFinding.Kind?, lostIn: QueueID? = nil
  ) {
    missing.append(.init(trail, finding: kind, lostIn: lostIn ?? trail.queue, in: history))
  }
}
