import Environment
package import Harness
package import Operations

/// Checks the linearizability of publishes and dequeues, without sessions, flags or pushed
/// deliveries. It judged all histories before rules 6, and still judges those of Jepsen, whose
/// verdicts must not change. It keeps about 20 bytes an operation, 24 a message and 32 a get.
///
/// A message may come again if it was nacked, or unsettled when its session was lost. So may an
/// acked one, unless the channel got a later reply before any disturbance. A quorum queue may also
/// repeat a message if a failure of the queue falls between its get and the proof of its
/// ack, which is a later get on that channel that returns a message.
package struct PolledQueueChecker: Checker {
  /// The name on the command line.
  package static let name = "linearizable-queue"
  /// What it judges.
  package static let guarantees: [Guarantee] = [.linearizableFIFO, .linearizableBag]

  private enum OpenOperation: Sendable {
    case publish(queue: Int, value: Int32)
    case dequeue(queue: Int, QueueRecorder.Dequeue, client: Int32, isTake: Bool, at: Instant)
    case drain(queue: Int, QueueRecorder.Dequeue, client: Int)
    case other
  }
  private let index: HistoryIndex
  private let witnessLimit: Int
  private var vacuity: VacuityGuard
  private(set) var queues: [PolledQueue]
  private var operations = OperationWindow<OpenOperation>()
  /// By client: the drain that it has open, -1 for none.
  private var drains: [Int32]
  /// By client: whether the broker answered its last get with 404.
  private var wasRefused: [Bool]
  /// Whether takes of one client that return at the same instant are one ordered batch.
  private let hasBatches: Bool
  /// By session.
  private var loans: [SessionLoans] = []
  private var disturbance: BrokerDisturbance
  private var faults: FaultEffectTracker
  private let rules: RulesVersion
  private var periods: DisturbedPeriods
  private var drops: PossibleDrops

  /// A checker for one history.
  package init(header: HistoryHeader, criteria: Criteria) {
    let index = HistoryIndex(header: header)
    self.index = index
    witnessLimit = max(1, criteria.witnessLimit)
    vacuity = VacuityGuard(criteria: criteria)
    drops = PossibleDrops(header: header, criteria: criteria)
    rules = criteria.rules.version
    disturbance = BrokerDisturbance(rules: criteria.rules)
    faults = FaultEffectTracker(header: header, plan: criteria.liveness)
    periods = DisturbedPeriods(ignoresClientFaults: rules >= .evidence)
    queues = header.queues.map { queue in
      PolledQueue(isJudged: index.lettersReason(queue) == nil, isQuorum: queue.kind == .quorum)
    }
    drains = Array(repeating: -1, count: index.clientBound)
    wasRefused = Array(repeating: false, count: index.clientBound)
    hasBatches = SystemLabel(header.system).isImported
  }

  /// Takes the next event.
  package mutating func observe(_ event: TimedEvent) throws(CheckerFailure) {
    vacuity.observe(event.event)
    disturbance.observe(event)
    if rules >= .effects { faults.observe(event) } else { periods.observe(event) }
    drops.observe(event)
    switch event.event {
    case .invoked(let invocation): try invoke(invocation, at: event.at)
    case .completed(let operation, let outcome):
      try complete(operation, outcome, at: event.at)
    case .delivered(let delivery): queues[try index.place(of: delivery.queue)].notePush()
    case .settled(let settlement):
      let place = try loans.place(of: settlement.session, adding: SessionLoans())
      loans[place].settle(settlement, at: event.at) { queues[$0.queue].end($0) }
    case .sessionLost(let session, _) where !vacuity.isOver:
      let place = try loans.place(of: session, adding: SessionLoans())
      for loan in rules >= .effects ? loans[place].takeProvenAcks() : [] {
        queues[loan.queue].exposeToRollback(loan)
      }
      loans[place].lose(isDisturbed: !disturbance.isNone) { queues[$0.queue].end($0) }
    default: break
    }
  }

  /// Takes the next events. Those of operations skip the observers that ignore them.
  package mutating func observe(_ events: Span<TimedEvent>) throws(CheckerFailure) {
    let tracksDrops = drops.isNeeded
    for place in events.indices {
      if tracksDrops {
        try observe(events[place])
        continue
      }
      switch events[place].event {
      case .invoked(let invocation):
        disturbance.observe(invocation)
        try invoke(invocation, at: events[place].at)
      case .completed(let operation, let outcome):
        disturbance.observe(outcome)
        try complete(operation, outcome, at: events[place].at)
      case .written: break
      default: try observe(events[place])
      }
    }
  }

  /// What was found; called once, after the last event.
  package mutating func conclude() throws(CheckerFailure) -> CheckerReport {
    try index.validate()
    var report = CheckerReport(findings: [], measures: [])
    // An unplanned disturbance may have begun at any time.
    let (periods, isUnplanned) = (self.periods, disturbance.cameUnplanned)
    let isOver = vacuity.isOver
    let effects = rules >= .effects ? faults.effects : nil
    for place in queues.indices {
      let failures = effects?.only(
        Exemption.requeuedMessages.causes, in: faults.scope(of: index.header.queues[place]))
      queues[place].finish(isOver: isOver) { start in
        if let failures { return failures.firstInstant(from: start) }
        return isUnplanned ? start : periods.firstInstant(from: start)
      }
      conclude(queues[place], index.header.queues[place], into: &report)
    }
    return report
  }

  private func conclude(
    _ queue: PolledQueue, _ description: QueueDescription, into report: inout CheckerReport
  ) {
    if let reason = exemption(of: queue, description) {
      report.findings += Self.guarantees.map {
        Finding(
          guarantee: $0, queue: description.id, judgement: .notExercised(reason),
          exercises: exercises(of: queue))
      }
      return
    }
    let operations = queue.recorder.operations
    let ofFIFO = LinearizableFIFO.firstViolation(in: operations)
    // What one ordered queue can have done an unordered one can have done too.
    let ofBag = ofFIFO == nil ? nil : LinearizableBag.firstViolation(in: operations)
    for (guarantee, violation) in [
      (Guarantee.linearizableFIFO, ofFIFO), (.linearizableBag, ofBag),
    ] {
      var log = ViolationLog(limit: witnessLimit)
      let dropped =
        violation?.witness.isExplainedByDrops == true ? drops.reason(for: description.id) : nil
      if let violation, dropped == nil { log.add(queue.witness(of: violation)) }
      // A drop explains nothing about a message that was delivered, unless a classic queue
      // recovered it after the drop.
      if dropped != nil, rules >= .evidence, description.kind == .quorum || disturbance.isNone {
        let check =
          guarantee == .linearizableFIFO
          ? LinearizableFIFO.firstViolation : LinearizableBag.firstViolation
        if let other = check(operations.withoutUndelivered) { log.add(queue.witness(of: other)) }
      }
      report.findings.append(
        vacuity.finding(
          guarantee, of: description.id, log, confirmed: queue.confirmed,
          exercises: exercises(of: queue), untested: dropped
        ).exempting(
          [ExemptionCount(.requeuedMessages, count: queue.repeats, hasEvidence: true)],
          under: Rules(rules)
        ))
    }
    report.measures += [
      Measure(.answeredDequeues, queue: description.id, .count(queue.answered)),
      Measure(.dequeuesInDoubt, queue: description.id, .count(queue.dequeuesInDoubt)),
      Measure(.drainsInDoubt, queue: description.id, .count(queue.drainsInDoubt)),
    ]
  }

  private func exercises(of queue: PolledQueue) -> [Exercise] {
    [
      Exercise(.answeredDequeues, queue.answered), Exercise(.confirmedMessages, queue.confirmed),
      Exercise(.emptyAnswers, queue.empties), Exercise(.repeats, queue.repeats),
    ]
  }

  /// Why a queue is not judged; nil if it is.
  private func exemption(of queue: PolledQueue, _ description: QueueDescription) -> String? {
    if let reason = index.lettersReason(description) { return reason }
    if queue.isPushed {
      return "messages were pushed to consumers; linearizability needs polling with basic.get"
    }
    return queue.answered == 0 ? "no dequeue was answered" : nil
  }

  // MARK: - Events

  @inline(always)
  private mutating func invoke(
    _ invocation: Invocation, at: Instant
  ) throws(CheckerFailure) {
    let queue = try index.place(of: invocation.queue)
    let client = Int(invocation.client.rawValue)
    guard client < drains.count, invocation.operation.rawValue < QueueEvent.limit else {
      throw CheckerFailure(
        "operation \(invocation.operation) belongs to a client that the header omits, or its "
          + "number is too high; the limit is \(QueueEvent.limit) operations")
    }
    let operation = Int32(invocation.operation.rawValue)
    var open = OpenOperation.other
    switch invocation.action {
    case .publish(let message):
      guard message.client.rawValue < drains.count else {
        throw CheckerFailure("message \(message) is published by a client that the header omits")
      }
      let value = try queues[queue].beginPublish(of: message, operation: operation, at: at)
      open = .publish(queue: queue, value: value)
    case .get, .take:
      let isTake = if case .take = invocation.action { true } else { false }
      // A batch is ordered like a drain, under a number that no operation has.
      let isBatch = hasBatches && drains[client] < 0
      let group = isBatch ? Int32(QueueEvent.limit + client) : drains[client]
      let dequeue = queues[queue].beginDequeue(
        isTake ? .crashedTake : .crashedHold, operation: operation, drain: group, at: at)
      open = .dequeue(queue: queue, dequeue, client: Int32(client), isTake: isTake, at: at)
    case .drain:
      let dequeue = queues[queue].beginDrain(operation: operation, at: at)
      drains[client] = operation
      open = .drain(queue: queue, dequeue, client: client)
    case .consume, .cancel: queues[queue].notePush()
    }
    try operations.open(invocation.operation, open)
  }

  @inline(always)
  private mutating func complete(
    _ operation: OperationID, _ outcome: Outcome, at: Instant
  ) throws(CheckerFailure) {
    switch try operations.close(operation) {
    case .publish(let queue, let value):
      switch outcome {
      case .ok: queues[queue].confirm(value, at: at)
      case .fail: queues[queue].withdraw(value)
      case .info: break
      }
    case .dequeue(let queue, let dequeue, let client, let isTake, let askedAt):
      var loan = QueueOperations.final
      if case .ok(.message(let receipt)) = outcome {
        let place = try loans.place(of: receipt.session, adding: SessionLoans())
        loans[place].pass(askedAt: askedAt, of: queue) { queues[$0.queue].prove($0, at: at) }
        if !isTake, queues[queue].isRecorded {
          loan = queues[queue].lend(askedAt: askedAt, at: at)
          if !loans[place].lend(loan, of: queue, tag: receipt.tag, at: at) {
            queues[queue].end(Loan(queue: queue, number: loan))
          }
        }
      }
      // The first 404 may follow a get that reached the queue. After that, it is known to be down.
      let isRefused = !isTake && rules >= .effects && outcome == .info(.channelClosed(code: 404))
      if isRefused, wasRefused[Int(client)] { queues[queue].withdraw(refused: dequeue) }
      wasRefused[Int(client)] = isRefused
      try queues[queue].end(dequeue, loan: loan, outcome, at: at)
    case .drain(let queue, let drain, let client):
      if drains[client] == drain.operation { drains[client] = -1 }
      queues[queue].endDrain(drain, outcome, at: at)
    case .other: break
    }
  }
}
