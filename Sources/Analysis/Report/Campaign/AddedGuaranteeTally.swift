import Harness
import Judging
import Operations

/// How the added guarantees came out over several runs, as sentences.
struct AddedGuaranteeTally {
  private static let words = ["violated", "unknown", "held", "not tested"]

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
    let found = runs.compactMap { $0.worstJudgement(of: [guarantee], for: kind)?.reportedName }
    let counts = Self.words.compactMap { word -> String? in
      let count = found.count(where: { $0 == word })
      return count == 0 ? nil : "\(word) in \(Readable.counted(count, "run"))"
    }
    return counts.isEmpty ? nil : "\(kind.displayName) \(Readable.list(counts))"
  }
}

extension RunResult {
  /// The most serious judgement of any of the guarantees; nil if no checker judged one.
  func worstJudgement(of guarantees: [Guarantee], for kind: QueueKind) -> Judgement? {
    let all = queues(of: kind).flatMap { queue in
      guarantees.compactMap { judgement.judgement(of: $0, for: queue) }
    }
    return all.first { $0 == .violated }
      ?? all.first { if case .unknown = $0 { true } else { false } }
      ?? all.first { $0 == .held } ?? all.first
  }
}
