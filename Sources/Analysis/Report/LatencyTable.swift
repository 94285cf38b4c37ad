import Judging
import Operations

/// The confirm and end-to-end latency percentiles of each queue type, as text.
struct LatencyTable {
  static let headings = ["queue type", "latency", "messages"] + Percentile.allCases.map(\.rawValue)
  static let note =
    "Both latencies count from the intended time of a publish, over the whole run. End-to-end "
    + "latency ends at the first delivery, so it includes the wait for a consumer. Of several "
    + "queues of a type, the worst is shown."

  /// Empty for a run whose results have no latencies.
  let rows: [[String]]

  init(_ run: RunResult) {
    rows = run.queueTypes.flatMap { type in
      LatencySpan.allCases.compactMap { span -> [String]? in
        guard let times = type.latency?[span] else { return nil }
        return [type.kind.displayName, span.rawValue, Readable.count(times.count)]
          + Percentile.allCases.map { times.shown($0) }
      }
    }
  }
}

extension LatencyPercentiles {
  /// A percentile for a table; absent if there are too few samples for it.
  func shown(_ percentile: Percentile) -> String {
    resolves(percentile) ? Readable.duration(self[percentile]) : Readable.absent
  }
}
