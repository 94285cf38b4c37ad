import Environment
package import Harness
import Operations

/// Judges what happened to messages that were given back, lost with a session or asked for in vain.
///
/// Definitions are in docs/reference/guarantees.md. It takes O(n log n).
package struct Redelivery: RecordChecker {
  /// The name on the command line.
  package static let name = "redelivery"
  /// What it judges.
  package static let guarantees: [Guarantee] = [
    .feasibleChains, .emptyWhileReady, .exactlyOnceEffect, .requeuePosition,
  ]

  private let record: HistoryRecord
  private let shared: Analyses
  private var criteria: Criteria { record.criteria }

  package static func check(_ record: HistoryRecord, _ shared: Analyses) -> CheckerReport {
    var report = CheckerReport(findings: [], measures: [])
    let checker = Redelivery(record: record, shared: shared)
    for place in record.queues.indices { checker.conclude(place, into: &report) }
    return report
  }

  private func conclude(_ place: Int, into report: inout CheckerReport) {
    let description = record.header.queues[place]
    let letters = record.index.lettersReason(description)
    let first = CalmPeriod(first: record.queues[place], in: record)
    var periods: [CalmPeriod] = []
    var mostlyDisturbed: String?
    if criteria.rules.judgesAfterDisturbances {
      let disturbances = shared.effects.only(
        .disturbances, in: EffectScope(consumersOf: description))
      let later = first.later(between: disturbances, in: record)
      periods = later.periods
      mostlyDisturbed = untestedReason(of: first, judgedLater: later.deliveries)
    }
    var chains = FeasibleChains(first, in: record, witnessLimit: criteria.witnessLimit)
    for period in periods { chains.add(period, in: record) }
    report.findings.append(
      finding(
        .feasibleChains, of: place, chains.violations,
        exercises: [Exercise(.repeats, chains.judged)],
        untested: chains.judged > 0 ? mostlyDisturbed : "no message was redelivered \(calmTime)"))

    let spans = ReadySpans(of: first, in: record)
    let hidden = HiddenHolds(of: first, in: record)
    judgeEmpties(place, spans, hidden, letters: letters, into: &report)
    judgeEffects(place, letters: letters, into: &report)
    var position = requeuePosition(of: place, first, spans, hidden)
    for period in periods {
      let spans = ReadySpans(of: period, in: record)
      position.add(requeuePosition(of: place, period, spans, HiddenHolds(of: period, in: record)))
    }
    let hasPriorities = record.planWithUsage(of: place)?.usage.marks.priorities ?? 0 > 1
    let disorder = letters ?? (hasPriorities ? "its messages have priorities" : nil)
    judge(position, of: place, letters: disorder, mostlyDisturbed: mostlyDisturbed, into: &report)
  }

  private func judgeEmpties(
    _ place: Int, _ spans: ReadySpans, _ hidden: HiddenHolds, letters: String?,
    into report: inout CheckerReport
  ) {
    let queue = record.queues[place]
    let judged = queue.empties.count { hidden.most(at: record.requests[Int($0)].invokedAt) < .max }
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
      : EmptyAnswers(queue, spans, hidden, in: record, witnessLimit: criteria.witnessLimit)
        .violations
    // A mirror that takes over may still have a message that the old leader had dropped.
    let description = record.header.queues[place]
    if empties.count > 0, description.kind != .quorum, record.disturbance.from != .max,
      let reason = shared.drops.reason(for: description.id)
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
    let queue = record.queues[place]
    let effects = Effects(queue, in: record, witnessLimit: criteria.witnessLimit)
    var violations = effects.repeated
    let dropped =
      effects.missing.count > 0 ? shared.drops.reason(for: record.header.queues[place].id) : nil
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
      period, spans, hidden, in: record, policy: policy(of: place),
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
  private func untestedReason(of queue: CalmPeriod, judgedLater: Int) -> String? {
    guard record.disturbance.from != .max else { return nil }
    var total = 0
    var early = 0
    for number in queue.messages {
      record.holds(of: record.messages[Int(number)]) { _, delivery in
        total += 1
        if delivery.receivedAt < record.disturbance.from { early += 1 }
      }
    }
    return criteria.untestedReason(
      unjudged: total - early - judgedLater, of: total,
      "deliveries were of messages that a disturbance may have requeued")
  }

  private func policy(of place: Int) -> RequeuePolicy {
    let header = record.header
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
    shared.vacuity.finding(
      guarantee, of: record.header.queues[place].id, violations,
      confirmed: record.queues[place].confirmed, exercises: exercises, untested: untested,
      doubt: doubt)
  }

  private func measure(_ name: MeasureName, of place: Int, _ count: Int) -> Measure {
    Measure(name, queue: record.header.queues[place].id, .count(count))
  }
}
