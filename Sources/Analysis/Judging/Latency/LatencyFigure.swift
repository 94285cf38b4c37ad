import Operations
import Environment
import Harness

/// The latency that an expectation term is about: `p99`, `confirm-p50`, `end-to-end-p99.9`.
package struct LatencyFigure: Hashable, Sendable {
  package let span: LatencySpan
  package let percentile: Percentile

  /// Every figure under each of its names. Without a span, a name means the confirm latency.
  static let named: [(name: String, figure: LatencyFigure)] = Percentile.allCases.flatMap { rank in
    let full = LatencySpan.allCases.map { span in
      ("\(span.rawValue)-\(rank.rawValue)", LatencyFigure(span: span, percentile: rank))
    }
    return rank == .max ? full : [(rank.rawValue, full[0].1)] + full
  }

  /// Whether the worst queue of a type stands in `relation` to `limit`, and what was measured.
  ///
  /// An upper bound needs enough samples, and is not met if so many messages have no latency that
  /// the percentile would fall among them.
  func compare(
    _ relation: ExpectationTerm.Relation, _ limit: Duration, in type: QueueTypeResult,
    rules: RulesVersion
  ) -> (isMet: Bool, actual: String) {
    guard let worst = type.latency?[span]?[percentile] else {
      return (false, "\(span.rawValue) latency was not measured")
    }
    let words = Readable.duration(worst)
    let holds = relation.holds(worst.nanoseconds, limit.nanoseconds)
    guard holds, relation.isUpperBound,
      let doubt = type.queues.lazy.compactMap({ doubt(about: $0, rules: rules) }).first
    else { return (holds, words) }
    return (false, "\(words), but \(doubt)")
  }

  private func doubt(about queue: QueueResult, rules: RulesVersion) -> String? {
    let countsFailures = rules >= .evidence
    let unconfirmed =
      countsFailures ? (queue.count(.attempts) ?? 0) - (queue.count(.confirmed) ?? 0) : 0
    guard let latency = queue.latency else {
      return unconfirmed > 0 ? "\(queue.description.name) confirmed nothing" : nil
    }
    guard let times = latency[span], times.resolves(percentile) else {
      let samples = Readable.counted(latency[span]?.count ?? 0, "sample")
      return "\(percentile.rawValue) needs more than \(samples)"
    }
    var gone: [MeasureName] = [.lost, .undrainedConfirmed, .droppedByPolicy, .lostByClientChoice]
    if countsFailures { gone += [.refused, .returned, .vanished] }
    let absent: Int = gone.reduce(0) { $0 + (queue.count($1) ?? 0) }
    // The messages of churned and bound queues have no latency either way.
    let untimed: [Exemption] = [.deletedQueue, .transientQueue, .unreachableQueue]
    let others = queue.finding(.atLeastOnce)?.exemptions.filter { untimed.contains($0.exemption) }
    let undelivered =
      absent - (queue.count(.droppedAfterDelivery) ?? 0)
      - (others ?? []).reduce(0) { $0 + $1.count }
    let missing = span == .confirm ? max(latency.unanswered, unconfirmed) : undelivered
    guard missing * 1_000 > (times.count + missing) * (1_000 - percentile.perMille) else {
      return nil
    }
    let share = "\(Readable.count(missing)) of \(Readable.count(times.count + missing))"
    return share + (span == .confirm ? " publishes got no confirm" : " messages never arrived")
  }
}
