import Environment
package import Harness
package import Operations

/// Checks that a queue with a single active consumer delivers to one consumer at a time.
///
/// AMQP 0-9-1 does not tell a consumer whether it is active, and the previous consumer may still
/// receive and hold what was sent to it before a handover. So the only evidence is deliveries that
/// alternate between two consumers, each sent after the previous one arrived. The checker takes
/// linear time, and keeps an entry for each message of such a queue. See
/// docs/reference/guarantees.md.
///
/// The count of switches restarts whenever a consumer subscribes, a fault begins or a failure is
/// observed. Fewer than 3 are allowed until a node fault, because a consumer of higher priority
/// displaces the active one, which may return. Fewer than 12 within 5 s are allowed otherwise,
/// because an unreachable consumer is replaced and may return, and not every failure is observed.
package struct SingleActive: Checker {
  /// The name on the command line.
  package static let name = "single-active"
  /// What it judges.
  package static let guarantees: [Guarantee] = [.singleActive]

  /// Without failures, a consumer that stays subscribed is displaced only by the arrival of one
  /// with a higher priority. In A, B, A, B both are displaced, and the first delivery to A may be
  /// older than the latest arrival, but the others are not.
  private static let undisturbedLimit = Alternations.Limit(switches: 3, window: nil)
  /// A broker replaces a consumer whose node it cannot reach and may activate it again later, and
  /// not every such failure is observed. Failure detection cannot cause this rate of handovers.
  private static let disturbedLimit = Alternations.Limit(switches: 12, window: .seconds(5))

  private struct OpenOperation: Sendable {
    var queue: Int
    var action: Action
    var invokedAt: Instant
    var session: SessionID?
  }
  private struct Session: Sendable {
    var owner: SessionOpening?
    var sending = EarliestSending()
    /// The queue to which it is subscribed.
    var queue: Int?
  }
  private struct QueueState: Sendable {
    let isSingleActive: Bool
    var disturbed: ViolationLog
    /// What broke the lower limit, unless a failure that is observed later explains it.
    var suspects: [Witness] = []
    /// When the last failure that reached the queue had settled.
    var quietFrom = Instant.always
    var isQuiet = true
    var alternations = Alternations()
    var confirmed = 0
    var subscribers = 0
    var unansweredConsumes = 0
    /// Deliveries while at least two consumers were subscribed.
    var contested = 0
  }

  private static let causes = Exemption.consumerFailover.causes

  private let index: HistoryIndex
  private let isNeeded: Bool
  private let witnessLimit: Int
  private var vacuity: VacuityGuard
  private let rules: Rules
  private var disturbance: BrokerDisturbance
  private var faults: FaultView
  private var queues: [QueueState]
  private var sessions: [SessionID: Session] = [:]
  private var operations = OperationWindow<OpenOperation>()
  private var publishes: [MessageID: (operation: OperationID, at: Instant)] = [:]

  /// A checker for one history.
  package init(header: HistoryHeader, criteria: Criteria) {
    index = HistoryIndex(header: header)
    isNeeded = !criteria.singleActiveQueues.isEmpty
    rules = criteria.rules
    witnessLimit = criteria.witnessLimit
    disturbance = BrokerDisturbance(rules: rules, ignoresClientFaults: rules.clientFaultsSpareNodes)
    faults = FaultModels(header: header, criteria: criteria).singleActive
    vacuity = VacuityGuard(criteria: criteria)
    let log = ViolationLog(limit: criteria.witnessLimit)
    queues = header.queues.map { queue in
      QueueState(
        isSingleActive: criteria.singleActiveQueues.contains(queue.id),
        disturbed: log)
    }
  }

  /// Takes the next event.
  @inline(__always)
  package mutating func observe(_ event: TimedEvent) throws(CheckerFailure) {
    if isNeeded { try take(event) }
  }

  /// What was found; called once, after the last event.
  package mutating func conclude() throws(CheckerFailure) -> CheckerReport {
    try index.validate()
    let findings = zip(index.header.queues, queues).map { finding(of: $0, $1) }
    return CheckerReport(findings: findings, measures: [])
  }

  private func finding(of description: QueueDescription, _ queue: QueueState) -> Finding {
    let id = description.id
    let exercises = [Exercise(.deliveries, queue.contested)]
    guard queue.isSingleActive else {
      return Finding(
        guarantee: .singleActive, queue: id,
        judgement: .notExercised("the queue was not declared with a single active consumer"),
        exercises: exercises)
    }
    var calm = ViolationLog(limit: witnessLimit)
    let failures = faults.effects.only(Self.causes, in: EffectScope(consumersOf: description))
    for suspect in queue.suspects where !failures.occur(from: suspect.from, to: suspect.to) {
      calm.add(suspect)
    }
    var (log, rest) =
      rules.judgesAfterDisturbances ? (queue.disturbed, calm) : (calm, queue.disturbed)
    log.add(rest)
    let letters = index.receivesDeadLetters(id) ? queue.contested : 0
    return vacuity.finding(
      .singleActive, of: id, log, confirmed: queue.confirmed + letters, exercises: exercises,
      untested: queue.contested > 0 ? nil : "nothing was delivered while another consumer waited"
    ).exempting(
      [ExemptionCount(.consumerFailover, count: queue.alternations.tolerated, hasEvidence: true)],
      under: rules)
  }

  private mutating func take(_ event: TimedEvent) throws(CheckerFailure) {
    vacuity.observe(event.event)
    let recounts = disturbance.recounts
    if disturbance.observe(event) || disturbance.recounts != recounts {
      for place in queues.indices { queues[place].alternations.reset() }
    }
    if faults.observe(event) {
      let failures = faults.effects.only(Self.causes)
      for (place, queue) in index.header.queues.enumerated() where queues[place].isSingleActive {
        let own = failures.incidents.lazy.filter(EffectScope(consumersOf: queue).includes)
        queues[place].quietFrom = own.map(\.settled).max() ?? .always
      }
    }
    switch event.event {
    case .invoked(let invocation): try invoke(invocation, at: event.at)
    case .written(let written): write(written)
    case .completed(let operation, let outcome): try complete(operation, outcome)
    case .delivered(let delivery): try receive(delivery, at: event.at)
    case .settled(let settlement):
      if settlement.multiple { sessions[settlement.session]?.sending.forgetRoom() }
      sessions[settlement.session]?.sending.free(at: event.at.nanoseconds)
    case .sessionOpened(let opening): sessions[opening.session] = Session(owner: opening)
    case .sessionLost(let session, _):
      unsubscribe(session)
      sessions[session]?.sending.lose()
    default: break
    }
  }

  private mutating func invoke(_ invocation: Invocation, at: Instant) throws(CheckerFailure) {
    let queue = try index.place(of: invocation.queue)
    try operations.open(
      invocation.operation, OpenOperation(queue: queue, action: invocation.action, invokedAt: at))
    switch invocation.action {
    case .publish(let message) where queues[queue].isSingleActive && publishes[message] == nil:
      publishes[message] = (invocation.operation, at)
    case .consume:
      queues[queue].unansweredConsumes += 1
      queues[queue].alternations.reset()
    default: break
    }
  }

  private mutating func write(_ written: Written) {
    guard var open = operations[written.operation] else {
      // An operation that was written after its deadline may have started a consumer.
      if written.sequence == 0 { sessions[written.session]?.sending.consumeUnseen() }
      return
    }
    switch open.action {
    case .consume(let prefetch):
      open.session = written.session
      operations.update(written.operation, open)
      let recounts = disturbance.recounts
      sessions[written.session, default: Session()].sending.consume(
        prefetch: prefetch, invokedAt: open.invokedAt.nanoseconds, recounts: recounts)
    case .cancel: unsubscribe(written.session)
    case .get, .take, .drain: sessions[written.session]?.sending.forgetRoom()
    case .publish: break
    }
  }

  private mutating func complete(
    _ operation: OperationID, _ outcome: Outcome
  ) throws(CheckerFailure) {
    let open = try operations.close(operation)
    if outcome.isConfirmed { queues[open.queue].confirmed += 1 }
    guard case .consume = open.action else { return }
    queues[open.queue].unansweredConsumes -= 1
    queues[open.queue].alternations.reset()
    guard case .ok = outcome, let session = open.session else { return }
    unsubscribe(session)
    sessions[session]?.queue = open.queue
    queues[open.queue].subscribers += 1
  }

  private mutating func unsubscribe(_ session: SessionID) {
    guard let queue = sessions[session]?.queue else { return }
    sessions[session]?.queue = nil
    queues[queue].subscribers -= 1
  }

  private mutating func receive(_ delivery: Delivery, at: Instant) throws(CheckerFailure) {
    let queue = try index.place(of: delivery.queue)
    let receipt = delivery.receipt
    let publish = publishes[receipt.message]
    let recounts = disturbance.recounts
    _ = sessions[receipt.session, default: Session()].sending.push(
      publishedAt: publish?.at.nanoseconds ?? .min, recounts: recounts)
    guard queues[queue].isSingleActive else { return }
    if queues[queue].subscribers > 1 { queues[queue].contested += 1 }
    let isUndisturbed = queues[queue].quietFrom < at
    if queues[queue].isQuiet != isUndisturbed {
      queues[queue].isQuiet = isUndisturbed
      queues[queue].alternations.reset()
    }
    // A consumer whose consume-ok is still on its way may already have displaced another.
    if isUndisturbed, queues[queue].unansweredConsumes > 0 { return }
    let sentAfter = sessions[receipt.session]?.sending.counted ?? .min
    let step = Alternations.Step(
      session: receipt.session, message: receipt.message, publish: publish?.operation,
      sentAfter: Instant(nanoseconds: sentAfter), receivedAt: at)
    let limit = isUndisturbed ? Self.undisturbedLimit : Self.disturbedLimit
    for steps in queues[queue].alternations.add(step, limit: limit) {
      let witness = self.witness(of: steps, queue: queue)
      if isUndisturbed {
        queues[queue].suspects.append(witness)
      } else {
        queues[queue].disturbed.add(witness)
      }
    }
  }

  private func witness(of steps: [Alternations.Step], queue: Int) -> Witness {
    let (first, second, last) = (steps[0], steps[1], steps[steps.count - 1])
    let one: WitnessText = "\(first.session, of: sessions[first.session]?.owner)"
    let other: WitnessText = "\(second.session, of: sessions[second.session]?.owner)"
    let name = index.header.queues[queue].name
    let switches = steps.count - 1
    let span = "from \(first.receivedAt.text) to \(last.receivedAt.text)"
    return Witness(
      message: last.message == .foreign ? nil : last.message,
      operations: steps.compactMap(\.publish), from: first.receivedAt, to: last.receivedAt,
      text: "\(one) and \(other) were both active on \(name): \(span), its deliveries switched "
        + "between them \(switches) times, each sent after the previous one had arrived")
  }
}
