package import Harness
package import Operations

/// What one run found about its queues of one kind.
package struct MatrixEntry: Hashable, Sendable {
  /// Where people find the run: its directory, or its seed.
  package var run: String
  /// The kind of the queues.
  package var kind: QueueKind
  /// What class of fault the run is about (`isolate leader`); nil for a control without any fault.
  package var fault: String?
  /// For each fault of the run, restoring ones included, whether its effect was proved.
  package var faultsProved: [Bool]
  /// Whether some of what happened may not be known, so that nothing counts as held.
  package var isPartial = false
  /// What the checkers found about queues of this kind; findings about several queues are taken
  /// together.
  package var findings: [Finding]

  /// Whether the run was what its class says: all its faults took effect, or a control had none.
  var isExercised: Bool {
    if fault == nil { return faultsProved.isEmpty }
    return !faultsProved.isEmpty && faultsProved.allSatisfy { $0 }
  }
}

extension MatrixEntry {
  /// Whether the run violated a guarantee; nil if it did not decide that. A queue that was not
  /// tested says nothing about the others of its type.
  func isViolated(_ guarantee: Guarantee) -> Bool? {
    let judgements = findings.filter { $0.guarantee == guarantee }.map(\.judgement)
    if judgements.contains(.violated) { return true }
    let isUnknown = judgements.contains { if case .unknown = $0 { true } else { false } }
    return isExercised && !isPartial && !isUnknown && judgements.contains(.held) ? false : nil
  }
}
