package import Operations

/// An entry of a nightly file's `accepted` list. Every field that is set has to match.
package struct AcceptedFinding: Hashable, Sendable {
  /// The causes that an entry covers.
  package enum Cause: String, CaseIterable, Sendable {
    case documented
    case knownBug = "known-bug"
    case any
  }

  /// The findings that an entry without a `cause` was written for, as far as its store shows.
  package struct Origin: Hashable, Sendable {
    /// Whether one was a documented loss or a known bug.
    var hasExplained = false
    /// The IDs of the others.
    var unexplained: [String] = []
  }

  package var queueType: QueueKind?
  /// A guarantee's name, or `FindingSignature.expectation`.
  package var guarantee: String?
  /// Text that the crash site contains.
  package var crash: String?
  /// Options that the cell has, such as `scenario: losing`.
  package var settings: [Cell.Setting] = []
  /// The ID that summaries print for a finding.
  package var finding: String?
  package var reason: String
  /// The last day on which the entry applies, as `yyyy-mm-dd` in UTC.
  package var expires: String?
  package var cause: Cause?
  /// The name of the one known bug that it accepts.
  package var bug: String?
  /// Nil in the nights of earlier releases, whose entries covered every cause.
  package var origin: Origin?
}
