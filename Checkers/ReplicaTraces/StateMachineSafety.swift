import Environment
package import Harness
import Operations
package import Record

/// Checks that the replicas of a quorum queue keep Raft's rules and reach the same states.
///
/// It reads the traces in `Criteria`, and has no findings without them.
package struct StateMachineSafety: RecordChecker {
  package static let name = "replica-traces"
  package static let guarantees: [Guarantee] = [.stateMachineSafety]

  private let header: HistoryHeader
  private let criteria: Criteria
  private let vacuity: VacuityGuard
  private let faults: FaultEffectTracker
  private let queues: [QueueRecord]

  package static func check(_ record: HistoryRecord, _ shared: Analyses) -> CheckerReport {
    Self(
      header: record.header, criteria: record.criteria, vacuity: shared.vacuity,
      faults: record.faults, queues: record.queues
    ).conclude()
  }

  private func conclude() -> CheckerReport {
    var report = CheckerReport(findings: [], measures: [])
    guard let applied = criteria.traces.map(AppliedEntries.init) else { return report }
    for queue in header.queues where Guarantee.stateMachineSafety.applies(to: queue) {
      let logs = applied.logs(of: queue.name)
      let comparisons = logs.map(LogComparison.init)
      let compared = comparisons.reduce(0) { $0 + $1.comparedCount }
      report.measures.append(Measure(.comparedEntries, queue: queue.id, .count(compared)))
      var log = ViolationLog(limit: criteria.witnessLimit)
      for witness in raftViolations(of: queue, in: applied) { log.add(witness) }
      if let divergence = comparisons.lazy.compactMap(\.divergence).first {
        log.add(divergence.witness(of: queue.name, origin: header.originUnixNanoseconds))
        let key: MeasureKey =
          divergence.isOfCommands ? .firstDifferentCommand : .firstDifferentState
        report.measures.append(Measure(key, queue: queue.id, .count(divergence.index)))
      }
      let untraced = criteria.storage?.first { replica in
        replica.queue == queue.name && !logs.joined().contains { $0.node == replica.node }
      }.map { "the trace of \($0.node) has no entry of its replica" }
      let replicas = comparisons.map(\.replicaCount).max() ?? 0
      let lacksEvents = replicas > 1 && applied.lacksEvents(of: queue.name)
      let unseen = applied.blindSpots.reason
      let blind = lacksEvents && unseen == nil ? "the traces lack elections or commits" : nil
      let doubt = applied.gap ?? (applied.isEmpty ? "the traces have no entry" : untraced ?? blind)
      report.findings.append(
        vacuity.finding(
          .stateMachineSafety, of: queue.id, log, confirmed: .max,
          exercises: doubt == nil ? [Exercise(.countedReplicas, replicas)] : [],
          untested: doubt != nil ? nil : compared == 0 ? "no entry was applied twice" : unseen,
          doubt: doubt))
    }
    return report
  }

  private func raftViolations(of queue: QueueDescription, in applied: AppliedEntries) -> [Witness] {
    let events = applied.events(of: queue.name)
    let damaged = faults.effects.only([.dataDestroyed]).incidents.flatMap(\.nodes)
    // The nodes' clocks cannot date a fault, but such a fault ends with a restart.
    let restarts = events.filter { $0.kind == .recover && damaged.contains($0.node) }
      .grouped(by: \.node).compactMap { $0.dropFirst().first }
    let safety = RaftSafety(
      events, of: queue.name, in: applied.raftTrace(of: queue.name),
      origin: header.originUnixNanoseconds
    ) { event in
      restarts.contains { $0.node == event.node && $0.unixMilliseconds <= event.unixMilliseconds }
    }
    // The first broken step is the cause of what follows. Lost data may be the cause of that.
    let steps = applied.steps(of: queue.name).filter { step in
      !restarts.contains { $0.unixMilliseconds <= step.unixMicroseconds / 1_000 }
        && !isErasedByDelete(step, of: queue)
    }
    return steps.violations(in: queue.name, origin: header.originUnixNanoseconds)
      + safety.violations.filter { $0.raftFailure.map(applied.blindSpots.mayCause) != true }
  }

  /// A forced delete erases the term of a replica that a storm is about to start again. A
  /// declare that fails deletes its replicas too.
  private func isErasedByDelete(_ step: ReplicaStep, of queue: QueueDescription) -> Bool {
    guard step.received.kind == .restart, step.term == 0 else { return false }
    let at = step.instant(origin: header.originUnixNanoseconds).nanoseconds
    return queues.first { $0.id == queue.id }?.operations.contains {
      let deletes = $0.action == .delete || $0.action == .declare && $0.stage != .ok
      return deletes && $0.invokedAt <= at && at <= $0.endedAt
    } == true
  }
}
