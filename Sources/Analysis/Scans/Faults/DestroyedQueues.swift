import Environment
package import Harness
package import Operations

/// Finds the queues that faults have left with too few replicas for any broker to keep them.
package struct DestroyedQueues: Sendable {
  /// When a queue was destroyed, and how.
  private struct Destruction: Sendable {
    var at: Instant
    var reason: String
  }

  /// The guarantees that such a queue cannot keep.
  private static let excused: [Guarantee] = [
    .atLeastOnce, .deadLetters, .exactlyOnceEffect, .linearizableFIFO, .linearizableBag,
    .emptyWhileReady, .requeuePosition, .eventualDrain, .boundedUnavailability, .progress,
    .replicasAgree, .noOrphans, .stableOffsets, .noSkips, .routing, .stateMachineSafety,
    .diskReclaimed,
  ]

  /// The guarantees that no queue can keep without the cluster's metadata.
  private static let needingMetadata: [Guarantee] = [
    .eventualDrain, .boundedUnavailability, .progress,
  ]

  private let queues: [QueuePlan]
  private let nodeCount: Int
  private let rules: Rules
  /// By classic or mirrored queue: the nodes that have a copy.
  private var copies: [QueueID: Set<NodeID>] = [:]
  /// The nodes whose quorum queue replicas are gone. A wiped node may stay outside its queues
  /// until it is added again, so starting it does not count.
  private var erased: Set<NodeID> = []
  /// The nodes that `remove-member` has taken out of the quorum queues.
  private var removed: Set<NodeID> = []
  private var destructions: [QueueID: Destruction] = [:]
  /// Whether the metadata is a Raft group of all nodes, as in the embedded broker.
  private let hasRaftMetadata: Bool
  private var metadataDestruction: Destruction?

  /// `system` is that of the history's header.
  package init(_ plan: TestPlan, system: String = "") {
    let name = system.prefix { $0 != " " }
    hasRaftMetadata =
      plan.criteria.rules.knowsEmbeddedMetadata && ["simulated", "stoat-node"].contains(name)
    queues = plan.queues
    nodeCount = plan.cluster.nodes
    rules = plan.criteria.rules
    for queue in queues where queue.kind == .plain { copies[queue.id] = [plan.leader] }
  }

  package mutating func observe(_ events: Span<TimedEvent>) {
    for index in events.indices {
      switch events[index].event {
      case .fault(let fault): observe(fault, at: events[index].at)
      case .broker(let event): observe(event)
      default: break
      }
    }
  }

  /// Whether a Raft group, of a queue or of the metadata, may have lost its majority.
  package var lacksMajority: Bool {
    metadataDestruction != nil
      || queues.contains { $0.kind.usesMajority && destructions[$0.id] != nil }
  }

  /// The report with those violations made unknown that the loss of the replicas explains. It does
  /// not explain one that was certain before the destroying fault began.
  package func excusing(_ report: CheckerReport) -> CheckerReport {
    if destructions.isEmpty, metadataDestruction == nil { return report }
    var report = report
    report.findings = report.findings.map { finding -> Finding in
      guard finding.judgement == .violated, let cause = destruction(affecting: finding) else {
        return finding
      }
      let earlier = finding.witnesses.filter { $0.to < cause.at }
      if !earlier.isEmpty, earlier.count == finding.witnesses.count { return finding }
      var rest = finding
      rest.judgement = earlier.isEmpty ? .unknown(cause.reason) : .violated
      rest.violations = earlier.count
      rest.witnesses = earlier
      let excused = ExemptionCount(
        .destroyedReplicas, count: finding.violations - earlier.count, hasEvidence: false)
      return rest.exempting([excused], under: rules)
    }
    return report
  }

  private func destruction(affecting finding: Finding) -> Destruction? {
    guard Self.excused.contains(finding.guarantee) else { return nil }
    var affected = [finding.queue]
    if finding.guarantee == .deadLetters,
      let target = queues.first(where: { $0.id == finding.queue })?.options.deadLetters
    {
      affected.append(target)
    }
    let metadata = Self.needingMetadata.contains(finding.guarantee) ? metadataDestruction : nil
    return affected.compactMap { destructions[$0] }.min { $0.at < $1.at } ?? metadata
  }

  private mutating func observe(_ event: BrokerEvent) {
    guard let queue = event.queue else { return }
    switch event.evidence {
    case .replicas(let replicas)?: copies[queue] = Set(replicas.map(\.node))
    case .leaders(let leaders)?
    where queues.contains(where: { $0.id == queue && $0.kind == .plain }):
      copies[queue] = Set(leaders)
    default: break
    }
  }

  private mutating func observe(_ fault: FaultEvent, at time: Instant) {
    guard let kind = FaultKind(rawValue: fault.name) else { return }
    if fault.stage == .began, kind.destroysData { destroy(by: fault, at: time) }
    guard fault.stage == .proved else { return }
    if kind == .removeMember { removed.formUnion(fault.nodes) }
    if kind == .addMember { removed.subtract(fault.nodes) }
    if kind == .addMember || kind == .replaceNode { erased.subtract(fault.nodes) }
  }

  private mutating func destroy(by fault: FaultEvent, at time: Instant) {
    erased.formUnion(fault.nodes)
    if hasRaftMetadata, metadataDestruction == nil, erased.count * 2 >= nodeCount {
      let reason =
        "after fault \(fault.fault) (\(fault.name)), the cluster's metadata may have had no "
        + "majority of intact replicas"
      metadataDestruction = Destruction(at: time, reason: reason)
    }
    for queue in queues where destructions[queue.id] == nil {
      copies[queue.id]?.subtract(fault.nodes)
      let isQuorum = queue.kind.usesMajority
      guard isQuorum ? mayLackMajority(queue) : copies[queue.id]?.isEmpty == true else { continue }
      let reason =
        "after fault \(fault.fault) (\(fault.name)), \(queue.name) "
        + (isQuorum ? "may have had no majority of intact replicas" : "had no copy left")
      destructions[queue.id] = Destruction(at: time, reason: reason)
    }
  }

  /// The history does not name the members of a group that is smaller than the cluster, so every
  /// erased node counts as one.
  private func mayLackMajority(_ queue: QueuePlan) -> Bool {
    let size = queue.groupSize == 0 ? nodeCount : min(nodeCount, queue.groupSize)
    let lost = erased.subtracting(removed).count
    return lost > 0 && lost * 2 >= size - removed.count
  }
}
