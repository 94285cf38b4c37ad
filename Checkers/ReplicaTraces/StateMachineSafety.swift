import Environment
package import Harness
package import Operations

/// Checks that the replicas of a quorum queue apply the same commands and reach the same states.
///
/// It reads the traces in `Criteria`, and has no findings without them.
package struct StateMachineSafety: Checker {
  package static let name = "replica-traces"
  package static let guarantees: [Guarantee] = [.stateMachineSafety]

  private let header: HistoryHeader
  private let criteria: Criteria
  private var vacuity: VacuityGuard

  package init(header: HistoryHeader, criteria: Criteria) {
    self.header = header
    self.criteria = criteria
    vacuity = VacuityGuard(criteria: criteria)
  }

  package mutating func observe(_ event: TimedEvent) { vacuity.observe(event.event) }

  package mutating func observe(_ events: Span<TimedEvent>) {
    if criteria.traces == nil { return }
    for place in events.indices { observe(events[place]) }
  }

  package mutating func conclude() -> CheckerReport {
    var report = CheckerReport(findings: [], measures: [])
    guard let applied = criteria.traces.map(AppliedEntries.init) else { return report }
    for queue in header.queues where Guarantee.stateMachineSafety.applies(to: queue) {
      let logs = applied.logs(of: queue.name)
      let comparisons = logs.map(LogComparison.init)
      let compared = comparisons.reduce(0) { $0 + $1.comparedCount }
      report.measures.append(Measure(.comparedEntries, queue: queue.id, .count(compared)))
      var log = ViolationLog(limit: criteria.witnessLimit)
      if let divergence = comparisons.lazy.compactMap(\.divergence).first {
        log.add(divergence.witness(of: queue.name, origin: header.originUnixNanoseconds))
        let key: MeasureKey =
          divergence.isOfCommands ? .firstDifferentCommand : .firstDifferentState
        report.measures.append(Measure(key, queue: queue.id, .count(divergence.index)))
      }
      let untraced = criteria.storage?.first { replica in
        replica.queue == queue.name && !logs.joined().contains { $0.node == replica.node }
      }.map { "the trace of \($0.node) has no entry of its replica" }
      let doubt = applied.gap ?? (applied.isEmpty ? "the traces have no entry" : untraced)
      let replicas = comparisons.map(\.replicaCount).max() ?? 0
      report.findings.append(
        vacuity.finding(
          .stateMachineSafety, of: queue.id, log, confirmed: .max,
          exercises: doubt == nil ? [Exercise(.countedReplicas, replicas)] : [],
          untested: doubt == nil && compared == 0 ? "no entry was applied twice" : nil,
          doubt: doubt))
    }
    return report
  }
}
