package import Judging

/// A signature in one configuration, over the nights up to one night.
package struct TrackedFinding: Hashable, Sendable {
  /// How this night compares with earlier ones.
  package enum Status: String, CaseIterable, Sendable {
    case new
    case stillFailing = "still-failing"
    case intermittent
    case notSeenAgain = "not-seen-again"
    /// Open, but this night has no run that could have shown it.
    case notRetested = "not-retested"
  }

  /// A run that shows the finding.
  package struct Sighting: Hashable, Sendable {
    package var night: NightID
    package var record: RunRecord
  }

  /// Eight hexadecimal digits of cell and signature; the same in every night.
  package var id: String
  package var cell: Cell
  package var signature: FindingSignature
  package var status: Status
  /// The last sighting in one line, such as `746 confirmed messages were lost`.
  package var detail: String
  /// k of n: the runs that showed it, and the conclusive runs since the night it was first seen.
  package var failures: Int
  package var runs: Int
  /// The conclusive runs since the last sighting.
  package var runsSinceLastSeen: Int
  package var isSeenTonight: Bool
  package var firstSeen: NightID
  /// The most recent last; at most ten.
  package var sightings: [Sighting]
  /// Why it does not fail the night: the reason of an `accepted` entry, or the expectation of the
  /// scenario or cell. Nil if it is not accepted.
  package var acceptance: String?
  /// The expiry date of an entry that would otherwise accept it.
  package var expiredAcceptance: String?
  /// False once enough runs have passed without it. Retention keeps the sightings of an open one.
  package var isOpen: Bool
  /// Whether an `accepted` entry matches it, but not its cause.
  package var exceedsAcceptance = false
}

/// A night's answer. Every output is rendered from it.
package struct NightSummary: Hashable, Sendable {
  /// Whether the planted bug was found.
  package enum Canary: String, CaseIterable, Sendable {
    case detected, missed
    case notRun = "not-run"
  }

  /// The runs of one cell in this night.
  package struct CellTally: Hashable, Sendable {
    /// The first that applies decides.
    package enum State: String, CaseIterable, Sendable {
      /// A finding that is not accepted.
      case failing
      /// No run has finished.
      case notRun = "not-run"
      /// A run is inconclusive, failed with an error or did not run.
      case incomplete
      /// Only accepted findings.
      case accepted
      case passed
    }

    package var cell: Cell
    package var state: State
    package var planned = 0
    package var finished = 0
    /// Finished runs with a finding that is not accepted.
    package var failing = 0
    package var inconclusive = 0
    package var errors = 0
    /// Not started, or interrupted.
    package var notRun = 0
  }

  package var night: Night
  /// The answer in one sentence.
  package var headline: String
  /// 1 for a finding of this night that is not accepted or a missed canary, else 2 for an
  /// incomplete night, else 0.
  package var exitCode: Int32
  /// Those that are not accepted first, and among them new ones first. A closed finding is listed
  /// only in the night that closes it.
  package var findings: [TrackedFinding]
  /// In the plan's order.
  package var cells: [CellTally]
  package var canary: Canary
  /// Attempts that were repeated after an infrastructure error.
  package var retries: Int
  /// Why the night is incomplete, one sentence each; empty if it is complete.
  package var gaps: [String]
  /// Problems of the store, such as a damaged earlier night. They do not affect the exit code.
  package var warnings: [String] = []
  package var comparison = NightComparison()
}
