import Environment
import Operations
import Report

/// What a night tested on each broker version, without the canary. Its totals pool all scenarios,
/// so only summary.json has them.
package struct NightComparison: Hashable, Sendable {
  /// One queue type on one version.
  struct Entry: Hashable, Sendable {
    let system: String
    var totals: QueueTypeTotals
    /// Nil if an earlier release recorded the runs.
    var faults: Int?
    var duplicated = 0
    var linearizable: [LinearizabilityAnswer] = []
    var outage: Duration?

    /// A violation outweighs any number of other runs.
    var linearizability: LinearizabilityAnswer? {
      LinearizabilityAnswer.allCases.first(where: linearizable.contains)
    }
  }

  /// The replication rules that were exercised on one version.
  struct Coverage: Hashable, Sendable {
    let system: String
    let coverage: RuleCoverage
  }

  private(set) var coverages: [Coverage] = []
  private(set) var behaviours: [BehaviourCoverage] = []
  private(set) var entries: [Entry] = []
  /// Nil stands for the controller's own machine.
  private(set) var hosts: [String?] = []
  private(set) var faults: [String] = []
  private(set) var overloadedRuns = 0

  init() {}

  /// Only the cells of the matrix count: a search keeps just its failing runs.
  init(of night: Night) {
    let cells = Set(night.plan.cells.filter(\.isOfMatrix).map(\.id))
    let records = night.records.filter { $0.run.purpose != .canary && cells.contains($0.run.cell) }
    let outcomes = records.compactMap(\.outcome)
    for outcome in outcomes {
      for figures in outcome.figures { add(figures, of: outcome) }
    }
    coverages = outcomes.grouped(by: \.system).map { same in
      let own = same.compactMap(\.scope)
      let coverage = RuleCoverage(own.flatMap(\.exercises), omissions: own.flatMap(\.omissions))
      return Coverage(system: same[0].system, coverage: coverage)
    }.filter { !$0.coverage.sentences.isEmpty }
    behaviours = outcomes.grouped(by: \.system).compactMap { same in
      BehaviourCoverage(system: same[0].system, scopes: same.compactMap(\.scope))
    }
    overloadedRuns = outcomes.count(where: \.isOverloaded)
    let scopes = outcomes.compactMap(\.scope)
    hosts = scopes.flatMap { $0.hosts.isEmpty ? [nil] : $0.hosts.map(Optional.some) }.uniqued()
    faults = scopes.flatMap(\.faults).uniqued()
    entries = entries.grouped(by: \.system).flatMap { same in
      QueueKind.allCases.flatMap { kind in same.filter { $0.totals.kind == kind } }
    }
  }

  private mutating func add(_ figures: RunOutcome.Figures, of outcome: RunOutcome) {
    let (kind, scope) = (figures.queueType, outcome.scope)
    let index =
      entries.firstIndex { $0.system == outcome.system && $0.totals.kind == kind } ?? entries.count
    if index == entries.count {
      entries.append(Entry(system: outcome.system, totals: QueueTypeTotals(kind)))
    }
    let answers = scope?.answers.first { $0.queueType == kind }
    let isKnown = answers?.knowsLosses ?? (figures.lost > 0 || outcome.inconclusive == nil)
    entries[index].totals.add(lost: isKnown ? figures.lost : nil, of: figures.confirmed)
    if let answers { entries[index].linearizable.append(answers.linearizable) }
    guard isKnown else { return }
    if let scope { entries[index].faults = (entries[index].faults ?? 0) + scope.faults.count }
    entries[index].duplicated += figures.duplicated
    // A host's outage is not the broker's.
    guard let outage = figures.outage, scope?.isSpoiled != true else { return }
    entries[index].outage = max(outage, entries[index].outage ?? .zero)
  }
}
