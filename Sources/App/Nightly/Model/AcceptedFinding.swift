package import Operations

/// An entry of a nightly file's `accepted` list. Every field that is set has to match.
package struct AcceptedFinding: Hashable, Sendable {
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
}
