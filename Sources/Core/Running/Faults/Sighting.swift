import Environment
import Harness
import Operations

/// What one look for the effect of a fault came to.
struct Sighting: Sendable {
  /// Whether the effect was seen.
  var isProved: Bool
  /// What was seen, for people.
  var words: String
  /// What was seen, as values; nil if nothing could be asked.
  var evidence: FaultEvidence?

  /// A look that saw something; by default, one to which observations are still to be added.
  init(_ isProved: Bool = true, _ words: String = "", _ evidence: FaultEvidence = FaultEvidence()) {
    self.isProved = isProved
    self.words = words
    self.evidence = evidence
  }

  /// A look that failed.
  init(_ failure: SystemFailure) {
    isProved = false
    words = failure.description
  }

  /// Adds an observation; the effect is seen only if all of them show it.
  mutating func add(_ showsEffect: Bool, _ text: String) {
    isProved = isProved && showsEffect
    words += words.isEmpty ? text : "; " + text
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
