import Program
import Environment

extension Shard {
  /// Slurm's default limit on the indices of a job array.
  package static let maximumCount = 1_000

  /// Parses `I/N`, such as `2/4`.
  package init(parsing text: String) throws {
    let numbers = text.fields(separatedBy: "/", omittingEmpty: false).map { Int($0) }
    guard numbers.count == 2, let index = numbers[0], let count = numbers[1],
      (1...Self.maximumCount).contains(count), (1...count).contains(index)
    else {
      throw CommandFailure.usage(
        "--shard takes I/N with I from 1 to N and N at most \(Self.maximumCount), such as 2/4, "
          + "not \"\(text)\"")
    }
    self.init(index: index, count: count)
  }

  /// Whether this shard makes the run. Exactly one of the `count` shards does.
  ///
  /// Each shard gets the same number of whole cells, so that it can reuse their clusters. The runs
  /// of the remaining cells are dealt out in turn. The answer does not depend on `plan.runs` or on
  /// the order of the cells, which may differ between shards.
  package func owns(_ run: PlannedRun, in plan: NightPlan) -> Bool {
    if run.purpose == .canary { return index == 1 }
    let ids = plan.cells.map(\.id)
    let position = ids.count(where: { $0 < run.cell })
    let remaining = ids.count % count
    let isWhole = position < ids.count - remaining
    let turn = isWhole ? position : position + (run.round % count) * remaining
    return turn % count == index - 1
  }
}
