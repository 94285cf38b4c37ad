import CanonicalJSON
import Environment
import Harness
import Judging

/// What a night's table of claims needs of a run, besides its findings and figures.
struct RunDetails: Hashable, Sendable {
  /// Without the guarantees that the run did not test.
  var claims: [ClaimResult] = []
  /// Nil if the run was conclusive.
  var doubt: DoubtAdvice?
  /// A sentence for each crash that no fault explains.
  var crashes: [String] = []
  /// The behaviours that occurred together, for each queue with several.
  var combinations: [[String]] = []
}

extension RunDetails {
  init(_ result: CompareResult, doubt: RunDoubt?) {
    let run = result.run
    self.init(
      claims: ClaimResult.all(in: result).filter {
        $0.status != .notTested || $0.claim.isRule || $0.claim == .noLoss
      }, doubt: doubt.map { DoubtAdvice($0, in: result) },
      crashes: (run.unexplainedCrashes + (result.control?.unexplainedCrashes ?? [])).map(
        \.sentence),
      combinations: run.queues.map { queue in
        run.behaviours(of: queue).filter { $0.occurrences > 0 }.map(\.name)
      }.filter { $0.count > 1 }.uniqued())
  }

  /// Without prose, which releases reword.
  var facts: RunDetails {
    let bare = claims.map { ClaimResult($0.kind, $0.claim, $0.status) }
    return RunDetails(claims: bare, combinations: combinations)
  }

  static let codec = JSONCodec<Self>.object { field in
    _ = try field("version", { _ in 1 }, .integer(in: 1...1))
    return try RunDetails(
      claims: field("claims", \.claims, .list(.record)),
      doubt: field("doubt", \.doubt, .optional(.record)),
      crashes: field("crashes", \.crashes, .list(.string)),
      combinations: field("combinations", \.combinations, .list(.list(.string))))
  }
}
