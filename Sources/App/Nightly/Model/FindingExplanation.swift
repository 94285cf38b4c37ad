package import Diagnosis
package import Judging

/// What a night tells its reader about one finding of a run.
package struct FindingExplanation: Hashable, Sendable {
  package typealias Kind = ViolationCause.Kind

  package var signature: FindingSignature
  package var kind: Kind
  /// What happened, in the words of the run's report.
  package var sentence: String
  /// The known bugs that it matches, each with its report and fix.
  package var bugs: [String] = []
  /// Their names; empty in the records of earlier releases.
  package var bugNames: [String] = []
  /// An installable version without those bugs, on which the run can be replayed.
  package var fixedVersion: String?
  /// The value of `shrink --finding`; nil if `shrink` needs more than the run's directory.
  package var selector: String?
  /// For an unexplained finding: the documented loss or known bug that it resembles.
  package var lead: String?
  /// If several queues show it: the known bugs of each.
  package var queues: [QueueCause] = []
}
