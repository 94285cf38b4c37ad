package import Environment
import Harness
package import Operations

/// Tells which failures can change what a queue delivers.
package struct FailureReach {
  private let tracker: FaultEffectTracker
  private let ofMirrored: FaultEffects
  private var ofOthers: FaultEffects

  package init(_ tracker: FaultEffectTracker, adding unseen: [Incident] = []) {
    self.tracker = tracker
    ofMirrored = FaultEffects(tracker.effects.incidents + unseen)
    ofOthers = FaultEffects(tracker.effectsOnLinks.incidents + unseen)
  }

  /// Without what storms did to other queues, which makes many questions about this one faster.
  package func narrowed(to queue: QueueID) -> FailureReach {
    var reach = self
    reach.ofOthers.incidents.removeAll { $0.isOfStorm && $0.queue ?? queue != queue }
    return reach
  }

  package var isPolled: Bool { tracker.isPolled }

  /// The effects on a queue and on its channels of one node, or of any.
  package func effects(on queue: QueueDescription, from node: NodeID? = nil) -> FaultEffects {
    // Only a mirrored queue stays split for as long as Mnesia does, and any partition can split it.
    if queue.kind == .mirrored { return ofMirrored }
    guard let node else { return ofOthers }
    let cuts = ofOthers.only([.linkCut]).incidents.filter { !$0.isOfStorm }
    return FaultEffects(
      ofOthers.incidents.compactMap { incident in
        guard incident.effect == .linkCut else { return incident }
        guard incident.isOfStorm else {
          return part(of: incident, among: cuts, between: queue, and: node)
        }
        // A cut between other nodes reaches this one only through an election.
        var cut = incident
        if !cut.nodes.contains(node) { (cut.effect, cut.nodes) = (.leaderMoved, []) }
        return cut
      })
  }

  package func failures(of queue: QueueDescription, from node: NodeID? = nil) -> FaultEffects {
    let effects = effects(on: queue, from: node)
    return queue.kind == .quorum
      ? effects.only(.failures, in: EffectScope(consumersOf: queue))
      : tracker.failovers(of: queue, among: effects)
  }

  /// Whether a fault can have failed a request that a client of `node` made of a queue in a period.
  ///
  /// A request needs its own node, the queue's replicas, and the metadata of the cluster.
  package func mayFailRequest(
    to queue: QueueDescription, from node: NodeID, in period: ClosedRange<Instant>
  ) -> Bool {
    let (start, end) = (period.lowerBound, period.upperBound)
    let needed = tracker.members(of: queue)?.union([node])
    let current = effects(on: queue, from: node).withoutElections
      .only(.disturbances, in: tracker.scope(of: queue, from: [node])).during(from: start, to: end)
    return mayBlockMetadata(on: node, in: period)
      || current.contains { fault in
        switch fault.effect {
        case .linkCut where fault.isOfStorm, .leaderMoved where fault.isOfStorm: return true
        case .connectionBroken: return fault.nodes.isEmpty || fault.nodes.contains(node)
        // A delay causes an error only through a timeout.
        case .delayed: return start < end.earlier(by: FaultEffects.transit)
        // Maintenance mode stops a member, which may leave no majority to elect another leader.
        case .leaderMoved:
          return tracker.hasChanged(queue.id, during: fault) || tracker.needsEveryMember(queue)
        default:
          // Any other node matters only while the cluster notices that it has left or returned.
          let noticed = fault.from + tracker.netTick * 2 + FaultEffects.transit * 2
          return fault.nodes.isEmpty || needed?.isDisjoint(with: fault.nodes) != true
            || start <= noticed || fault.ended <= end
        }
      }
  }

  /// Whether a node may have been cut off, or half of the nodes away.
  private func mayBlockMetadata(on node: NodeID, in period: ClosedRange<Instant>) -> Bool {
    let away = ofOthers.only([.linkCut, .nodeStopped])
      .during(from: period.lowerBound, to: period.upperBound).filter { !$0.isOfStorm }
    return away.contains { $0.nodes.isEmpty || $0.nodes.contains(node) }
      || Set(away.flatMap(\.nodes)).count * 2 >= tracker.nodeCount
  }

  /// The part of a partition that can separate a node from the leader of a queue.
  ///
  /// An isolation of other nodes cannot, if it lasted until every peer had noticed it. Only at its
  /// end, when some have reconnected, may RabbitMQ see a partial partition and break further links.
  private func part(
    of cut: Incident, among cuts: [Incident], between queue: QueueDescription, and node: NodeID
  ) -> Incident? {
    let leaders = tracker.leaders(of: queue.id, during: cut)
    if queue.kind == .plain, leaders == [node] { return nil }
    let isElsewhere =
      leaders.count == 1 && !cut.nodes.isEmpty && !cut.nodes.contains(node)
      && !cut.nodes.contains(leaders[0])
    if isElsewhere, tracker.isOnlySilence(cut) { return nil }
    // What polls showed belongs to a planned cut.
    let planned =
      cut.verified == nil ? cuts.filter { cut.nodes.allSatisfy($0.nodes.contains) } : [cut]
    guard isElsewhere,
      let span = planned.compactMap(\.verified)
        .first(where: {
          $0.lowerBound + tracker.netTick * 3 / 2 <= $0.upperBound
            && cut.overlaps(from: $0.lowerBound, to: $0.upperBound)
        })
    else { return cut }
    guard leaders != [node], span.upperBound <= cut.settled, span.upperBound < .never else {
      return nil
    }
    var heal = cut
    (heal.from, heal.verified) = (max(cut.from, span.upperBound), nil)
    return heal
  }
}
