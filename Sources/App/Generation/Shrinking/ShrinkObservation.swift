package import Operations

/// What a failing run has shown. It orders the edits and supplies fixed times and nodes.
package struct ShrinkObservation: Sendable {
  /// A fault step that began.
  package struct Step: Sendable {
    /// The step's number in the scenario.
    package var index: Int
    /// From the start of the load.
    package var began: Duration
    package var nodes: [NodeID]

    package init(index: Int, began: Duration, nodes: [NodeID]) {
      self.index = index
      self.began = began
      self.nodes = nodes
    }
  }

  package var steps: [Step]
  /// When the first violation was complete, from the start of the load; nil if that is unknown.
  package var violationTime: Duration?
  /// Whether the failure is a crash at `violationTime`, so that nothing later can matter.
  package var isCrash = false
  package var failingKind: QueueKind?
  /// The ids of the groups with a failing queue; empty if that is unknown.
  package var failingGroups: [Int] = []

  package init(steps: [Step]) {
    self.steps = steps
  }
}
