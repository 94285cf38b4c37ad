import CanonicalJSON
import Checkers
import Environment

/// The latency of a queue over a whole run, faults and drain included.
package struct QueueLatency: Hashable, Sendable {
  /// From the intended time of a publish to its confirm; nil if nothing was confirmed.
  package var confirm: LatencyPercentiles?
  /// From the intended time of a publish to its first delivery; nil if nothing was delivered.
  package var endToEnd: LatencyPercentiles?
  /// Publishes that were sent and got neither a confirm nor a nack; `confirm` omits them.
  package var unanswered: Int

  package init(confirm: LatencyPercentiles?, endToEnd: LatencyPercentiles?, unanswered: Int = 0) {
    self.confirm = confirm
    self.endToEnd = endToEnd
    self.unanswered = unanswered
  }

  /// Nil for a queue without publishes.
  init?(_ times: LatencyTimes) {
    self.init(
      confirm: LatencyPercentiles(times.confirm), endToEnd: LatencyPercentiles(times.endToEnd),
      unanswered: times.unanswered)
    if confirm == nil, endToEnd == nil, unanswered == 0 { return nil }
  }

  package subscript(span: LatencySpan) -> LatencyPercentiles? {
    span == .confirm ? confirm : endToEnd
  }
}

/// What a latency measures; the raw value is its name in expectations and reports.
package enum LatencySpan: String, Hashable, Sendable, CaseIterable {
  case confirm
  case endToEnd = "end-to-end"
}

/// A percentile; the raw value is its name in expectations and reports.
package enum Percentile: String, Hashable, Sendable, CaseIterable {
  case p50, p90, p95, p99
  case p999 = "p99.9"
  case max

  /// The thousandths of all times that do not exceed it.
  package var perMille: Int {
    switch self {
    case .p50: 500
    case .p90: 900
    case .p95: 950
    case .p99: 990
    case .p999: 999
    case .max: 1_000
    }
  }

  fileprivate var key: String { (self == .p999 ? "p999" : rawValue) + "_ns" }
}

/// Percentiles by nearest rank, each at most 1/64 and 1 µs too high.
package struct LatencyPercentiles: Hashable, Sendable {
  /// How many times were measured.
  package var count: Int
  package var p50, p90, p95, p99, p999, max: Duration

  package init(
    count: Int, p50: Duration, p90: Duration, p95: Duration, p99: Duration, p999: Duration,
    max: Duration
  ) {
    self.count = count
    (self.p50, self.p90, self.p95) = (p50, p90, p95)
    (self.p99, self.p999, self.max) = (p99, p999, max)
  }

  fileprivate init<Failure>(
    count: Int, _ time: (Percentile) throws(Failure) -> Duration
  ) throws(Failure) {
    try self.init(
      count: count, p50: time(.p50), p90: time(.p90), p95: time(.p95), p99: time(.p99),
      p999: time(.p999), max: time(.max))
  }

  fileprivate init?(_ histogram: LatencyHistogram) {
    guard histogram.count > 0 else { return nil }
    self.init(count: histogram.count) { histogram.quantile(perMille: $0.perMille) ?? .zero }
  }

  package subscript(percentile: Percentile) -> Duration {
    switch percentile {
    case .p50: p50
    case .p90: p90
    case .p95: p95
    case .p99: p99
    case .p999: p999
    case .max: max
    }
  }

  /// Whether there are enough times for a percentile to differ from the maximum: p99 needs 100.
  package func resolves(_ percentile: Percentile) -> Bool {
    percentile == .max || count >= 1_000 / (1_000 - percentile.perMille)
  }
}

extension QueueTypeResult {
  /// Each percentile of the queue where it is highest, with the counts of all queues.
  package var latency: QueueLatency? {
    let all = queues.compactMap(\.latency)
    if all.isEmpty { return nil }
    func worst(_ span: LatencySpan) -> LatencyPercentiles? {
      let measured = all.compactMap { $0[span] }
      if measured.isEmpty { return nil }
      return LatencyPercentiles(count: measured.reduce(0) { $0 + $1.count }) { percentile in
        measured.map { $0[percentile] }.max() ?? .zero
      }
    }
    return QueueLatency(
      confirm: worst(.confirm), endToEnd: worst(.endToEnd),
      unanswered: all.reduce(0) { $0 + $1.unanswered })
  }
}

extension QueueLatency {
  static let codec = JSONCodec<Self>.object { field in
    try QueueLatency(
      confirm: field("confirm", \.confirm, .optional(percentiles)),
      endToEnd: field("end_to_end", \.endToEnd, .optional(percentiles)),
      unanswered: field("unanswered", \.unanswered, .integer(in: 0...Int(UInt32.max))))
  }

  private static let percentiles = JSONCodec<LatencyPercentiles>.object { field in
    let count = try field("count", \.count, .integer(in: 1...Int(UInt32.max)))
    return try LatencyPercentiles(count: count) { rank in
      try field(rank.key, { $0[rank] }, .duration)
    }
  }
}
