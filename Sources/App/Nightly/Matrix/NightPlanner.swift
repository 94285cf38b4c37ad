import Digests
import Environment

/// Decides which runs a night makes, and in which order.
package struct NightPlanner: Sendable {
  /// Fresh seeds are from 1 to this, so that they are easy to type.
  private static let largestFreshSeed: UInt64 = 999_999_999

  private let file: NightlyFile
  private let cells: [Cell]
  private let canary: CellID

  package init(file: NightlyFile, cells: [RunnableCell], canary: RunnableCell) {
    self.file = file
    self.cells = cells.map(\.cell)
    self.canary = canary.cell.id
  }

  private var isOpenEnded: Bool { file.seeds == nil && file.budget != nil }

  /// Covers the cells, in any order, and the choice of seeds.
  package var digest: String {
    var lines = cells.map(\.id.description).sorted()
    switch file.seeds ?? .fresh(1) {
    case .fresh(let count): lines.append(isOpenEnded ? "open-ended" : "fresh \(count)")
    case .fixed(let seeds): lines += seeds.map { "seed \($0)" }
    }
    let text = lines.joined(separator: "\n")
    return String(SHA256Digest.of(Array(text.utf8)).description.prefix(16))
  }

  /// The canary, then the last failing seed of each finding in `open` that is not accepted, then
  /// one round of all cells per seed.
  package func plan(id: NightID, started: Int, open: [TrackedFinding]) -> NightPlan {
    let seeds: [UInt64] =
      switch file.seeds ?? .fresh(1) {
      case .fresh(let count): (0..<count).map { Self.freshSeed(night: id, round: $0) }
      case .fixed(let fixed): fixed
      }
    let fresh = seeds.enumerated().flatMap { Self.runs(of: cells, seed: $1, round: $0) }
    let freshByKey = Dictionary(fresh.map { ($0.key, $0) }) { first, _ in first }
    var runs = [PlannedRun(cell: canary, seed: Canary.seed, purpose: .canary)]
    for finding in open where finding.isOpen && finding.acceptance == nil {
      guard let cell = cells.first(where: { $0.continues(finding.cell) }),
        let last = finding.sightings.last
      else { continue }
      let retest = PlannedRun(cell: cell.id, seed: last.record.run.seed, purpose: .retest)
      // A run of a round moves ahead unchanged, so that its shard does not depend on history.
      runs.append(freshByKey[retest.key] ?? retest)
    }
    var keys: Set<String> = []
    let distinct = (runs + fresh).filter { keys.insert($0.key).inserted }
    var plan = NightPlan(id: id, started: started, digest: digest, cells: cells, runs: distinct)
    plan.accepted = file.accepted
    plan.budget = file.budget
    plan.isOpenEnded = isOpenEnded
    plan.retention = file.retention
    return plan
  }

  /// The runs of a round, counted from 0. Only an open-ended plan has rounds that it does not list.
  package static func round(_ number: Int, of plan: NightPlan) -> [PlannedRun] {
    guard plan.isOpenEnded else {
      return plan.runs.filter { $0.purpose == .fresh && $0.round == number }
    }
    let retests = Set(plan.runs.filter { $0.purpose == .retest }.map(\.key))
    let seed = freshSeed(night: plan.id, round: number)
    let cells = plan.cells.filter(\.isOfMatrix)
    return runs(of: cells, seed: seed, round: number).filter { !retests.contains($0.key) }
  }

  private static func runs(of cells: [Cell], seed: UInt64, round: Int) -> [PlannedRun] {
    cells.map { PlannedRun(cell: $0.id, seed: seed, purpose: .fresh, round: round) }
  }

  /// The seeds of a night are consecutive, so that no two rounds have the same.
  private static func freshSeed(night: NightID, round: Int) -> UInt64 {
    var generator = SeededGenerator(seed: FNV1a.hash64(night.description.utf8))
    let first = generator.draw(below: largestFreshSeed)
    return 1 + (first + UInt64(round)) % largestFreshSeed
  }
}
