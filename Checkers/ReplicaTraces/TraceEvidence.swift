import Environment
package import Harness
package import Operations

/// What the traces add to a result: why a queue failed, and which situations it was in.
package struct TraceEvidence {
  /// Their violations say only that a queue has stopped working.
  private static let stalls: [Guarantee] = [.eventualDrain, .progress, .replicasAgree]
  /// Ending the traces adds one entry for each replica, which not all of them record.
  private static let toleratedLag = 10

  private let applied: AppliedEntries

  package init(_ traces: ReplicaTraces) { applied = AppliedEntries(traces) }

  /// Whether `explain` may add to this finding.
  package static func explains(_ finding: Finding) -> Bool {
    !finding.witnesses.isEmpty && (stalls + [.atLeastOnce]).contains(finding.guarantee)
  }

  /// The evidence for each rule whose situation the queue reached.
  package func situations(of queue: String) -> [ReplicationRule: String] {
    guard let situations = applied.raftTrace(of: queue).map(RaftSituations.init) else { return [:] }
    return ReplicationRule.allCases.reduce(into: [:]) { $0[$1] = situations.evidence(of: $1) }
  }

  /// Adds to the witnesses where lost messages went, and what the replicas of a stalled queue did.
  package func explain(_ report: inout CheckerReport, of queues: [QueueDescription]) {
    LossLocator(applied).explain(&report, of: queues)
    for (place, finding) in report.findings.enumerated()
    where Self.stalls.contains(finding.guarantee) && !finding.witnesses.isEmpty {
      guard let queue = queues.first(where: { $0.id == finding.queue }),
        let trace = applied.raftTrace(of: queue.name), let (failure, text) = cause(in: trace)
      else { continue }
      report.findings[place].witnesses[0].raftFailure = failure
      report.findings[place].witnesses[0].statement += WitnessText("; " + text)
    }
  }

  /// The nodes whose replicas of a queue were still behind its log at the end of the run.
  func stuckNodes(of queue: String) -> [NodeID] {
    applied.raftTrace(of: queue).map(stuckReplicas)?.map(\.node) ?? []
  }

  /// Each with the last index that it applied.
  private func stuckReplicas(in trace: RaftTrace) -> [(node: NodeID, index: Int)] {
    guard applied.gap == nil, let end = trace.log.last?.index else { return [] }
    let members = trace.changes.last?.members
    return trace.entries.grouped(by: \.node).compactMap(\.last).filter {
      $0.index + Self.toleratedLag < end && members?.contains("\($0.node)") != false
    }.map { ($0.node, $0.index) }
  }

  /// Only what lasted to the end of the run is a cause.
  private func cause(in trace: RaftTrace) -> (RaftFailure, String)? {
    guard applied.gap == nil, let end = trace.log.last?.index else { return nil }
    let stuck = stuckReplicas(in: trace)
    for replica in trace.replicas {
      guard let crash = replica.last(where: { $0.kind == .crashed }),
        replica.last?.kind == .crashed || stuck.contains(where: { $0.node == crash.node })
      else { continue }
      let text =
        "the replica on \(crash.node) crashed with \(crash.details.joined()) in term "
        + "\(crash.term), after applying index \(crash.appliedIndex)"
      return (.crashedReplica, text)
    }
    let load = trace.log.prefix(trace.log.lastIndex { $0.action == .enqueue } ?? 0)
    // A channel that has ended resends nothing, and diverged replicas have no common sequence.
    if let (entry, accepted) = trace.ignoredEnqueues.last, accepted == nil,
      !load.contains(where: { $0.index > entry.index && $0.nodes(of: "down") != nil }),
      LogComparison(trace.entries).divergence == nil
    {
      return (.missingResend, "\(entry.command) was out of sequence at index \(entry.index)")
    }
    return stuck.first.map {
      (.stuckReplica, "\($0.node) applied the log only to index \($0.index) of \(end)")
    }
  }
}
