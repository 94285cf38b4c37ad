import Environment
import Harness
import Operations
import SystemControl

/// Polls for the effect of a fault that was injected or undone.
typealias Verification = @Sendable () async -> VerificationResult

/// What a verification, or one poll of it, has observed.
struct VerificationResult: Sendable {
  /// Whether the effect showed.
  var isVerified: Bool
  /// The observations in words.
  var detail: String
  /// The observations as values; nil if the system could not be asked.
  var evidence: FaultEvidence?

  /// By default, a result to which observations are still to be added.
  init(
    _ isVerified: Bool = true, _ detail: String = "", _ evidence: FaultEvidence = FaultEvidence()
  ) {
    self.isVerified = isVerified
    self.detail = detail
    self.evidence = evidence
  }

  /// A poll that failed.
  init(_ failure: SystemFailure) {
    isVerified = false
    detail = failure.description
  }

  /// Adds an observation; the fault is verified only if all of them show it.
  mutating func add(_ showsEffect: Bool, _ text: String) {
    isVerified = isVerified && showsEffect
    detail += detail.isEmpty ? text : "; " + text
  }

  /// Adds the figures that are known to the evidence, in order.
  mutating func record(_ figures: KeyValuePairs<FaultFigure.Name, Int?>, of node: NodeID? = nil) {
    for case (let name, let value?) in figures {
      evidence?.figures.append(FaultFigure(name, Int64(value), of: node))
    }
  }

  /// Adds a node's process before and after the fault to the evidence.
  mutating func recordProcess(of node: NodeID, before: NodeIncarnation?, after: NodeIncarnation?) {
    evidence?.incarnations.append(
      IncarnationChange(node: node, before: before?.description, after: after?.description))
  }
}
