package import Environment
package import Harness
package import Operations

/// Derives the `FaultEffects` of a history from its faults and from the polls of its nodes.
package struct FaultEffectTracker: Sendable {
  private let plan: LivenessPlan
  let nodeCount: Int
  private var planned: PlannedIncidents
  private var observed: ObservedIncidents
  private var storms = StormIncidents()
  private var unrecorded: [Incident] = []
  private var mirrors: MirrorTracker?

  /// Without a plan, it assumes RabbitMQ's default net tick time and partition handling.
  package init(header: HistoryHeader, plan: LivenessPlan?, followingMirrorsBy rules: Rules? = nil) {
    mirrors = rules.map { MirrorTracker(header: header, plans: plan?.queues ?? [], rules: $0) }
    nodeCount = header.nodes.count
    self.plan = plan ?? LivenessPlan(assumingNodes: nodeCount)
    planned = PlannedIncidents(self.plan)
    observed = ObservedIncidents(header: header, netTick: self.plan.cluster.netTick)
  }

  /// Takes the next event, and returns whether it can have changed the effects.
  @discardableResult
  @inlinable @inline(__always)
  package mutating func observe(_ event: TimedEvent) -> Bool {
    switch event.event {
    case .fault, .broker, .phase: observeCluster(event)
    default: false
    }
  }

  package mutating func observe(_ events: Span<TimedEvent>) {
    for place in events.indices { observe(events[place]) }
  }

  @usableFromInline
  package mutating func observeCluster(_ event: TimedEvent) -> Bool {
    switch event.event {
    case .fault(let fault) where fault.name == FaultKind.storm.rawValue:
      storms.observe(fault, at: event.at)
    case .broker(let seen) where seen.kind == .queueOperation:
      storms.observe(seen)
      return false
    case .fault(let fault): planned.observe(fault, at: event.at)
    case .broker(let seen) where seen.kind != .logged:
      observed.observe(seen, at: event.at, planned: FaultEffects(planned.incidents))
      planned.isPolled = observed.isPolled
    case .phase(.load): unrecorded = plan.unrecordedEffects.map { Incident($0, from: event.at) }
    case .phase(.recovery):
      let aftermath = PlannedIncidents.settlingTime * 2 + plan.cluster.netTick
      for place in unrecorded.indices {
        unrecorded[place].end(at: event.at, settlingFor: aftermath)
      }
    case .phase(.drain): planned.beginDrain(at: event.at)
    default: return false
    }
    mirrors?.observe(event, planned: planned.incidents, observed: observed)
    return true
  }

  /// The documented causes of loss in mirrored queues; nil unless it follows mirrors.
  package var mirrorFailures: [MirrorFailure]? {
    guard let mirrors else { return nil }
    let cuts = FaultEffects(planned.incidents + unrecorded).only([.linkCut, .unrecordedCut])
      .incidents.filter { !isPolled || mayDisconnect($0) }
    var partitions: [MirrorFailure] = []
    for cut in observed.partitions(including: cuts).sorted(by: { $0.from < $1.from }) {
      // Polls show it if the nodes notice a cut only after its end.
      let end = isPolled ? cut.ended + PlannedIncidents.settlingTime : cut.settled
      if let last = partitions.last?.lastPublish, cut.from <= last {
        partitions[partitions.count - 1].lastPublish = max(last, end)
      } else {
        partitions.append(MirrorFailure(.partition, of: nil, from: cut.from, lastPublish: end))
      }
    }
    return partitions + mirrors.failures
  }

  /// Nodes bear silence for most of a net tick. A reset disconnects them at once.
  private func mayDisconnect(_ cut: Incident) -> Bool {
    let isReset = cut.verified.map { $0.lowerBound == $0.upperBound } ?? false
    return isReset || cut.ended >= cut.from + plan.cluster.netTick / 2
  }

  /// Whether the history shows what the nodes did. If not, any of them may have failed unseen.
  package var isPolled: Bool { observed.isPolled }

  /// The scope of a queue that clients reach from `peers`, or from any node. A classic queue lives
  /// on its leader alone.
  package func scope(of queue: QueueDescription, from peers: [NodeID]? = nil) -> EffectScope {
    let nodes = queue.kind == .plain ? observed.homes[queue.id] ?? [] : []
    return EffectScope(type: queue.kind, queue: queue.id, nodes: nodes, peers: peers)
  }

  /// The nodes that polls showed as the leader of a queue during an incident; empty if none was
  /// known when it began.
  func leaders(of queue: QueueID, during incident: Incident) -> [NodeID] {
    let terms = (observed.terms[queue] ?? []).filter {
      incident.overlaps(from: $0.from, to: $0.until)
    }
    return terms.contains { $0.from <= incident.from } ? terms.map(\.node).uniqued() : []
  }

  /// The nodes on which polls have shown a replica or the leader of a queue; nil if none.
  func members(of queue: QueueDescription) -> Set<NodeID>? {
    let homes = Set(observed.homes[queue.id] ?? [])
    if queue.kind == .plain { return homes.isEmpty ? nil : homes }
    return observed.members[queue.id]?.union(homes)
  }

  /// Whether polls showed that the leader or the replicas of a queue changed during an incident.
  func hasChanged(_ queue: QueueID, during incident: Incident) -> Bool {
    observed.changes[queue]?.contains { incident.overlaps(from: $0, to: $0) } ?? true
  }

  /// Whether it is a quorum queue with one or two members.
  func needsEveryMember(_ queue: QueueDescription) -> Bool {
    queue.kind == .quorum
      && plan.queues.contains { $0.id == queue.id && (1...2).contains($0.groupSize) }
  }

  func isOnlySilence(_ cut: Incident) -> Bool { cut.verified == nil && observed.isOnlySilence(cut) }

  var netTick: Duration { plan.cluster.netTick }

  /// The failures that can restart a classic or mirrored queue, or part it from its consumers. The
  /// loss of a node that never led it is none.
  package func failovers(of queue: QueueDescription, among effects: FaultEffects) -> FaultEffects {
    let leaders = observed.homes[queue.id] ?? []
    return effects.only(
      .failures, in: EffectScope(type: queue.kind, queue: queue.id, nodes: leaders))
  }

  /// When the last of these effects had settled, as far as the history has come.
  package func settled(_ effects: [FaultEffect], in scope: EffectScope = .cluster) -> Instant {
    let others = [planned.incidents, observed.incidents, unrecorded].joined().lazy
      .filter { effects.contains($0.effect) && scope.includes($0) }.map(\.settled).max()
    let meetsStorms =
      (scope.type ?? .quorum) == .quorum
      && FaultKind.storm.effects.contains(where: effects.contains)
    let afterStorms = !meetsStorms ? .always : storms.isInForce ? .never : storms.settled
    return max(others ?? .always, afterStorms)
  }

  package var effects: FaultEffects { effects(observing: observed.incidents) }

  /// The effects without the split that Mnesia keeps under `ignore` once the links are back.
  package var effectsOnLinks: FaultEffects {
    isPolled && plan.cluster.partitionHandling == .ignore
      ? effects(observing: observed.endingAtReports) : effects
  }

  /// The disturbances as narrowly as the polls allow, to tell which failure preceded a loss.
  package var narrowDisturbances: FaultEffects {
    var narrow = effects(observing: observed.attributed).only(.disturbances)
    for (index, incident) in narrow.incidents.enumerated() where isPolled {
      // Once a node or a leader is back, the queue has requeued what its consumers held.
      guard [.nodeStopped, .leaderMoved].contains(incident.effect) else { continue }
      narrow.incidents[index].settled = min(incident.settled, incident.ended + .seconds(1))
    }
    return narrow
  }

  private func effects(observing seen: [Incident]) -> FaultEffects {
    var all = planned.incidents + seen + unrecorded
    all += all.compactMap(minorityFailures(among: all).restart)
    let isOnEveryNode = plan.queues.allSatisfy { $0.groupSize == 0 || $0.groupSize >= nodeCount }
    if isOnEveryNode, !planned.hasChangedMembers {
      all = all.flatMap(minorityFailures(among: all).splitAtFailover)
    }
    return FaultEffects(all + storms.incidents)
  }

  private func minorityFailures(among incidents: [Incident]) -> MinorityFailures {
    MinorityFailures(
      incidents, in: plan.cluster, nodeCount: nodeCount, mirroredTerms: observed.mirroredTerms)
  }
}
