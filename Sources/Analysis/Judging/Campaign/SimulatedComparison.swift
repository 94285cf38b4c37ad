import Environment

/// What queue types and mirroring policies lost under the same simulated seeds.
package struct SimulatedComparison: Sendable {
  /// The lost messages that have one cause.
  package struct CauseCount: Hashable, Sendable {
    package var cause: String
    package var messages: Int

    package init(cause: String, messages: Int) {
      self.cause = cause
      self.messages = messages
    }
  }

  /// What the queues of one type and policy did in one seed.
  package struct Sample: Hashable, Sendable {
    /// The queue type, with the policy of a mirrored queue.
    package var label: String
    package var partitionHandling: String
    package var losses = RunLosses(lost: 0, confirmed: 0)
    /// Messages that were delivered more than once.
    package var duplicated = 0
    /// The longest time under load without a confirm.
    package var outage = Duration.zero
    package var causes: [CauseCount] = []

    package init(label: String, partitionHandling: String) {
      self.label = label
      self.partitionHandling = partitionHandling
    }
  }

  /// A share between 0 and 1, with its 95 % interval if there is one.
  package struct Estimate: Hashable, Sendable {
    package var value: Double
    package var interval: ClosedRange<Double>?
  }

  /// One queue type and policy over all seeds.
  package struct Row: Sendable {
    package let label: String
    /// The share of seeds with a loss, with an exact binomial interval.
    package let frequency: Estimate
    /// Lost per confirmed message, with a bootstrap interval over seeds if any was lost.
    package let lossRate: Estimate
    /// Duplicated per confirmed message.
    package let duplicateRate: Double
    /// The mean of each seed's longest outage.
    package let outage: Duration
    package let causes: [CauseCount]
    /// The share of seeds with a loss under each of `partitionHandlings`.
    package let frequencyByHandling: [Estimate]
  }

  package let seeds: Int
  /// The partition handling modes that occurred, sorted.
  package let partitionHandlings: [String]
  package let rows: [Row]
  /// The causes over all rows.
  package let causes: [CauseCount]

  /// Every seed must have the same labels in the same order.
  package init(seeds samples: [[Sample]]) {
    let labels = samples.first?.map(\.label) ?? []
    precondition(samples.allSatisfy { $0.map(\.label) == labels }, "seeds differ in their queues")
    let handlings = samples.compactMap(\.first?.partitionHandling).uniqued().sorted()
    seeds = samples.count
    partitionHandlings = handlings
    let columns = labels.indices.map { index in samples.map { $0[index] } }
    rows = columns.map { Self.row(of: $0, handlings: handlings) }
    causes = Self.merged(rows.flatMap(\.causes))
  }

  /// Adds up the counts of equal causes, and sorts them by descending count.
  package static func merged(_ counts: [CauseCount]) -> [CauseCount] {
    let sums = counts.grouped(by: \.cause).map { alike in
      CauseCount(cause: alike[0].cause, messages: alike.reduce(0) { $0 + $1.messages })
    }
    return sums.sorted { ($1.messages, $0.cause) < ($0.messages, $1.cause) }
  }

  private static func row(of samples: [Sample], handlings: [String]) -> Row {
    let losses = samples.map(\.losses)
    let rate = LossRate.rate(of: losses) ?? 0
    let confirmed = losses.reduce(0) { $0 + $1.confirmed }
    let duplicated = samples.reduce(0) { $0 + $1.duplicated }
    let outages = samples.reduce(Duration.zero) { $0 + $1.outage }
    return Row(
      label: samples[0].label, frequency: frequency(of: samples),
      lossRate: Estimate(value: rate, interval: rate > 0 ? LossRate.interval(of: losses) : nil),
      duplicateRate: Double(duplicated) / Double(max(1, confirmed)),
      outage: outages / samples.count, causes: merged(samples.flatMap(\.causes)),
      frequencyByHandling: handlings.map { handling in
        frequency(of: samples.filter { $0.partitionHandling == handling })
      })
  }

  private static func frequency(of samples: [Sample]) -> Estimate {
    let losing = samples.count { $0.losses.lost > 0 }
    return Estimate(
      value: Double(losing) / Double(samples.count),
      interval: ExactBinomial.interval(events: losing, runs: samples.count))
  }
}
