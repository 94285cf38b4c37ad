import Diagnosis
import Judging
import Scenarios

/// What a later search resumes from: the number of runs so far, and the findings to retest.
struct Corpus: Hashable, Sendable {
  /// The run that first showed a finding. Later searches repeat it.
  struct Regression: Hashable, Sendable {
    var signature: FindingSignature
    var draft: ScenarioDraft
    var seed: UInt64
    /// The consecutive retests that did not show the finding.
    var cleanRetests = 0
  }

  static let regressionLimit = 50
  /// A regression is dropped after this many clean retests.
  static let retestLimit = 10

  /// The runs that were planned so far. A resumed search continues their numbering.
  var runs = 0
  var regressions: [Regression] = []

  /// Replaces the regression with the same cause, or the oldest one if there are too many.
  mutating func remember(_ regression: Regression) {
    regressions.removeAll { $0.signature.hasSameCause(as: regression.signature) }
    regressions = Array((regressions + [regression]).suffix(Self.regressionLimit))
  }

  /// Counts a conclusive retest, and returns the signatures that it no longer shows.
  mutating func retested(seed: UInt64, result: DraftResult) -> [FindingSignature] {
    var cleared: [FindingSignature] = []
    for index in regressions.indices where regressions[index].seed == seed {
      let isShown = result.shows(regressions[index].signature)
      regressions[index].cleanRetests = isShown ? 0 : regressions[index].cleanRetests + 1
      if !isShown { cleared.append(regressions[index].signature) }
    }
    regressions.removeAll { $0.cleanRetests >= Self.retestLimit }
    return cleared
  }
}
