import Environment
package import Harness
package import Operations

/// Judges what happened to messages that were given back, lost with a session or asked for in vain.
///
/// Definitions are in docs/reference/guarantees.md. It keeps about 40 bytes a message and 48 a
/// delivery, and judges them at the end in O(n log n).
package struct Redelivery: Checker {
  /// The name on the command line.
  package static let name = "redelivery"
  /// What it judges.
  package static let guarantees: [Guarantee] = [
    .feasibleChains, .emptyWhileReady, .exactlyOnceEffect, .requeuePosition,
  ]

  private let criteria: Criteria
  private var vacuity: VacuityGuard
  private(set) var log: DeliveryLog
  private var drops: PossibleDrops
  private var faults: FaultEffectTracker

  /// A checker for one history of queues that put back what is given back as the criteria say, or
  /// as their kinds declare.
  package init(header: HistoryHeader, criteria: Criteria) {
    self.criteria = criteria
    vacuity = VacuityGuard(criteria: criteria)
    log = DeliveryLog(header: header, rules: criteria.rules)
    drops = PossibleDrops(header: header, criteria: criteria)
    faults = FaultEffectTracker(header: header, plan: criteria.liveness)
  }

  /// Takes the next event.
  @inline(__always)
  package mutating func observe(_ event: TimedEvent) throws(CheckerFailure) {
    vacuity.observe(event.event)
    drops.observe(event)
    faults.observe(event)
    try log.observe(event)
  }

  /// What was found; called once, after the last event.
  package mutating func conclude() throws(CheckerFailure) -> CheckerReport {
    try log.finish()
    var report = CheckerReport(findings: [], measures: [])
    let effects = criteria.rules.judgesAfterDisturbances ? faults.effects : nil
    for place in log.queues.indices { conclude(place, under: effects, into: &report) }
    return report
  }

  private func conclude(
    _ place: Int, under effects: FaultEffects?, into report: inout CheckerReport
  ) {
    let (queue, description) = (log.queues[place], log.index.header.queues[place])
    let letters = log.index.lettersReason(description)
    let later = effects.map {
      log.laterCalmPeriods(
        of: queue, between: $0.only(.disturbances, in: EffectScope(consumersOf: description)))
    }
    let periods = later?.periods ?? []
    let mostlyDisturbed = later.flatMap { untestedReason(of: queue, judgedLater: $0.deliveries) }
    var chains = FeasibleChains(queue, in: log, witnessLimit: criteria.witnessLimit)
    for period in periods { chains.add(period.queue, in: period.log) }
    report.findings.append(
      finding(
        .feasibleChains, of: place, chains.violations,
        exercises: [Exercise(.repeats, chains.judged)],
        untested: chains.judged > 0
          ? mostlyDisturbed : "no message was redelivered \(calmTime)"))
    let spans = ReadySpans(of: queue, in: log)
    let hidden = HiddenHolds(of: queue, in: log)
    judgeEmpties(place, spans, hidden, letters: letters, into: &report)
    judgeEffects(place, letters: letters, into: &report)
    var position = requeuePosition(of: place, CalmPeriod(queue: queue, log: log), spans, hidden)
    for period in periods {
      let spans = ReadySpans(of: period.queue, in: period.log)
      let hidden = HiddenHolds(of: period.queue, in: period.log)
      position.add(requeuePosition(of: place, period, spans, hidden))
    }
    judge(position, of: place, letters: letters, mostlyDisturbed: mostlyDisturbed, into: &report)
  }

  private func judgeEmpties(
    _ place: Int, _ spans: ReadySpans, _ hidden: HiddenHolds, letters: String?,
    into report: inout CheckerReport
  ) {
    let queue = log.queues[place]
    let judged = queue.empties.count { hidden.most(at: $0.invokedAt) < .max }
    let ready = spans.initial.count + spans.returned.count
    var untested = letters
    if untested == nil, queue.empties.isEmpty { untested = "no dequeue found the queue empty" }
    if untested == nil, judged == 0 {
      untested = "whenever the queue was empty, its consumers may have held any number of messages"
    }
    if untested == nil, ready == 0 { untested = "no message was ever definitely ready" }
    var empties =
      letters != nil
      ? ViolationLog(limit: 0)
      : EmptyAnswers(queue, spans, hidden, in: log, witnessLimit: criteria.witnessLimit).violations
    // A mirror that takes over may still have a message that the old leader had dropped.
    let description = log.index.header.queues[place]
    if empties.count > 0, description.kind != .quorum, log.disturbedFrom != .max,
      let reason = drops.reason(for: description.id)
    {
      (empties, untested) = (ViolationLog(limit: 0), reason)
    }
    report.findings.append(
      finding(
        .emptyWhileReady, of: place, empties,
        exercises: [Exercise(.emptyAnswers, judged), Exercise(.readyMessages, ready)],
        untested: untested))
    report.measures.append(measure(.emptyAnswers, of: place, queue.empties.count))
  }

  private func judgeEffects(_ place: Int, letters: String?, into report: inout CheckerReport) {
    let queue = log.queues[place]
    let effects = Effects(queue, in: log, witnessLimit: criteria.witnessLimit)
    var violations = effects.repeated
    let dropped =
      effects.missing.count > 0 ? drops.reason(for: log.index.header.queues[place].id) : nil
    if dropped == nil { violations.add(effects.missing) }
    if letters != nil { violations = ViolationLog(limit: 0) }
    var doubt: String?
    if effects.pending > 0 {
      doubt =
        "\(effects.pending, "confirmed message was", "confirmed messages were") not processed, but "
        + "the loss is not certain"
    } else if queue.proofs.isEmpty {
      doubt = "no ack is known to have taken effect: the queue was not confirmed empty"
    }
    report.findings.append(
      finding(
        .exactlyOnceEffect, of: place, violations,
        exercises: [
          Exercise(.confirmedMessages, queue.confirmed), Exercise(.effects, effects.messages),
          Exercise(.settledEffects, effects.settled), Exercise(.repeats, effects.ackedAgain),
        ], untested: letters ?? dropped, doubt: doubt))
    report.measures += [
      measure(.effects, of: place, effects.messages),
      measure(.ackedAgain, of: place, effects.ackedAgain),
      measure(.mostAcks, of: place, effects.most),
      measure(.effectsAfterSettledAck, of: place, effects.repeated.count),
    ]
  }

  private func requeuePosition(
    of place: Int, _ period: CalmPeriod, _ spans: ReadySpans, _ hidden: HiddenHolds
  ) -> RequeuePosition {
    RequeuePosition(
      period.queue, spans, hidden, in: period.log, policy: policy(of: place),
      witnessLimit: criteria.witnessLimit)
  }

  private func judge(
    _ position: RequeuePosition, of place: Int, letters: String?, mostlyDisturbed: String?,
    into report: inout CheckerReport
  ) {
    var untested = letters
    if untested == nil, position.returned == 0 {
      untested = "no message was requeued \(calmTime)"
    }
    if untested == nil, position.judgedReturns == 0 {
      untested = "no message was both requeued at a known time and redelivered"
    }
    if untested == nil, position.placed == 0 {
      untested = "the overtaken messages may have been held by unobserved deliveries"
    }
    report.findings.append(
      finding(
        .requeuePosition, of: place,
        letters == nil ? position.violations : ViolationLog(limit: 0),
        exercises: [
          Exercise(.returnsJudged, position.judgedReturns),
          Exercise(.placedDeliveries, position.placed),
        ], untested: untested ?? mostlyDisturbed))
    report.measures += [
      measure(.overtakingDeliveries, of: place, position.violations.count),
      measure(.overtaken, of: place, position.overtaken),
      measure(.mostOvertaken, of: place, position.most),
    ]
  }

  private var calmTime: String {
    criteria.rules.judgesAfterDisturbances ? "outside a disturbance" : "before the first disruption"
  }

  /// For the guarantees that are judged only in calm periods.
  private func untestedReason(of queue: QueueDeliveries, judgedLater: Int) -> String? {
    guard log.disturbedFrom != .max else { return nil }
    var total = 0
    var early = 0
    for number in queue.messages {
      log.deliveries(of: log.messages[Int(number)]) { _, delivery in
        total += 1
        if delivery.receivedAt < log.disturbedFrom { early += 1 }
      }
    }
    return criteria.untestedReason(
      unjudged: total - early - judgedLater, of: total,
      "deliveries were of messages that a disturbance may have requeued")
  }

  private func policy(of place: Int) -> RequeuePolicy {
    let header = log.index.header
    let isUnlimited = criteria.unlimitedQueues.contains(header.queues[place].id)
    if isUnlimited, criteria.requeuePolicy == nil { return .back }
    return criteria.requeuePolicy
      ?? .declared(
        by: header.queues[place].kind, of: header.system,
        hasDeliveryLimit: criteria.deliveryLimitedQueues.contains(header.queues[place].id))
  }

  private func finding(
    _ guarantee: Guarantee, of place: Int, _ violations: ViolationLog, exercises: [Exercise],
    untested: String?, doubt: String? = nil
  ) -> Finding {
    vacuity.finding(
      guarantee, of: log.index.header.queues[place].id, violations,
      confirmed: log.queues[place].confirmed, exercises: exercises, untested: untested,
      doubt: doubt)
  }

  private func measure(_ name: MeasureName, of place: Int, _ count: Int) -> Measure {
    Measure(name, queue: log.index.header.queues[place].id, .count(count))
  }
}
