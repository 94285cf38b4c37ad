import Environment
package import Harness
package import Operations

/// The results of all queues of one type in a run: one column of a report.
package struct QueueTypeResult: Hashable, Sendable {
  package let kind: QueueKind
  /// The queues of this type, in the order of the run.
  package let queues: [QueueResult]
  /// Whether the queues come from another tool's history, which does not state their type.
  var isImported = false

  /// What reports call the type.
  package var name: String { isImported ? "imported" : kind.displayName }

  /// The definite losses of all queues; nil if the losses of any queue were not measured.
  package var losses: SureLosses? {
    let measured = queues.compactMap(\.losses)
    return measured.count == queues.count ? measured.reduce(SureLosses(), +) : nil
  }

  /// The worst verdict of the queues.
  package var verdict: Verdict { queues.map(\.verdict).max() ?? .unknown }

  /// The most serious judgement among the queues: violated, unknown, held, not exercised. Nil if
  /// the guarantee was checked for none of them.
  package func judgement(of guarantee: Guarantee) -> Judgement? { finding(guarantee)?.judgement }

  /// The first finding with the most serious judgement, with the violations of all queues.
  package func finding(_ guarantee: Guarantee) -> Finding? {
    let findings = queues.compactMap { $0.finding(guarantee) }
    guard var worst = findings.max(by: { $0.judgement.severity < $1.judgement.severity }) else {
      return nil
    }
    // Every queue reports the same broker logs and the same cluster.
    if guarantee != .cleanLogs, guarantee != .clusterRecovers {
      worst.violations = findings.reduce(0) { $0 + $1.violations }
    }
    return worst
  }

  /// The figure of a table row: counts are added, and the worst time counts. The row `lost` is the
  /// total of all kinds of loss.
  package func figure(of measure: ReportedMeasure) -> MeasureValue? {
    let figures = queues.compactMap { $0.figure(of: measure) }
    let counts = figures.compactMap { figure -> Int? in
      guard case .count(let count) = figure else { return nil }
      return count
    }
    guard let most = counts.max() else { return figures.max(by: MeasureValue.isBetter) }
    if case .log = measure.key { return .count(most) }
    let sum = measure.key.isMaximum ? most : counts.reduce(0, +)
    // "No loss" needs a measurement of every queue.
    if measure.isLossTotal, sum == 0, counts.count < queues.count { return nil }
    return .count(sum)
  }

  /// A count over all queues, as in the table row of that name; nil if there is none.
  package func count(_ name: MeasureName) -> Int? {
    guard case .count(let count) = figure(of: MeasureCatalogue.measure(name)) else { return nil }
    return count
  }

  /// Whether the count of a row is above zero.
  package func hasAny(_ measure: ReportedMeasure) -> Bool {
    guard case .count(let count) = figure(of: measure) else { return false }
    return count > 0
  }

  /// The slowest recovery of any queue after any fault; nil if none was measured. The publishers of
  /// a single node count too, unless another fault was in force before they had recovered.
  package func recovery(in run: RunResult) -> MeasureValue? {
    let (spans, courses) = (run.faultSpans, run.faultCourses)
    let times = queues.flatMap(\.measures).compactMap { measure -> MeasureValue? in
      guard case .recovery(_, let fault, let node) = measure.key else { return nil }
      if node == nil { return measure.value }
      guard let start = courses.first(where: { $0.step.id == fault })?.began else { return nil }
      var end = Instant(nanoseconds: .max)
      if case .duration(let duration) = measure.value { end = start + duration }
      let isDisturbed = spans.contains { $0.from < end && $0.undone.map { $0 > start } != false }
      return isDisturbed ? nil : measure.value
    }
    return times.max(by: MeasureValue.isBetter)
  }
}

extension RunResult {
  /// One result per queue type, in the order of the run's queues.
  package var queueTypes: [QueueTypeResult] {
    kinds.map { QueueTypeResult(kind: $0, queues: queues(of: $0), isImported: isImported) }
  }

  /// What reports call a queue type of this run.
  package func name(of kind: QueueKind) -> String {
    QueueTypeResult(kind: kind, queues: [], isImported: isImported).name
  }
}

extension Judgement {
  fileprivate var severity: Int {
    switch self {
    case .notExercised: 0
    case .held: 1
    case .unknown: 2
    case .violated: 3
    }
  }
}
