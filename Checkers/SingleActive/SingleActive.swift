import Environment
package import Harness
package import Operations
package import Record

/// Checks that a queue with a single active consumer delivers to one consumer at a time.
///
/// AMQP 0-9-1 does not tell a consumer whether it is active, and the previous consumer may still
/// receive and hold what was sent to it before a handover. So the only evidence is deliveries that
/// alternate between two consumers, each sent after the previous one arrived. The checker takes
/// linear time. See docs/reference/guarantees.md.
///
/// The count of switches restarts whenever a consumer subscribes, a fault begins or a failure is
/// observed. Fewer than 3 are allowed until a node fault, because a consumer of higher priority
/// displaces the active one, which may return. Fewer than 12 within 5 s are allowed otherwise,
/// because an unreachable consumer is replaced and may return, and not every failure is observed.
package struct SingleActive: RecordChecker {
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

  private struct Session: Sendable {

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

    var subscribers = 0
    var unansweredConsumes = 0
    /// Deliveries while at least two consumers were subscribed.
    var contested = 0
  }

  private static let causes = Exemption.consumerFailover.causes

  private let record: HistoryRecord
  private var disturbance: BrokerDisturbance
  private var faults: FaultView
  private var queues: [QueueState]
  private var sessions: [Session]

  package static func replays(_ header: HistoryHeader, criteria: Criteria) -> Bool {
    !criteria.singleActiveQueues.isEmpty
  }

  package static func check(_ record: HistoryRecord, _ shared: Analyses) -> CheckerReport {
    let (criteria, rules) = (record.criteria, record.criteria.rules)
    let log = ViolationLog(limit: criteria.witnessLimit)
    var checker = SingleActive(
      record: record,
      disturbance: BrokerDisturbance(
        rules: rules, ignoresClientFaults: rules.clientFaultsSpareNodes),
      faults: shared.models.singleActive,
      queues: record.queues.map {
        QueueState(isSingleActive: criteria.singleActiveQueues.contains($0.id), disturbed: log)
      }, sessions: record.sessions.map { _ in Session() })
    if replays(record.header, criteria: criteria) { record.replay { checker.take($0, $1, at: $2) } }
    return CheckerReport(
      findings: record.queues.indices.map { checker.finding(of: $0, by: shared.vacuity) },
      measures: [])
  }

  private func finding(of place: Int, by vacuity: VacuityGuard) -> Finding {
    let (description, queue, rules) = (
      record.header.queues[place], queues[place], record.criteria.rules
    )
    let id = description.id
    let exercises = [Exercise(.deliveries, queue.contested)]
    guard queue.isSingleActive else {
      return Finding(
        guarantee: .singleActive, queue: id,
        judgement: .notExercised("the queue was not declared with a single active consumer"),
        exercises: exercises)
    }
    var calm = ViolationLog(limit: record.criteria.witnessLimit)
    let failures = faults.effects.only(Self.causes, in: EffectScope(consumersOf: description))
    for suspect in queue.suspects where !failures.occur(from: suspect.from, to: suspect.to) {
      calm.add(suspect)
    }
    var (log, rest) =
      rules.judgesAfterDisturbances ? (queue.disturbed, calm) : (calm, queue.disturbed)
    log.add(rest)
    let letters = record.index.receivesDeadLetters(id) ? queue.contested : 0
    return vacuity.finding(
      .singleActive, of: id, log, confirmed: record.queues[place].confirmed + letters,
      exercises: exercises,
      untested: queue.contested > 0 ? nil : "nothing was delivered while another consumer waited"
    ).exempting(
      [ExemptionCount(.consumerFailover, count: queue.alternations.tolerated, hasEvidence: true)],
      under: rules)
  }

  private mutating func take(_ step: HistoryRecord.Step, _ row: Int32, at now: Instant) {
    switch step {
    case .timeline: observe(record.timeline[Int(row)].event)
    case .requested, .requestWritten, .requestCompleted: take(step, record.requests[Int(row)])
    case .delivered where record.holds[Int(row)].isPushed: receive(row, at: now)
    case .settled:
      let hold = record.holds[Int(row)]
      if hold.flags.contains(.settledInBulk) { sessions[Int(hold.session)].sending.forgetRoom() }
      sessions[Int(hold.session)].sending.free(at: now.nanoseconds)
    default: break
    }
  }

  private mutating func observe(_ event: TimedEvent) {
    let recounts = disturbance.recounts
    if disturbance.observe(event) || disturbance.recounts != recounts {
      for place in queues.indices { queues[place].alternations.reset() }
    }
    if case .sessionLost(let session, _) = event.event { unsubscribe(Int(session.rawValue)) }
    guard faults.observe(event) else { return }
    let failures = faults.effects.only(Self.causes)
    for (place, queue) in record.header.queues.enumerated() where queues[place].isSingleActive {
      let own = failures.incidents.lazy.filter(EffectScope(consumersOf: queue).includes)
      queues[place].quietFrom = own.map(\.settled).max() ?? .always
    }
  }

  private mutating func take(_ step: HistoryRecord.Step, _ request: RequestRecord) {
    let (queue, session) = (Int(request.queue), Int(request.session))
    switch (step, request.kind) {
    case (.requestWritten, .consume):
      sessions[session].sending.consume(
        prefetch: request.prefetch, invokedAt: request.invokedAt, recounts: disturbance.recounts)
    case (.requestWritten, .cancel): unsubscribe(session)
    case (.requestWritten, _): sessions[session].sending.forgetRoom()
    case (_, .consume):
      queues[queue].unansweredConsumes += step == .requested ? 1 : -1
      queues[queue].alternations.reset()
      guard step == .requestCompleted, request.outcome == .answered, session >= 0 else { return }
      unsubscribe(session)
      sessions[session].queue = queue
      queues[queue].subscribers += 1
    default: break
    }
  }

  private mutating func unsubscribe(_ session: Int) {
    if let queue = sessions[session].queue.take() { queues[queue].subscribers -= 1 }
  }

  private mutating func receive(_ number: Int32, at: Instant) {
    let (hold, message) = (record.holds[Int(number)], record.messageID(of: number))
    let (queue, session) = (Int(hold.queue), Int(hold.session))
    let publish = record.number(of: message).map { record.messages[Int($0)] }
      .flatMap { queues[Int($0.queue)].isSingleActive ? $0 : nil }
    if hold.position > record.sessions[session].lateRequest.position {
      sessions[session].sending.consumeUnseen()
    }
    _ = sessions[session].sending.push(
      publishedAt: publish?.invokedAt ?? .min, recounts: disturbance.recounts)
    guard queues[queue].isSingleActive else { return }
    if queues[queue].subscribers > 1 { queues[queue].contested += 1 }
    let isUndisturbed = queues[queue].quietFrom < at
    if queues[queue].isQuiet != isUndisturbed {
      queues[queue].isQuiet = isUndisturbed
      queues[queue].alternations.reset()
    }
    // A consumer whose consume-ok is still on its way may already have displaced another.
    if isUndisturbed, queues[queue].unansweredConsumes > 0 { return }
    let step = Alternations.Step(
      session: SessionID(UInt32(session)), message: message,
      publish: publish.map { OperationID($0.operation) },
      sentAfter: sessions[session].sending.counted.instant, receivedAt: at)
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
    let one = record.name(ofSession: Int32(first.session.rawValue))
    let other = record.name(ofSession: Int32(second.session.rawValue))
    let name = record.header.queues[queue].name
    let switches = steps.count - 1
    let span = "from \(first.receivedAt.text) to \(last.receivedAt.text)"
    return Witness(
      message: last.message == .foreign ? nil : last.message,
      operations: steps.compactMap(\.publish), from: first.receivedAt, to: last.receivedAt,
      text: "\(one) and \(other) were both active on \(name): \(span), its deliveries switched "
        + "between them \(switches) times, each sent after the previous one had arrived")
  }
}
