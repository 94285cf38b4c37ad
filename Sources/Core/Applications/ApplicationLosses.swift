import Environment
package import Harness
package import Operations

/// Decides for each missing message whether the application's choices explain its loss. The broker
/// answers for every confirmed message that they do not explain.
package struct ApplicationLosses: Sendable {
  private typealias Trail = MessageTrails.Trail

  /// The least time that a program gets to resend, and the most that a message is in flight.
  private static let patience = Duration.seconds(5)
  /// How much later than another a message may be published and still enter the queue first.
  private static let reordering = Duration.seconds(1)

  package private(set) var findings: [ApplicationFinding]
  package private(set) var explained: [MessageID: ExemptionCount] = [:]
  private let history: MessageTrails
  private let plan: TestPlan
  private let resends: ResendIndex
  private let policies: [DropPolicy]
  private var exposures: [MessageTrails.Exposure]

  package init(_ history: MessageTrails, plan: TestPlan) {
    (self.history, self.plan, policies) = (history, plan, plan.queues.map(\.dropPolicy))
    (findings, exposures) = (history.record.findings, history.exposures)
    resends = ResendIndex(history)
    var received: Set<ResendIndex.Body> = []
    for (index, trail) in history.trails.enumerated() where trail.wasSent {
      let body = history.body(of: trail)
      if let program = trail.secondReceiver {
        add(.deliveredTwice, trail, of: program, "was delivered again before its ack took effect")
      } else if let program = trail.receiver, received.contains(body) {
        add(.deliveredTwice, trail, of: program, "was a resend of a message that had arrived")
      }
      let recurs = resends.recurs(body, after: index)
      let isResent = recurs && trail.facts?.awaitsConfirm == true && !resends.isAmbiguous(body)
      if isResent, trail.receiver != nil, !trail.outcome.isConfirmed { received.insert(body) }
      if !trail.isSettled, trail.outcome.isConfirmed || !isResent { judge(trail, recurs: recurs) }
    }
    let order = ApplicationFinding.Kind.allCases
    findings.sort {
      (order.firstIndex(of: $0.kind) ?? 0, $0.program) < (
        order.firstIndex(of: $1.kind) ?? 0, $1.program
      )
    }
  }

  package var programs: [ApplicationRecord.Program] { history.record.programs }

  private mutating func add(
    _ kind: ApplicationFinding.Kind, _ trail: Trail, of program: Int? = nil, _ text: String
  ) {
    let queues = history.header.queues
    findings.add(
      kind, of: program ?? history.program(of: trail.id.client),
      "message \(trail.id), published to \(queues.first { $0.id == trail.queue }?.name ?? "") at "
        + "\(trail.publishedAt.inSeconds), \(text)"
    )
  }

  private mutating func judge(_ trail: Trail, recurs: Bool) {
    // A program that received it without giving it back may have processed it.
    let isMissing = trail.deliveries == 0 || trail.isRequeued
    guard trail.outcome.isConfirmed || isMissing else { return }
    guard let facts = trail.facts else {
      return add(.unknownOutcome, trail, "is missing from \(PublishFacts.path)")
    }
    guard let drainedAt = history.drainedAt[trail.queue] else {
      return add(.unknownOutcome, trail, "may still be in the queue, which was not confirmed empty")
    }
    if history.purgedAt[trail.queue] ?? .zero > trail.publishedAt {
      return add(.unknownOutcome, trail, "is gone, but the queue was purged, unbound or deleted")
    }
    let isNacked = trail.outcome == .info(.nacked)
    if !isNacked, let limit = limit(of: trail, facts, until: drainedAt) {
      explained[trail.id] = ExemptionCount(limit, count: 1, hasEvidence: trail.isDeadLettered)
      if !trail.isDeadLettered {
        add(.unknownOutcome, trail, "is gone, and possibly \(limit.coverage.cause)")
      }
    } else if !isNacked, let expiry = expiry(of: trail.queue),
      history.idleness.wasIdle(trail.queue, for: expiry, after: trail.publishedAt, until: drainedAt)
    {
      explained[trail.id] = ExemptionCount(.transientQueue, count: 1, hasEvidence: false)
      add(
        .unknownOutcome, trail,
        "is gone, and its queue may have expired: it had no consumer for \(expiry.written), and a "
          + "declaration does not renew the lease of a quorum queue")
    } else if trail.outcome.isConfirmed {
      judgeConfirmed(trail, facts, isMissing: isMissing)
    } else {
      judgeUnconfirmed(trail, facts, recurs: recurs)
    }
  }

  private mutating func judgeUnconfirmed(_ trail: Trail, _ facts: PublishFacts, recurs: Bool) {
    let isNacked = trail.outcome == .info(.nacked)
    let failure = trail.isReturned ? "was returned" : isNacked ? "was nacked" : "was not confirmed"
    let timeLeft = history.stoppedAt - trail.completedAt
    let hasMovedOn = resends.hasMovedOn(history.body(of: trail).flow, since: trail.completedAt)
    let wasOpen = timeLeft <= (facts.awaitsConfirm ? .zero : Self.reordering) && !isNacked
    if wasOpen, trail.publishedAt + Self.patience >= history.stoppedAt {
      add(.notFollowed, trail, "was in flight when Stoat stopped the program")
    } else if !facts.awaitsConfirm {
      add(.lostWithoutConfirms, trail, "was never delivered, and the queue was empty at the end")
    } else if recurs {
      add(.unknownOutcome, trail, failure + "; bodies repeat, so a resend cannot be seen")
    } else if timeLeft < (hasMovedOn ? Self.patience : LivenessPlan(plan).progressDeadline) {
      add(.unknownOutcome, trail, failure + ", and the load ended too soon for a resend")
    } else {
      add(
        .neverResent, trail,
        failure + ", never delivered, and not resent by \(history.stoppedAt.inSeconds)")
    }
  }

  private mutating func judgeConfirmed(_ trail: Trail, _ facts: PublishFacts, isMissing: Bool) {
    // A queue sends to a consumer on a failed node until it detects the failure.
    let detection = plan.cluster.netTick * 2
    let published = trail.publishedAt
    func covers(_ exposure: MessageTrails.Exposure, for time: Duration) -> Bool {
      exposure.queue == trail.queue && exposure.capacity > 0
        && trail.completedAt + Self.reordering >= exposure.from
        && published <= exposure.interruptedAt + time
    }
    // Stoat's own stop of a consumer is a certain cause only for the last messages.
    let isLast = published + Self.reordering >= history.stoppedAt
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
      history.nodeFailures.contains(where: { $0.at + detection >= published })
    {
      explained[trail.id] = ExemptionCount(.transientMessages, count: 1, hasEvidence: true)
      if isMissing { add(.lostTransient, trail, "was confirmed and never delivered") }
    } else if facts.passedTransientExchange,
      plan.nodes.allSatisfy(
        history.nodeFailures.filter { $0.at < published }.flatMap(\.nodes).contains)
    {
      explained[trail.id] = ExemptionCount(.transientMessages, count: 1, hasEvidence: false)
      add(.unknownOutcome, trail, "is gone; its transient exchange may have lost its bindings")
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
  private func limit(of trail: Trail, _ facts: PublishFacts, until end: Instant) -> Exemption? {
    let policy = policies.dropFirst(Int(trail.queue.rawValue)).first ?? DropPolicy()
    let ttl = min(policy.messageTTL ?? .milliseconds(UInt32.max), .milliseconds(facts.expiration))
    if ttl <= end - trail.publishedAt { return .messageTTL }
    if trail.deliveries > policy.deliveryLimit ?? .max { return .deliveryLimit }
    let canFill = policy.maxLengthBytes != nil || history.trails.count > policy.maxLength ?? .max
    return policy.dropsHead && canFill ? .lengthLimit : nil
  }
}
