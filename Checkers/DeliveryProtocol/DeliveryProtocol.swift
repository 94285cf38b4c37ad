import Environment
package import Harness
package import Operations

/// Judges whether what clients were sent keeps to the protocol, whatever the messages are.
///
/// It is the sibling of `ConfirmProtocol`; definitions are in docs/reference/guarantees.md. What
/// breaks them is a finding of this guarantee alone: the other checkers go on with what is still
/// sure.
package struct DeliveryProtocol: Checker {
  /// The name on the command line.
  package static let name = "delivery-protocol"
  /// What it judges.
  package static let guarantees: [Guarantee] = [.deliveryProtocol]

  /// What is remembered of one session.
  private struct Session: Sendable {
    var owner: SessionOpening?
    /// The highest tag of the instants before `at`.
    var highest: UInt64 = 0
    /// When it received something last.
    var at = Instant(nanoseconds: .min)
    /// The tags of that instant, which may have come in any order.
    var tags: [UInt64] = []
    var lostAt: Instant?
    /// Whether something was written late of which nobody knows what it asked for.
    var mayConsume = false
  }
  /// A push to a session whose client has not asked for a consumer yet.
  private struct Unasked: Sendable {
    var queue: Int
    var at: Instant
    var receipt: Receipt
  }
  private struct QueueState: Sendable {
    var violations: ViolationLog
    var deliveries = 0
    var confirmed = 0
  }
  private enum OpenOperation: Sendable {
    case publish(queue: Int)
    case other(queue: Int)
  }
  /// The most pushes without a consumer that are looked at once all is known.
  private static let mostUnasked = 1 << 16

  private let index: HistoryIndex
  private var vacuity: VacuityGuard
  private var queues: [QueueState]
  private var sessions: [Session] = []
  private var operations = OperationWindow<OpenOperation>()
  private var unasked: [Unasked] = []
  /// By client: when it asked for a consumer first.
  private var consumedAt: [Instant?]

  /// A checker for one history.
  package init(header: HistoryHeader, criteria: Criteria) {
    index = HistoryIndex(header: header)
    vacuity = VacuityGuard(criteria: criteria)
    queues = header.queues.map { _ in
      QueueState(violations: ViolationLog(limit: criteria.witnessLimit))
    }
    consumedAt = Array(repeating: nil, count: index.clientBound)
  }

  /// Takes the next event.
  @inline(__always)
  package mutating func observe(_ event: TimedEvent) throws(CheckerFailure) {
    vacuity.observe(event.event)
    switch event.event {
    case .invoked(let invocation): try invoke(invocation, at: event.at)
    case .written(let written):
      guard written.sequence == 0, operations[written.operation] == nil else { return }
      sessions[try place(of: written.session)].mayConsume = true
    case .completed(let operation, let outcome): try complete(operation, outcome, at: event.at)
    case .delivered(let delivery):
      let queue = try index.place(of: delivery.queue)
      try askForConsumer(delivery.receipt, from: queue, at: event.at)
      try receive(delivery.receipt, from: queue, at: event.at)
    case .sessionOpened(let opening):
      sessions[try place(of: opening.session)].owner = opening
    case .sessionLost(let session, let reason):
      let place = try place(of: session)
      if reason.breach != nil { try breach(of: place, reason.words, at: event.at) }
      // Sessions that the harness closes after the run tell nothing about the broker.
      if !vacuity.isOver, sessions[place].lostAt == nil { sessions[place].lostAt = event.at }
    default: break
    }
  }

  /// What was found; called once, after the last event.
  package mutating func conclude() throws(CheckerFailure) -> CheckerReport {
    try index.validate()
    judgeUnasked()
    let findings = queues.indices.map { place in
      let queue = queues[place]
      let id = index.header.queues[place].id
      // A queue of dead letters need not have publishers of its own.
      let received = index.receivesDeadLetters(id) ? queue.deliveries : 0
      return vacuity.finding(
        .deliveryProtocol, of: id, queue.violations, confirmed: max(queue.confirmed, received),
        exercises: [Exercise(.deliveries, queue.deliveries)],
        untested: queue.deliveries > 0 ? nil : "nothing was delivered")
    }
    return CheckerReport(findings: findings, measures: [])
  }

  // MARK: - Events

  private mutating func invoke(
    _ invocation: Invocation, at: Instant
  ) throws(CheckerFailure) {
    let queue = try index.place(of: invocation.queue)
    var open = OpenOperation.other(queue: queue)
    switch invocation.action {
    case .publish: open = .publish(queue: queue)
    case .consume:
      let client = Int(invocation.client.rawValue)
      if client < consumedAt.count, consumedAt[client] == nil { consumedAt[client] = at }
    case .get, .take, .drain, .cancel: break
    }
    try operations.open(invocation.operation, open)
  }

  private mutating func complete(
    _ operation: OperationID, _ outcome: Outcome, at: Instant
  ) throws(CheckerFailure) {
    switch try operations.close(operation) {
    case .publish(let queue): if case .ok = outcome { queues[queue].confirmed += 1 }
    case .other(let queue):
      if case .ok(.message(let receipt)) = outcome {
        try receive(receipt, from: queue, at: at)
      }
    }
  }

  private mutating func receive(
    _ receipt: Receipt, from queue: Int, at: Instant
  ) throws(CheckerFailure) {
    let place = try place(of: receipt.session)
    queues[queue].deliveries += 1
    if let lostAt = sessions[place].lostAt, lostAt < at {
      violate(receipt, of: queue, at: at, "after the session was lost at \(lostAt.text)")
    }
    if at > sessions[place].at {
      sessions[place].highest = max(sessions[place].highest, sessions[place].tags.max() ?? 0)
      sessions[place].tags.removeAll(keepingCapacity: true)
      sessions[place].at = at
    }
    let (tag, highest) = (receipt.tag, sessions[place].highest)
    if tag == 0 {
      violate(receipt, of: queue, at: at, "but delivery tags start at 1")
    } else if tag <= highest || sessions[place].tags.contains(tag) {
      let before = max(highest, sessions[place].tags.contains(tag) ? tag : 0)
      violate(receipt, of: queue, at: at, "but tag \(before) had already been delivered")
    }
    sessions[place].tags.append(tag)
  }

  private mutating func askForConsumer(
    _ receipt: Receipt, from queue: Int, at: Instant
  ) throws(CheckerFailure) {
    let place = try place(of: receipt.session)
    guard let owner = sessions[place].owner, Int(owner.client.rawValue) < consumedAt.count,
      consumedAt[Int(owner.client.rawValue)] == nil, !sessions[place].mayConsume,
      unasked.count < Self.mostUnasked
    else { return }
    unasked.append(Unasked(queue: queue, at: at, receipt: receipt))
  }

  /// A history that tells of no consumer at all leaves them out.
  private mutating func judgeUnasked() {
    guard consumedAt.contains(where: { $0 != nil }) else { return }
    for push in unasked {
      let session = sessions[Int(push.receipt.session.rawValue)]
      guard let owner = session.owner, !session.mayConsume else { continue }
      if let since = consumedAt[Int(owner.client.rawValue)], since <= push.at { continue }
      violate(
        push.receipt, of: push.queue, at: push.at,
        "but its client had not registered a consumer")
    }
  }

  /// The broker broke the protocol on a session, whose client is about one queue.
  private mutating func breach(
    of session: Int, _ words: String, at: Instant
  ) throws(CheckerFailure) {
    let owner = sessions[session].owner
    guard let client = owner.flatMap({ index.client($0.client) }) else { return }
    let name: WitnessText = "\(SessionID(UInt32(session)), of: owner)"
    queues[try index.place(of: client.queue)].violations.add(
      Witness(from: at, to: at, text: "\(name) was lost at \(at.text): \(words)"))
  }

  private mutating func violate(
    _ receipt: Receipt, of queue: Int, at: Instant, _ why: String
  ) {
    let session = sessions[Int(receipt.session.rawValue)]
    let message = receipt.message == .foreign ? nil : receipt.message
    let what: WitnessText = message.map { "\($0)" } ?? "a message with no ID from this run"
    queues[queue].violations.add(
      Witness(
        message: message, from: at, to: at,
        text: "\(what) was delivered from \(index.header.queues[queue].name) to "
          + "\(receipt.session, of: session.owner)\(asTag: receipt.tag) at \(at.text), \(why)"))
  }

  private mutating func place(of session: SessionID) throws(CheckerFailure) -> Int {
    try sessions.place(of: session, adding: Session())
  }
}
