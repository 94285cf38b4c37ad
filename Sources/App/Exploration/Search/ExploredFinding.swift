import Diagnosis
package import Judging
import Scenarios

/// A finding of a search, with the run that showed it first.
package struct ExploredFinding: Sendable {
  var first: TrialFinding
  var draft: ScenarioDraft
  package var seed: UInt64
  /// Whether that run has other findings or documented losses too.
  var sharesRun: Bool
  /// The number of runs up to and including that one.
  package var firstRun: Int
  package var firstSeen: SearchTime
  /// The runs that showed it, apart from its own reruns.
  package var sightings = 1
  /// It was reproduced in `reproductions` of `reruns` runs of its draft.
  package var reproductions = 0
  package var reruns = 0
  /// Nil if they could not be written.
  package var directory: String?
  package var scenarioFile: String?
  /// With `--verify-on`: how often it recurred on the searched version, and on the other.
  var versions: [VersionCount] = []

  package var signature: FindingSignature { first.signature }
  /// Names what shrinking has to preserve.
  package var selector: String { first.selector }
}

/// The time since a search started.
package struct SearchTime: Hashable, Sendable {
  package var elapsed = Duration.zero
  /// The CPU time of this process, which includes a simulated cluster but no real node.
  package var processor = Duration.zero
}
