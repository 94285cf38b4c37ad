import Environment
package import Harness
package import Operations

/// Checks that all replicas of a queue hold the same number of messages once nothing moves.
///
/// A history says that in the proof of emptiness, or in the counts that stood in its way.
/// Definitions are in docs/reference/guarantees.md.
package struct ReplicaAgreement: Checker {
  /// The name on the command line.
  package static let name = "replica-agreement"
  /// What it judges.
  package static let guarantees: [Guarantee] = [.replicasAgree]

  /// How long nothing must have happened to a queue before its replicas are compared.
  package static let quiet = QueueActivity.quiet

  private enum Attempt: Sendable {
    case proved(ReplicaCounts)
    case failed(at: Instant, isQuiet: Bool, counts: ReplicaCounts, lackingSince: Instant?)
  }
  private struct QueueState: Sendable {
    var attempt: Attempt?
    /// Since when a replica has been known to lack messages.
    var lackingSince: Instant?
  }

  private var activity: QueueActivity
  private let criteria: Criteria
  private var vacuity: VacuityGuard
  private var queues: [QueueState]
  /// When a node came back, or the cluster, which may bring replicas that have yet to catch up.
  private var lastReturn: Instant?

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
    _ = try activity.observe(event)
    if case .broker(let found) = event.event { try learn(found, at: event.at) }
  }

  /// What was found; called once, after the last event.
  package mutating func conclude() throws(CheckerFailure) -> CheckerReport {
    try activity.index.validate()
    return CheckerReport(findings: queues.indices.map { finding(of: $0) }, measures: [])
  }

  private mutating func learn(_ event: BrokerEvent, at: Instant) throws(CheckerFailure) {
    switch event.kind {
    case .drained, .undrained, .unsynchronised, .synchronised: break
    case .nodeUp, .healed, .leader, .bootRetried: return lastReturn = at
    default: return
    }
    guard let queue = event.queue else {
      throw CheckerFailure("an event about the replicas of a queue names no queue")
    }
    let place = try activity.index.place(of: queue)
    switch event.kind {
    // The protocol alone says nothing of replicas.
    case .drained:
      // Nor does the management API.
      let lacksReplicas = event.emptiness.map { $0.replicas.isEmpty && !$0.queues.isEmpty } == true
      if event.passive == nil, !lacksReplicas {
        queues[place].attempt = .proved(ReplicaCounts(event.emptiness))
      }
    case .undrained:
      queues[place].attempt = .failed(
        at: at, isQuiet: isQuiet(place, at: at), counts: ReplicaCounts(event.emptiness),
        lackingSince: queues[place].lackingSince)
    case .unsynchronised: queues[place].lackingSince = queues[place].lackingSince ?? at
    default: queues[place].lackingSince = nil
    }
  }

  private func isQuiet(_ queue: Int, at: Instant) -> Bool {
    [activity.queues[queue].lastMove, activity.lastSettlement, lastReturn].allSatisfy { last in
      last.map { at - $0 >= Self.quiet } ?? true
    }
  }

  private func finding(of place: Int) -> Finding {
    let (description, queue) = (activity.index.header.queues[place], queues[place])
    var log = ViolationLog(limit: criteria.witnessLimit)
    var untested: String?
    var doubt: String?
    var exercises: [Exercise] = []
    switch queue.attempt {
    case nil: untested = "the replicas' messages were not counted"
    case .proved(let counts):
      exercises = [
        Exercise(.proofsOfEmptiness, 1), Exercise(.countedReplicas, counts.replicas.count),
      ]
      if counts.isWhole, counts.replicas.count == 1 { untested = "the queue had one replica" }
    case .failed(let at, let isQuiet, let counts, let lackingSince):
      exercises = [
        Exercise(.drainAttempts, 1), Exercise(.countedReplicas, counts.replicas.count),
      ]
      doubt = self.doubt(counts, isQuiet: isQuiet, at: at)
      guard doubt == nil else { break }
      if let witness = witness(description, counts, lackingSince, at) {
        log.add(witness)
      } else if counts.replicas.count == 1 {
        untested = "the queue had one replica"
      } else if activity.index.header.format < 2 {
        doubt = "empty replicas were not recorded"
      }
    }
    if description.kind == .plain { untested = "a classic queue has one replica" }
    if untested == nil, activity.queues[place].confirmed + activity.queues[place].received == 0 {
      untested = "no message was ever in the queue"
    }
    return vacuity.finding(
      .replicasAgree, of: description.id,
      description.kind == .plain ? ViolationLog(limit: 0) : log,
      confirmed: activity.messageCount(of: place), exercises: exercises, untested: untested,
      doubt: doubt)
  }

  private func doubt(_ counts: ReplicaCounts, isQuiet: Bool, at: Instant) -> String? {
    if let shortcoming = counts.shortcoming { return shortcoming }
    if !isQuiet {
      return "the queue was active less than \(Self.quiet.roundedText) before the replicas were "
        + "counted"
    }
    if !counts.areSteady { return "a replica's message count changed between polls" }
    return activity.lagDoubt(before: at)
  }

  private func witness(
    _ description: QueueDescription, _ counts: ReplicaCounts, _ lackingSince: Instant?,
    _ at: Instant
  ) -> Witness? {
    if let lackingSince, at - lackingSince >= Self.quiet {
      return Witness(
        from: lackingSince, to: at,
        text:
          "a replica of \(description.name) had been unsynchronised since \(lackingSince.text) "
          + "when the drain timed out at \(at.text)")
    }
    guard let (first, other) = counts.difference else { return nil }
    return Witness(
      from: at, to: at,
      text: "at \(at.text), the replica of \(description.name) on \(first.node) held "
        + "\(first.counts.lowerBound) messages and the replica on \(other.node) held "
        + "\(other.counts.lowerBound)")
  }
}
