package import Operations

extension FaultSchedule {
  /// The first `kill-forever` step that is certain to leave no majority of `nodes`. Targets that
  /// depend on the run are checked when their step begins.
  package func stepLosingMajority(of nodes: [NodeID]) -> FaultStep? {
    var lost: [NodeID] = []
    for step in steps where step.fault.kind.isPermanent && !step.isOptional {
      let survivors = nodes.filter { !lost.contains($0) }
      for target in step.fault.target?.members ?? [] {
        switch target {
        case .node(let node): lost.append(node)
        case .half: lost += survivors.prefix(survivors.count / 2)
        case .all: lost += survivors
        default: break
        }
      }
      let remaining = nodes.count { !lost.contains($0) }
      if remaining * 2 <= nodes.count { return step }
    }
    return nil
  }
}
