import Execution
import Judging

/// What `stoat nightly --dry-run` prints.
package enum DryRun {
  /// A line per cell, and an estimate of the night's length. `skipped` are the library scenarios
  /// that `scenario: all` leaves out.
  package static func text(
    plan: NightPlan, cells: [RunnableCell], jobs: Int, shard: Shard?, skipped: [String] = []
  ) throws -> String {
    let runs = plan.runs.filter { shard?.owns($0, in: plan) ?? true }
    let byCell = Dictionary(grouping: runs.filter { $0.purpose != .canary }, by: \.cell)
    var lines = [row("Cell", "Runs", "Each", "Options")]
    var (total, longest) = (Duration.zero, Duration.zero)
    for runnable in cells where plan.cells.contains(where: { $0.id == runnable.cell.id }) {
      guard let own = byCell[runnable.cell.id], let first = own.first else { continue }
      let each = RunEstimate.duration(of: try runnable.job(first.seed).spec, bootsCluster: true)
      total += each * own.count
      longest = max(longest, each)
      lines.append(row("\(runnable.cell.id)", "\(own.count)", words(each), runnable.cell.label))
    }
    if !skipped.isEmpty { lines += ["", "Scenarios left out:"] + skipped.map { "  " + $0 } }
    let workers = max(1, min(jobs, runs.count))
    let estimate = max(total / workers, longest)
    lines.append("")
    lines.append(counts(of: runs, cells: byCell.count, shard: shard))
    lines.append(
      "Estimated time\(plan.isOpenEnded ? " per round" : ""): \(words(estimate)) with "
        + "\(Readable.counted(workers, "job")) on an idle machine; remote hosts add to that.")
    if let budget = plan.budget, plan.isOpenEnded || estimate > budget {
      let limit = Readable.setting(budget)
      lines.append(
        estimate > budget
          ? "This exceeds the budget of \(limit), so some runs may not start."
          : "Rounds with fresh seeds repeat until the budget of \(limit) is spent.")
    }
    return lines.map { Readable.printable($0) }.joined(separator: "\n")
  }

  private static func counts(of runs: [PlannedRun], cells: Int, shard: Shard?) -> String {
    let canaries = runs.count(where: { $0.purpose == .canary })
    let retests = runs.count(where: { $0.purpose == .retest })
    var text = shard.map { "Shard \($0): " } ?? ""
    text += Readable.counted(cells, "cell") + ", " + Readable.counted(runs.count - canaries, "run")
    if retests > 0 { text += " including " + Readable.counted(retests, "retest") }
    return text + (canaries > 0 ? ", and the canary." : ".")
  }

  private static func row(_ id: String, _ runs: String, _ time: String, _ label: String) -> String {
    func padding(_ text: String, _ width: Int) -> String {
      String(repeating: " ", count: max(0, width - text.count))
    }
    let figures = "\(padding(runs, 5))\(runs)  \(padding(time, 11))\(time)"
    return "\(id)\(padding(id, 12))  \(figures)  \(label)"
  }

  private static func words(_ duration: Duration) -> String {
    Readable.setting(.seconds(duration.components.seconds))
  }
}
