package import Environment
package import Harness
package import Operations

/// The few steps that led up to the failure of a queue in a storm.
package struct StepExcerpt: Sendable {
  /// Enough for one election and the replication that follows it.
  package static let maxSteps = 16

  /// In the order of time. The last is the first broken step, if there is one.
  package let steps: [ReplicaStep]

  /// By queue. `failures` says when each queue first failed, for those in which no step broke a
  /// rule and no replica crashed. `origin` is the start of the history in Unix nanoseconds.
  package static func all(
    in traces: ReplicaTraces, before failures: [(queue: QueueDescription, at: Instant)],
    origin: Int64
  ) -> [QueueID: StepExcerpt] {
    let applied = AppliedEntries(traces, onlySteps: true)
    return failures.reduce(into: [:]) { found, failure in
      let steps = applied.steps(of: failure.queue.name)
      let end = steps.firstIndex { !$0.broken.isEmpty || $0.received.kind == .crashed }.map {
        $0 + 1
      }
      let before = steps.firstPlace {
        $0.instant(origin: origin) <= failure.at
      }
      found[failure.queue.id] = StepExcerpt(endOf: steps[..<(end ?? before)])
    }
  }

  /// Goes backwards. Of the steps that change no role or term, it keeps each replica's latest of
  /// each kind, so that routine replication does not crowd out the election before it.
  init?(endOf all: ArraySlice<ReplicaStep>) {
    struct Routine: Hashable {
      let node: NodeID
      let kind: ReplicaStep.Message.Kind
      let peer: NodeID?
    }
    var kept: [ReplicaStep] = []
    var seen: Set<Routine> = []
    for place in all.indices.reversed() where kept.count < Self.maxSteps {
      let step = all[place]
      let previous = all[..<place].last { $0.node == step.node }
      let isChange = step.role != step.nextRole || previous?.term != step.term
      let routine = Routine(node: step.node, kind: step.received.kind, peer: step.received.peer)
      let isFirst = seen.insert(routine).inserted && step.received.kind != .other
      if kept.isEmpty || isChange || isFirst { kept.append(step) }
    }
    if kept.isEmpty { return nil }
    steps = kept.reversed()
  }
}
