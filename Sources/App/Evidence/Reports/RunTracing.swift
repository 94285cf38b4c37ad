import Checkers
import Environment
import RunFiles
import Harness
import Judging
import Operations
import Report
import Store

/// Reads the history of a judged run once more, for what reports draw from it beside the findings.
///
/// It is a second reading because the messages whose stories are told are known only after the
/// check. The same reading serves a report that is made again later.
struct RunTracing: Sendable {
  let directory: RunDirectory

  /// The traces of the run in the directory, whose result is `run`; throws what is wrong with the
  /// history.
  func traces(of run: RunResult) throws -> RunTraces {
    let reader = try HistoryFile.open(directory.history)
    let header = reader.header
    var traces = RunTraces(of: run, queues: header.queues, clients: header.clients)
    _ = try reader.forEach { traces.observe($0) }
    // Unreadable traces cost the report only its diagrams.
    if run.hasStorms { traces.excerpts = (try? excerpts(of: run)) ?? [:] }
    return traces
  }

  private func excerpts(of run: RunResult) throws -> [QueueID: StepExcerpt] {
    let failures = run.queues.compactMap { queue -> (QueueDescription, Instant)? in
      let witnesses = queue.deciding.filter(queue.violates).flatMap {
        queue.finding($0)?.witnesses ?? []
      }
      return witnesses.map(\.to).min().map { (queue.description, $0) }
    }
    if failures.isEmpty { return [:] }
    return StepExcerpt.all(
      in: try directory.readTraces(of: StoredRun(directory).plan), before: failures,
      origin: run.identity.startedAtUnixNanoseconds)
  }

  /// For each queue type that is not linearizable, the counterexample of its first violation.
  func counterexamples(of run: RunResult) throws -> [MinimalWitness] {
    let guarantees: [Guarantee] = [.linearizableFIFO, .linearizableBag]
    let findings = run.queueTypes.compactMap { type -> Finding? in
      let all = guarantees.flatMap { guarantee in type.queues.compactMap { $0.finding(guarantee) } }
      return all.first { $0.judgement == .violated && !$0.witnesses.isEmpty }
    }
    if findings.isEmpty { return [] }
    let stored = try StoredRun(directory)
    var selectors = ExcerptSelector.selectors(header: stored.reader.header, findings: findings)
    _ = try stored.reader.forEachBatch { events in
      for number in selectors.indices { selectors[number].observe(events) }
    }
    return selectors.map { $0.finish().minimalWitness(criteria: stored.plan.criteria) }
  }
}
