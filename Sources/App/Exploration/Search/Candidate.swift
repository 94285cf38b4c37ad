import Generation
import Scenarios

/// A planned run. Its draft is made by the worker that runs it.
struct Candidate: Sendable {
  /// Where the draft comes from.
  enum Origin: Sendable {
    case generated
    /// The draft of a finding of this search, with the finding's index.
    case rerun(ScenarioDraft, finding: Int)
    /// The draft of a finding of an earlier search.
    case retest(ScenarioDraft)
  }

  /// Counts the runs of a corpus, from 0.
  var number: Int
  var seed: UInt64
  var origin: Origin

  func draft(from generator: ScenarioGenerator) -> ScenarioDraft {
    switch origin {
    case .generated: generator.draft(seed: seed)
    case .rerun(let draft, _), .retest(let draft): draft
    }
  }
}

/// A candidate that has run.
struct FinishedCandidate: Sendable {
  var candidate: Candidate
  var draft: ScenarioDraft
  var result: DraftResult
}
