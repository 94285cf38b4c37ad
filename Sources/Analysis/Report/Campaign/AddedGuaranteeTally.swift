import Harness
import Judging
import Operations

/// How the added guarantees came out over several runs, for reports without a matrix.
struct AddedGuaranteeTally {
  private static let marks: [MatrixTable.Mark] = [.violated, .unknown, .held, .notExercised]

  let runs: [RunResult]

  /// One for each guarantee: `prompt-delivery: quorum violated in 1 run and held in 2 runs.`
  var sentences: [String] {
    Guarantee.sortedAdded(among: runs.flatMap(\.addedGuarantees)).compactMap {
      guarantee -> String? in
      let clauses = QueueKind.allCases.compactMap { clause(about: guarantee, of: $0) }
      return clauses.isEmpty ? nil : "\(guarantee.rawValue): \(clauses.joined(separator: "; "))."
    }
  }

  private func clause(about guarantee: Guarantee, of kind: QueueKind) -> String? {
    let found = runs.compactMap { run -> MatrixTable.Mark? in
      guard let type = run.queueTypes.first(where: { $0.kind == kind }) else { return nil }
      return MatrixTable.Cell(guarantee, of: type, in: run, isLinked: false).mark
    }
    let counts = Self.marks.compactMap { mark -> String? in
      let count = found.count(where: { $0 == mark })
      return count == 0 ? nil : "\(mark.word) in \(Readable.counted(count, "run"))"
    }
    return counts.isEmpty ? nil : "\(kind.displayName) \(Readable.list(counts))"
  }
}
