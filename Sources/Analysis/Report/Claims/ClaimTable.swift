import Environment
package import Harness
package import Judging
package import Operations

/// The result of a run, a series or a night: one row per claim, and one column per version and
/// queue type. Whether a user accepts a violation is no input, so it cannot change a cell.
package struct ClaimTable: Sendable {
  /// One queue type on one version.
  package struct Column: Hashable, Sendable {
    package let broker: BrokerName
    package let kind: QueueKind

    /// Another tool's history does not state its queue type.
    var typeName: String {
      broker.stored.hasPrefix(SystemLabel.imported) ? "imported" : kind.displayName
    }
  }

  /// What the runs of a column say about a claim.
  package struct Cell: Hashable, Sendable {
    package fileprivate(set) var status = ClaimStatus.notTested
    /// The status of each run of the column.
    package fileprivate(set) var runs: [ClaimStatus] = []
    /// What it held over, in all runs together.
    package fileprivate(set) var tried: Exercise?
    /// The queues that were unknown in the runs that did not violate it.
    package fileprivate(set) var undecided: UndecidedQueues?
    /// The detail and the URL of the first run that has the cell's status.
    package fileprivate(set) var detail = ""
    package fileprivate(set) var link: String?
    /// An earlier night that violated it on this version, if no run here did.
    package fileprivate(set) var earlierNight: String?

    package func count(_ status: ClaimStatus) -> Int { runs.count { $0 == status } }
  }

  /// One claim in every column.
  package struct Row: Sendable {
    package let claim: Claim
    /// One per column.
    package let cells: [Cell]

    /// Whether any run decided it.
    package var isTested: Bool {
      cells.contains { $0.status == .violated || $0.count(.notTested) < $0.runs.count }
    }
  }

  package let columns: [Column]
  /// Loss comes first, then the other violated claims.
  package let rows: [Row]
  /// Those that can lose messages come first.
  package let violations: [ClaimViolation]
  package let comparison: PlanComparison
  let runs: [ClaimRun]

  /// `earlier` are violations of earlier nights that are not known to be gone. They count where the
  /// runs have their version and queue type.
  package init(_ runs: [ClaimRun], earlier: [ClaimViolation] = []) {
    let columns = runs.grouped(by: \.system).flatMap { same in
      QueueKind.allCases.filter { kind in same.contains { $0.kinds.contains(kind) } }.map {
        Column(broker: BrokerName(same[0].system), kind: $0)
      }
    }
    let standing = earlier.filter { columns.contains($0.column) }
    let byColumn = columns.map { ColumnResults($0, runs: runs, earlier: standing) }
    let rows = Self.claims(of: runs, in: columns, earlier: standing).map { claim in
      Row(claim: claim, cells: byColumn.map { $0.cell(of: claim) })
    }
    let urgent = rows.filter { $0.claim == .noLoss || $0.cells.contains { $0.status == .violated } }
    let violations = ClaimViolation.all(in: runs) + standing
    self.columns = columns
    self.runs = runs
    self.rows = urgent + rows.filter { row in !urgent.contains { $0.claim == row.claim } }
    self.violations = violations.filter(\.risksLoss) + violations.filter { !$0.risksLoss }
    comparison = PlanComparison(runs)
  }

  /// The table of one run, for its own report.
  init(_ result: CompareResult) { self.init([ClaimRun(result, link: "")]) }

  package func cell(_ claim: Claim, in column: Column) -> Cell? {
    columns.firstIndex(of: column).flatMap { place in
      rows.first { $0.claim == claim }?.cells[place]
    }
  }

  func runs(of column: Column) -> [ClaimRun] {
    runs.filter { $0.system == column.broker.stored && $0.kinds.contains(column.kind) }
  }

  /// Every built-in guarantee that applies, and the others that a run has. Once several scenarios
  /// aim at rules, the rules that they missed count too.
  private static func claims(of runs: [ClaimRun], in columns: [Column], earlier: [ClaimViolation])
    -> [Claim]
  {
    let present = Set(runs.flatMap(\.results).map(\.claim) + earlier.flatMap(\.claims))
    let guarantees = runs.flatMap(\.results).compactMap { result -> Guarantee? in
      if case .guarantee(let guarantee) = result.claim { guarantee } else { nil }
    }
    let aiming = runs.filter { $0.results.contains { $0.claim.isRule } }.map(\.scenario)
    let rules = ReplicationRule.allCases.map(Claim.rule).filter {
      Set(aiming).count > 1 || present.contains($0)
    }
    let all = (Guarantee.builtIn + Guarantee.sortedAdded(among: guarantees)).map(Claim.guarantee)
    return (all + rules).filter { claim in
      present.contains(claim) || columns.contains { claim.applies(to: $0.kind) }
    }
  }
}

/// The results of the runs of one column, by claim.
private struct ColumnResults {
  private let kind: QueueKind
  private let runs: [(run: ClaimRun, results: [Claim: [ClaimResult]])]
  private let earlier: [ClaimViolation]

  init(_ column: ClaimTable.Column, runs: [ClaimRun], earlier: [ClaimViolation]) {
    kind = column.kind
    self.earlier = earlier.filter { $0.column == column }
    self.runs = runs.filter { $0.system == column.broker.stored && $0.kinds.contains(column.kind) }
      .map { ($0, Dictionary(grouping: $0.results.filter { $0.kind == column.kind }, by: \.claim)) }
  }

  func cell(of claim: Claim) -> ClaimTable.Cell {
    let results = runs.map { Self.mostSerious($0.results[claim] ?? []) }
    var cell = ClaimTable.Cell()
    cell.runs = results.map { $0?.status ?? .notTested }
    cell.status = ClaimStatus.allCases.first(where: cell.runs.contains) ?? .notTested
    if cell.status == .notTested, !claim.applies(to: kind) {
      cell.status = .notPromised
      return cell
    }
    let place =
      results.firstIndex { $0?.status == cell.status } ?? cell.runs.firstIndex(of: cell.status)
    if let place {
      cell.detail = results[place]?.detail ?? ""
      cell.link = runs[place].run.link(to: results[place])
    }
    let tried = results.compactMap { $0?.status == .held ? $0?.tried : nil }
    cell.tried = tried.first.map { first in
      Exercise(first.kind, tried.filter { $0.kind == first.kind }.reduce(0) { $0 &+ $1.count })
    }
    cell.undecided = UndecidedQueues(adding: results.compactMap { $0?.undecided })
    if cell.status != .violated, let old = earlier.first(where: { $0.claims.contains(claim) }) {
      (cell.status, cell.earlierNight) = (.violated, old.night)
      (cell.detail, cell.link) = (old.details.first ?? "", old.sightings.first?.link)
    }
    return cell
  }

  private static func mostSerious(_ results: [ClaimResult]) -> ClaimResult? {
    ClaimStatus.allCases.lazy.compactMap { status in results.first { $0.status == status } }.first
  }
}
