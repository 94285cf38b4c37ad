import Environment
package import Harness
package import Operations

/// Follows every message from its publish to its last delivery and gives it one fate.
///
/// Definitions are in docs/reference/guarantees.md. It keeps 40 bytes a message, and as many for
/// each queue from which it came as a dead letter.
///
/// - A take is a dequeue without an ack. With M messages missing and K indeterminate takes, M - K
///   are lost; after an indeterminate drain, none is. An indeterminate get explains no loss,
///   because its message is requeued, unless a multiple ack may have covered it.
/// - If all nodes are healthy and none knows the queue, its messages count as gone. A later
///   delivery of an outstanding message refutes a confirmation of emptiness.
/// - Dead-letter queues form a chain, which must be confirmed empty in order; cycles are not
///   checked. A dead letter may be moved twice, so duplicates are violations only if no failure
///   explains them.
/// - A duplicate without the `redelivered` flag is a violation if an earlier delivery also lacked
///   it, or if it was definitely sent after the first receipt; otherwise it is undecided. A first
///   delivery with the flag is one only if no failure, lost session or unanswered get explains it,
///   nor `CancelledDeliveries`.
/// - Two holds definitely overlap if both sessions were alive after the later receipt. Other
///   overlaps, and messages with over 64 holders, give unknown.
package struct Ledger: AccountingChecker {
  /// The name on the command line.
  package static let name = "ledger"
  /// What it judges.
  package static let guarantees: [Guarantee] = [
    .atLeastOnce, .deadLetters, .integrity, .flaggedRedelivery, .noResurrection, .exclusiveHold,
    .channelOrder,
  ]

  /// An operation that has not ended.
  enum OpenOperation: Sendable {
    case publish(MessageSlot)
    case other(OtherOperation)
  }
  /// An operation that is no publish.
  struct OtherOperation: Sendable {
    var action: Action
    var queue: Int
    var at: Instant
    /// How many proofs of emptiness of the queue surely came before.
    var epoch: Int
    var session: SessionID?
  }

  /// The most events of one instant that wait for the rest of it.
  private static let mostPatience = 1 << 20

  let index: HistoryIndex
  let routes: DeadLetterRoutes
  let criteria: Criteria
  var vacuity: VacuityGuard
  var queues: [QueueLedger]
  var messages: MessageStore
  var sessions = SessionTable()
  var operations = OperationWindow<OpenOperation>()
  var suspicions = SuspicionBook()
  /// What is decided once the whole history is known: whether something disturbed the brokers, and
  /// which proofs of emptiness were wrong.
  var pending: [Suspicion] = []
  var disturbance: BrokerDisturbance
  private(set) var faults: FaultEffectTracker
  /// When the last disturbance so far had settled.
  private(set) var quietFrom = Instant.always
  var acks = AckLog()
  /// What a failure or a lost consumer may explain, which is decided at the end.
  var repetitions: [Repetition] = []
  /// Nil unless a policy or client choice allows a loss.
  private(set) var drops: DropLog?
  /// When messages were discarded, in nanoseconds; empty unless a queue dead-letters at most once.
  var discards: [MessageSlot: Int64] = [:]
  /// Nil unless publishers resend.
  private(set) var resends: Resends?
  /// Nil unless the plan has faults.
  var lossDates: (any LossDating)?
  /// Nil unless consumers stay connected after a consumer timeout.
  private(set) var timeouts: ConsumerTimeouts?
  /// Nil unless a queue has a dead-letter queue.
  var letterOrder: DeadLetterOrder?
  /// Gets that ended in doubt before they were written.
  var unwrittenGets: [OperationID: UnseenGet] = [:]
  /// What was received at the present instant of messages that nobody has published yet, and what
  /// was said of it: events of one instant may have happened in any order.
  private var patience: [TimedEvent] = []
  /// The sessions whose events are among these.
  private var patientSessions: [SessionID] = []
  /// Messages that were received or finished at the present instant.
  var touched = TouchedMessages()
  /// Whether a session was lost before the run was over: it may have been sent what nobody read.
  private(set) var wasSessionLost = false
  /// Whether the history reaches the end of the run.
  private(set) var isOver = false

  /// A checker for one history.
  package init(header: HistoryHeader, criteria: Criteria) {
    index = HistoryIndex(header: header)
    routes = DeadLetterRoutes(index)
    self.criteria = criteria
    disturbance = BrokerDisturbance(rules: criteria.rules)
    faults = FaultEffectTracker(header: header, plan: criteria.liveness, followsMirrors: true)
    vacuity = VacuityGuard(criteria: criteria)
    queues = header.queues.map { QueueLedger(queue: $0, witnessLimit: criteria.witnessLimit) }
    messages = MessageStore(clientBound: index.clientBound, hops: routes.hops)
    let models = FaultModels(header: header, criteria: criteria)
    if criteria.allowances.contains(where: \.canLose) || !criteria.atMostOnceSources.isEmpty {
      drops = DropLog(index, rules: criteria.rules, faults: models.drops)
    }
    if criteria.allowances.contains(where: \.resendsUnconfirmed) { resends = Resends() }
    timeouts = ConsumerTimeouts(criteria.consumerTimeouts)
    letterOrder = DeadLetterOrder(header: header, criteria: criteria)
    if criteria.datesLosses { lossDates = models.lossDates }
  }

  /// Takes the next event.
  package mutating func observe(_ event: TimedEvent) throws(CheckerFailure) {
    if isPatienceOver(at: event.at) { try losePatience() }
    try consider(event)
  }

  /// Takes the next events. What waited is taken before an event is looked at, so that none is
  /// copied for it.
  package mutating func observe(_ events: Span<TimedEvent>) throws(CheckerFailure) {
    for place in events.indices {
      if isPatienceOver(at: events[place].at) { try losePatience() }
      try consider(events[place])
    }
  }

  @inline(__always)
  private func isPatienceOver(at instant: Instant) -> Bool {
    !patience.isEmpty && instant > patience[0].at
  }

  @inline(__always)
  private mutating func consider(_ event: TimedEvent) throws(CheckerFailure) {
    vacuity.observe(event.event)
    if disturbance.observe(event) { disturb() }
    if !isPatient(with: event) { try take(event) }
  }

  /// Whether to look first at what else happens at the same instant.
  @inline(__always)
  private mutating func isPatient(with event: TimedEvent) -> Bool {
    switch event.event {
    case .delivered(let delivery): return isPatient(with: delivery.receipt, event)
    case .completed(_, .ok(.message(let receipt))): return isPatient(with: receipt, event)
    case .settled(let settlement):
      guard !patience.isEmpty, patientSessions.contains(settlement.session) else { return false }
      patience.append(event)
      return true
    case .sessionLost(let session, _):
      guard !patience.isEmpty, patientSessions.contains(session) else { return false }
      patience.append(event)
      return true
    default: return false
    }
  }

  @inline(__always)
  private mutating func isPatient(with receipt: Receipt, _ event: TimedEvent) -> Bool {
    guard receipt.message != .foreign, messages.slot(of: receipt.message) == nil,
      patience.count < Self.mostPatience
    else { return false }
    patience.append(event)
    if !patientSessions.contains(receipt.session) { patientSessions.append(receipt.session) }
    return true
  }

  private mutating func losePatience() throws(CheckerFailure) {
    let events = patience
    patience = []
    patientSessions = []
    for event in events { try take(event) }
  }

  @inline(__always)
  private mutating func take(_ event: TimedEvent) throws(CheckerFailure) {
    let at = event.at
    if faults.observe(event) { quietFrom = faults.settled(.disturbances) }
    try drops?.observe(event, quietFrom: quietFrom)
    resends?.observe(event.event)
    lossDates?.observe(event, quietFrom: quietFrom)
    timeouts?.observe(event)
    letterOrder?.observe(event)
    switch event.event {
    case .invoked(let invocation): try invoke(invocation, at: at)
    case .written(let written): try write(written)
    case .completed(let operation, let outcome): try complete(operation, outcome, at: at)
    case .delivered(let delivery):
      try receive(delivery.receipt, from: index.place(of: delivery.queue), at: at)
    case .settled(let settlement): try settle(settlement, at: at)
    case .sessionOpened(let opening): try sessions.open(opening, at: at)
    case .sessionLost(let session, _): try lose(session, at: at)
    case .broker(let event): try learn(event, at: at)
    case .fault: for place in queues.indices { queues[place].exercise.challenge() }
    case .phase(.done): isOver = true
    case .answered, .returned, .watched, .phase: break
    }
  }

  package mutating func confirm(late confirms: [LateConfirm]) {
    for late in confirms {
      guard let slot = messages.slot(of: late.message) else { continue }
      messages[slot].complete(.confirmed, at: late.at)
      drops?.confirm(late)
    }
  }

  /// What was found; called once, after the last event.
  package mutating func conclude() throws(CheckerFailure) -> CheckerReport {
    try losePatience()
    try index.validate()
    try routes.validate()
    decideLiveSessions()
    decidePending()
    let effects = faults.effects
    reportOvertakenLetters(under: effects)
    if criteria.rules.judgesAfterDisturbances, isOver, !isUndisturbed {
      judgeRepetitions(under: effects)
    }
    try close(under: effects)
    for queue in queues { try queue.totals.reconcile() }
    try reconcileLetters()
    let reach = FailureReach(faults)
    var report = CheckerReport(
      findings: queues.flatMap {
        locatingFailures(in: findings(of: $0), of: $0.description, reach)
      },
      measures: queues.flatMap { $0.totals.measures }, totals: queues.map(\.totals))
    report.accounts = queues.map(\.account)
    return report
  }

  /// Counts a violation; its witness is made only while there is room for it.
  mutating func report(
    _ log: WritableKeyPath<QueueLedger, ViolationLog>, of queue: Int,
    _ witness: (borrowing Ledger) -> Witness
  ) {
    let kept = queues[queue][keyPath: log].hasRoom ? witness(self) : nil
    queues[queue][keyPath: log].add(kept)
  }

  private mutating func lose(_ session: SessionID, at: Instant) throws(CheckerFailure) {
    let place = try sessions.place(of: session)
    // Sessions that the harness closes after the run tell nothing about the broker.
    guard !isOver, !sessions[place].isLost else { return }
    wasSessionLost = true
    while let held = sessions[place].held.takeFirst(through: .max) {
      queues[Int(held.queue)].totals.abandoned += 1
      lossDates?.noteReturn(of: held.slot, at: at)
      queues[Int(held.queue)].exercise.returns += 1
      if held.slot != .none, messages[held.slot].holds < .max { messages[held.slot].holds -= 1 }
    }
    endWaiting(of: place, isAlive: false)
    // The broker may have sent a delivery to a consumer that never received one.
    if sessions[place].sources.isEmpty, let owner = sessions[place].owner?.client,
      let client = index.header.clients.first(where: { $0.id == owner && $0.role == .consumer })
    {
      queues[try index.place(of: client.queue)].consumerLosses.append(at)
    }
    for queue in sessions[place].sources {
      queues[Int(queue)].consumers -= 1
      queues[Int(queue)].consumerLosses.append(at)
      queues[Int(queue)].exercise.challenge()
    }
    sessions.lose(place, at: at)
  }

  private mutating func disturb() {
    for place in queues.indices { queues[place].exercise.challenge() }
    if !disturbance.cameUnplanned { sessions.disturb(from: disturbance.from) }
  }

  private mutating func learn(_ event: BrokerEvent, at: Instant) throws(CheckerFailure) {
    guard event.kind == .drained || event.kind == .undrained else { return }
    guard let queue = event.queue else {
      throw CheckerFailure("a drained or undrained event at \(at.text) names no queue")
    }
    let place = try index.place(of: queue)
    if event.kind == .drained {
      precede(at, of: place)
      queues[place].prove(at: at)
    } else if event.emptiness?.saysVanished(of: index.header.nodes) == true {
      precede(at, of: place)
      queues[place].vanish(at: at)
    }
  }

  /// A proof of emptiness comes before all else of its instant.
  private mutating func precede(_ at: Instant, of place: Int) {
    touched.letProofPrecede(at: at, of: place, number: queues[place].proofs.count, &messages)
  }
}

extension EmptinessEvidence {
  /// Whether all nodes were there and well, and none of them knew the queue any more.
  fileprivate func saysVanished(of nodes: [NodeID]) -> Bool {
    isWell == true && unasked.isEmpty && queues.isEmpty && replicas.isEmpty && !nodes.isEmpty
      && nodes.allSatisfy(strangers.contains)
  }
}
