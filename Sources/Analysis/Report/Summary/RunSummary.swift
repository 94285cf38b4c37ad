import Harness
package import Judging
import Operations

/// The answer of a run in a sentence and a small table. Every report opens with it.
package struct RunSummary {
  /// One sentence that leads with the most serious finding.
  package var headline: String { headlineWordings[0] }
  /// The headline, and then ever fewer of its clauses.
  let headlineWordings: [String]
  /// The guarantees that the run tested for no queue type.
  let untested: [Guarantee]
  /// One column per queue type.
  let table: TextTable

  package init(_ result: CompareResult) {
    let types = result.run.queueTypes
    headlineWordings = Headline(result).wordings
    table = SummaryTable(run: result.run, types: types).table
    untested = result.run.guarantees.filter { guarantee in
      let judgements = types.compactMap { $0.judgement(of: guarantee) }
      return !judgements.isEmpty && judgements.allSatisfy(\.isUntested)
    }
  }

  /// One finding of a run, in the words of the headline.
  package static func sentence(about finding: RunFinding, in result: CompareResult) -> String {
    let control = finding.signature.isControl ? result.control : nil
    let own = Headline(CompareResult(run: control ?? result.run)).clause(about: finding.signature)
    let isUnmet = finding.signature.guarantee == FindingSignature.expectation
    let clause =
      own ?? (isUnmet ? "the run did not meet its expectation: " : "the run failed: ")
      + finding.detail
    let text = control == nil ? clause : "in the control run without faults, " + clause
    let names = behaviours(behind: finding.signature, in: control ?? result.run)
    let suffix = names.isEmpty ? "" : " (behaviours: \(names.joined(separator: ", ")))"
    return Readable.sentence(Readable.printable(text + suffix)) + "."
  }

  /// The names of the behaviours of the first queue that has a finding.
  private static func behaviours(behind signature: FindingSignature, in run: RunResult) -> [String]
  {
    guard let guarantee = run.guarantees.first(where: { $0.rawValue == signature.guarantee }),
      guarantee != .cleanLogs, guarantee != .clusterRecovers
    else { return [] }
    let queue = run.queues.first {
      $0.kind == signature.queueType && $0.decides(guarantee) && $0.violates(guarantee)
    }
    return queue.map { run.behaviours(affecting: $0).map(\.name) } ?? []
  }

  /// An empty cell above the labels, then the queue types.
  package var header: [String] { [""] + table.headings }

  /// A label, then one cell per queue type. The kinds of loss are indented beneath `lost`.
  package var rows: [[String]] {
    table.rows.map { row in [row.label] + row.cells.map(\.text) }
  }

  /// `Not tested: prefetch, requeue-position.`; nil if everything was tested.
  package var notTested: String? {
    if untested.isEmpty { return nil }
    return "Not tested: \(untested.map(\.rawValue).joined(separator: ", "))."
  }
}

extension Judgement {
  fileprivate var isUntested: Bool {
    if case .notExercised = self { true } else { false }
  }
}
