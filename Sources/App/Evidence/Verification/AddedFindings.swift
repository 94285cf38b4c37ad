import Harness
import Judging
import Operations

/// The findings about added guarantees in a recheck. They are compared apart from the rest, because
/// their checkers are not Stoat's: they may be missing, new or changed.
struct AddedFindings {
  /// The recorded guarantees for which this program has no checker.
  private(set) var foreign: [Guarantee] = []
  /// Those whose checker now gives another result.
  private(set) var changed: [(guarantee: Guarantee, changes: [ResultFacts.Difference])] = []

  /// Compares them, and gives `today` the recorded findings wherever the two may differ.
  init(recorded: CompareResult, today: inout CompareResult) {
    let declared = recorded.addedGuarantees
    for guarantee in Guarantee.sortedAdded(among: declared + today.addedGuarantees) {
      if declared.contains(guarantee), guarantee.isForeign {
        foreign.append(guarantee)
      } else if declared.contains(guarantee) {
        var rechecked = recorded
        rechecked.replaceFindings(about: guarantee, from: today)
        let changes = ResultFacts(recorded).differences(from: ResultFacts(rechecked))
        if changes.isEmpty { continue }
        changed.append((guarantee: guarantee, changes: changes))
      }
      today.replaceFindings(about: guarantee, from: recorded)
    }
  }

  var areConfirmed: Bool { foreign.isEmpty && changed.isEmpty }
}

extension CompareResult {
  /// Names what rests on the recorded findings about a guarantee; empty if nothing does.
  func dependence(on guarantee: Guarantee) -> String {
    let queues: [QueueResult] = run.queues + (control?.queues ?? [])
    if queues.contains(where: { $0.concerns(guarantee) }) { return "; the verdict depends on it" }
    let isExpected = expectation?.guarantees.contains(guarantee) ?? false
    return isExpected ? "; the expectation depends on it" : ""
  }

  fileprivate mutating func replaceFindings(about guarantee: Guarantee, from other: CompareResult) {
    run.replaceFindings(about: guarantee, from: other.run.queues)
    control?.replaceFindings(about: guarantee, from: other.control?.queues ?? [])
  }
}

extension RunResult {
  fileprivate mutating func replaceFindings(about guarantee: Guarantee, from others: [QueueResult])
  {
    let found = Dictionary(
      grouping: others.flatMap(\.findings).filter { $0.guarantee == guarantee }, by: \.queue)
    queues = queues.map { queue -> QueueResult in
      var queue = queue
      queue.findings.removeAll { $0.guarantee == guarantee }
      // A duplicate is left out, so that it shows as a difference.
      if let finding = found[queue.description.id]?.first { queue.findings.append(finding) }
      return queue
    }
  }
}
