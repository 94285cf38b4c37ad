import Environment
import Checkers
package import Harness
package import Operations

/// What several comparisons say together: guarantees by configuration and kind of queue, what holds
/// in all of them, and the kinds side by side in the same runs.
package struct CampaignSummary {
  /// Runs that differ only in schedule and seed. Totals never span two cohorts.
  package struct Cohort: Sendable {
    /// Its schedules and settings; empty if it is the only cohort.
    package var title: String
    package var results: [CompareResult]
    /// The labels of its columns that have faults.
    package var faults: [String]
  }

  /// The comparisons, each once, in the order in which they were given; repeats of a plan follow
  /// their first.
  package let results: [CompareResult]
  /// The label of the column of each of `results`.
  package let labels: [String]
  package let cohorts: [Cohort]
  package let unfinished: [UnfinishedRun]
  /// How often a comparison was given that had been given before.
  package let doubles: Int
  /// What each of their runs says, controls included.
  let entries: [MatrixEntry]
  /// The labels of the configurations, controls included, in the order in which they came first.
  package let columns: [String]
  /// The kinds of queue that any run has.
  package let kinds: [QueueKind]
  /// By directory, the messages that a run lost, where they are known.
  let lost: [String: LostMessages]
  /// By label: the runs of a column, controls included.
  private let columnRuns: [String: [RunResult]]

  /// A summary of `results`; `lost` names, by directory, the messages that runs lost.
  package init(
    _ given: [CompareResult], lost: [String: LostMessages] = [:], unfinished: [UnfinishedRun] = []
  ) {
    let results = given.distinctRuns
    let runs = results.flatMap { [$0.control, $0.run].compactMap(\.self) }
    let columns = ConfigurationIndex(runs).columns
    var main: [ConfigurationIndex.Column] = []
    var entries: [MatrixEntry] = []
    var next = 0
    for result in results {
      let directory = result.run.identity.directory
      if let control = result.control {
        entries += Self.entries(control, named: directory + ", control run", in: columns[next])
        next += 1
      }
      entries += Self.entries(result.run, named: directory, in: columns[next])
      main.append(columns[next])
      next += 1
    }
    var columnRuns: [String: [RunResult]] = [:]
    for (run, column) in zip(runs, columns) { columnRuns[column.label, default: []].append(run) }

    self.results = results
    self.lost = lost
    self.unfinished = unfinished
    self.entries = entries
    self.columns = columns.map(\.label).uniqued()
    self.columnRuns = columnRuns
    labels = main.map(\.label)
    cohorts = Self.cohorts(of: results, in: main)
    doubles = given.count - results.count
    kinds = QueueKind.allCases.filter { kind in runs.contains { !$0.queues(of: kind).isEmpty } }
  }

  private static func cohorts(
    of results: [CompareResult], in columns: [ConfigurationIndex.Column]
  ) -> [Cohort] {
    struct Key: Hashable {
      var variant: String
      var system: [RunConfiguration.Setting]
    }
    let runs = zip(results, columns).map { (result: $0.0, column: $0.1) }
    let groups = runs.grouped { Key(variant: $0.column.variant, system: $0.column.system) }
    return groups.map { group -> Cohort in
      let columns = group.map(\.column).uniqued()
      let names = Readable.list(columns.map { $0.schedule ?? ConfigurationIndex.noFault })
      let title = columns[0].variant.isEmpty ? names : "\(names) (\(columns[0].variant))"
      return Cohort(
        title: groups.count == 1 ? "" : title, results: group.map(\.result),
        faults: columns.filter { $0.schedule != nil }.map(\.label))
    }
  }

  /// The runs of one column, controls included; nil stands for `ConfigurationIndex.noFault`.
  package func runs(under label: String?) -> [RunResult] {
    columnRuns[label ?? ConfigurationIndex.noFault] ?? []
  }

  /// The columns that have faults, in the order in which they came first.
  package var faults: [String] {
    columns.filter { runs(under: $0).first?.schedule.steps.isEmpty == false }
  }

  /// Every two kinds of queue, the one that promises less first.
  package var pairs: [(first: QueueKind, second: QueueKind)] {
    kinds.indices.flatMap { place in
      kinds[(place + 1)...].map { (kinds[place], $0) }
    }
  }

  /// Two kinds in the runs under one schedule, or in all runs with faults.
  package func comparison(
    _ guarantee: Guarantee, _ pair: (first: QueueKind, second: QueueKind), under fault: String?
  ) -> PairedComparison {
    PairedComparison(
      guarantee, pair.first, pair.second,
      in: entries.filter { $0.fault != nil && (fault == nil || $0.fault == fault) })
  }

  /// What each run of one column lost of its queues of a kind.
  ///
  /// A run that surely lost something counts, whatever else it cannot tell; one that saw no loss
  /// counts only if it would have seen one, and is left out otherwise.
  package func losses(_ kind: QueueKind, under fault: String) -> [RunLosses] {
    runs(under: fault).compactMap { RunLosses($0, kind) }
  }

  /// The same of two kinds, for the runs that can tell both.
  package func losses(
    _ pair: (first: QueueKind, second: QueueKind), under fault: String
  ) -> [(first: RunLosses, second: RunLosses)] {
    runs(under: fault).compactMap { run in
      guard let first = RunLosses(run, pair.first), let second = RunLosses(run, pair.second)
      else { return nil }
      return (first, second)
    }
  }

  private static func entries(
    _ run: RunResult, named name: String, in column: ConfigurationIndex.Column
  ) -> [MatrixEntry] {
    run.kinds.map { kind -> MatrixEntry in
      MatrixEntry(
        run: name, kind: kind, fault: column.schedule == nil ? nil : column.label,
        faultsProved: run.judgement.stepCourses.prefix(run.schedule.steps.count).map {
          !$0.isInDoubt
        }, isPartial: run.judgement.isPartial,
        findings: run.queues(of: kind).flatMap(\.findings))
    }
  }
}

extension [CompareResult] {
  /// Each run once, wherever its files lie and however often they were named; those that repeat a
  /// plan follow the first that has it.
  package var distinctRuns: [CompareResult] {
    var known: Set<CompareResult> = []
    let distinct = filter { known.insert($0.withoutPlace).inserted }
    return distinct.grouped(by: RunSeed.init).flatMap(\.self)
  }
}

/// What repeats of a run have in common: the configuration and the seed.
package struct RunSeed: Hashable, Sendable {
  private var configuration: RunConfiguration
  private var seed: UInt64
  private var timing: RunTiming

  /// That of a comparison.
  package init(_ result: CompareResult) {
    configuration = RunConfiguration(result.run)
    seed = result.run.identity.seed
    timing = RunTiming(result.run)
  }
}

extension CompareResult {
  /// The comparison without what depends on where its files are and who asks.
  fileprivate var withoutPlace: CompareResult {
    var result = self
    result.expectation = nil
    result.run.forgetPlace()
    result.control?.forgetPlace()
    return result
  }
}

extension RunResult {
  fileprivate mutating func forgetPlace() {
    identity.directory = ""
    reproduce = ""
    origin = nil
  }
}
