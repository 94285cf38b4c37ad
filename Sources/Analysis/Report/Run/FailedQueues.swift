import Environment
import Harness
import Judging
import Operations

/// The generated queues that failed, with their violations and behaviours, for a report's opening.
struct FailedQueues {
  private static let rowLimit = 5

  let run: RunResult

  var table: Block {
    let failed = run.generatedQueues.filter { $0.verdict == .invalid && !violated(by: $0).isEmpty }
    let rows = failed.prefix(Self.rowLimit).map { queue -> [RichText] in
      let guarantees = violated(by: queue)
      let anchor = PageAnchor.violation(guarantees[0], of: queue.description)
      return [
        .link(run.label(of: queue), to: "#" + anchor),
        .text(guarantees.map(\.rawValue).joined(separator: ", ")).toned(.bad),
        .text(run.behaviours(affecting: queue).map(\.words).joined(separator: "; ")),
      ]
    }
    let share = failed.count > rows.count ? " (\(rows.count) of \(failed.count))" : ""
    let columns: [DataTable.Column] = [.label("failed queue" + share), "violated", "behaviours"]
    return .table(DataTable("", columns, rows: rows))
  }

  /// Without the guarantees that all queues of a cluster share.
  private func violated(by queue: QueueResult) -> [Guarantee] {
    run.guarantees.filter {
      $0 != .cleanLogs && $0 != .clusterRecovers && queue.decides($0) && queue.violates($0)
    }
  }
}
