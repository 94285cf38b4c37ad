import Environment
package import Harness
import Operations
package import Record

/// Checks that all replicas of a queue hold the same number of messages once nothing moves.
///
/// A history says that in the proof of emptiness, or in the counts that stood in its way.
/// Definitions are in docs/reference/guarantees.md.
package struct ReplicaAgreement: RecordChecker {
  /// The name on the command line.
  package static let name = "replica-agreement"
  /// What it judges.
  package static let guarantees: [Guarantee] = [.replicasAgree]

  private static let quiet = QueueRecord.DrainAttempt.quiet

  private let record: HistoryRecord
  private let shared: Analyses
  /// When a node came back, or the cluster, which may bring replicas that have yet to catch up.
  private var returns: [TimelineEntry] = []
  /// By queue: when its replicas began or ceased to lack messages.
  private var syncs: [QueueID?: [(entry: TimelineEntry, isLacking: Bool)]] = [:]

  package static func check(_ record: HistoryRecord, _ shared: Analyses) -> CheckerReport {
    var checker = ReplicaAgreement(record: record, shared: shared)
    for entry in record.timeline {
      guard case .broker(let seen) = entry.event.event else { continue }
      if [.nodeUp, .healed, .leader, .bootRetried].contains(seen.kind) {
        checker.returns.append(entry)
      }
      guard seen.kind == .unsynchronised || seen.kind == .synchronised else { continue }
      checker.syncs[seen.queue, default: []].append((entry, seen.kind == .unsynchronised))
    }
    return CheckerReport(findings: record.queues.indices.map(checker.finding), measures: [])
  }

  /// Neither the protocol alone nor the management API says anything of replicas.
  private func countsReplicas(_ attempt: QueueRecord.DrainAttempt) -> Bool {
    let seen = attempt.event
    let lacksReplicas = seen.emptiness.map { $0.replicas.isEmpty && !$0.queues.isEmpty } == true
    return seen.kind == .undrained || seen.kind == .drained && seen.passive == nil && !lacksReplicas
  }

  private func lackingSince(_ queue: QueueID, before attempt: QueueRecord.DrainAttempt) -> Instant?
  {
    (syncs[queue] ?? []).filter { $0.entry.position < attempt.position }.reversed()
      .prefix(while: \.isLacking).last?.entry.event.at
  }

  private func finding(of place: Int) -> Finding {
    let (description, queue) = (record.header.queues[place], record.queues[place])
    var log = ViolationLog(limit: record.criteria.witnessLimit)
    var untested: String?
    var doubt: String?
    var exercises: [Exercise] = []
    let attempt = queue.drainAttempts.last(where: countsReplicas)
    let counts = ReplicaCounts(attempt?.event.emptiness)
    switch attempt {
    case nil: untested = "the replicas' messages were not counted"
    case let attempt? where attempt.event.kind == .drained:
      exercises = [
        Exercise(.proofsOfEmptiness, 1), Exercise(.countedReplicas, counts.replicas.count),
      ]
      if counts.isWhole, counts.replicas.count == 1 { untested = "the queue had one replica" }
    case let attempt?:
      exercises = [
        Exercise(.drainAttempts, 1), Exercise(.countedReplicas, counts.replicas.count),
      ]
      doubt = self.doubt(counts, attempt)
      guard doubt == nil else { break }
      if let witness = witness(
        description, counts, lackingSince(queue.id, before: attempt), attempt.at)
      {
        log.add(witness)
      } else if counts.replicas.count == 1 {
        untested = "the queue had one replica"
      } else if record.header.format < 2 {
        doubt = "empty replicas were not recorded"
      }
    }
    if description.kind == .plain { untested = "a classic queue has one replica" }
    if untested == nil, queue.confirmed + queue.holds.count == 0 {
      untested = "no message was ever in the queue"
    }
    return shared.vacuity.finding(
      .replicasAgree, of: description.id,
      description.kind == .plain ? ViolationLog(limit: 0) : log,
      confirmed: record.messageCount(of: place), exercises: exercises, untested: untested,
      doubt: doubt)
  }

  private func doubt(_ counts: ReplicaCounts, _ attempt: QueueRecord.DrainAttempt) -> String? {
    if let shortcoming = counts.shortcoming { return shortcoming }
    let lastReturn = returns.last { $0.position < attempt.position }?.event.at
    if !attempt.isQuiet(since: lastReturn ?? .always) {
      return "the queue was active less than \(Self.quiet.roundedText) before the replicas were "
        + "counted"
    }
    if !counts.areSteady { return "a replica's message count changed between polls" }
    return attempt.doubt(by: shared.lag)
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
