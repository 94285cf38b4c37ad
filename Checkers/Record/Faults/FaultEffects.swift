package import Environment
package import Harness
package import Operations

/// One effect, with the place and the time at which it is possible.
package struct Incident: Hashable, Sendable {
  package var effect: FaultEffect
  /// Empty for any node. Each link that a cut blocks has one end among them.
  package var nodes: [NodeID] = []
  /// Empty for any type.
  package var queueTypes: [QueueKind] = []
  /// Nil for any queue of those types.
  package var queue: QueueID?
  package var from: Instant
  /// When its cause was over.
  package var ended = Instant.never
  /// When the cluster had settled afterwards.
  package var settled = Instant.never
  /// When it was definitely in force; nil if it is only possible.
  package var verified: ClosedRange<Instant>?
  /// Whether it happened inside the nodes, to quorum queues alone. The nodes of such a cut are its
  /// two ends.
  package var isOfStorm = false

  package init(_ effect: FaultEffect, from: Instant) {
    self.effect = effect
    self.from = from
  }

  package func overlaps(from start: Instant, to end: Instant) -> Bool {
    from <= end && start <= settled
  }

  mutating func end(at now: Instant, settlingFor aftermath: Duration) {
    ended = now
    settled = now + aftermath
  }
}

/// The part of a cluster that a message or a process depends on.
package struct EffectScope: Sendable {
  package static let cluster = EffectScope()

  /// Nil for any type.
  package var type: QueueKind?
  /// Nil for a queue that the history's header does not list.
  package var queue: QueueID?
  /// The nodes that hold it; empty for any node.
  package var nodes: [NodeID]
  /// The nodes from which it is reached; nil for any node.
  package var peers: [NodeID]?

  package init(
    type: QueueKind? = nil, queue: QueueID? = nil, nodes: [NodeID] = [], peers: [NodeID]? = nil
  ) {
    self.type = type
    self.queue = queue
    self.nodes = nodes
    self.peers = peers
  }

  /// A queue and its consumers, which may be on any node.
  package init(consumersOf queue: QueueDescription) {
    self.init(type: queue.kind, queue: queue.id)
  }

  package func includes(_ incident: Incident) -> Bool {
    if let type {
      guard incident.queueTypes.isEmpty || incident.queueTypes.contains(type),
        incident.queue == nil || incident.queue == queue
      else { return false }
    }
    guard let home = nodes.first else { return true }
    let involved = nodes + (peers ?? [])
    if incident.effect == .linkCut || incident.effect == .unrecordedCut {
      if peers == nil { return true }
      if involved.allSatisfy({ $0 == home }) { return false }
    }
    return incident.nodes.isEmpty || incident.nodes.contains(where: involved.contains)
  }
}

/// What the faults and failures of a run did: where, and when. An exemption applies only where one
/// of its causes reached the queue in time.
package struct FaultEffects: Hashable, Sendable {
  /// How long an ack or a dead letter may take to reach a disk while nothing is delayed.
  package static let transit = Duration.seconds(5)

  package var incidents: [Incident]

  package init(_ incidents: [Incident] = []) {
    self.incidents = incidents
  }

  /// The incidents with these effects in any of these scopes.
  package func only(_ effects: [FaultEffect], in scopes: [EffectScope]) -> FaultEffects {
    FaultEffects(
      incidents.filter { incident in
        effects.contains(incident.effect) && scopes.contains { $0.includes(incident) }
      })
  }

  package func only(_ effects: [FaultEffect], in scope: EffectScope = .cluster) -> FaultEffects {
    only(effects, in: [scope])
  }

  /// Without the leader changes that only polls showed. A queue that keeps crashing has those too.
  package var withoutElections: FaultEffects {
    FaultEffects(incidents.filter { $0.effect != .leaderMoved || $0.queue == nil || $0.isOfStorm })
  }

  package func occur(from start: Instant, to end: Instant = .never) -> Bool {
    incidents.contains { $0.overlaps(from: start, to: end) }
  }

  package func during(from start: Instant, to end: Instant = .never) -> [Incident] {
    incidents.filter { $0.overlaps(from: start, to: end) }
  }

  /// The first instant from `start` on at which one of them is possible.
  package func firstInstant(from start: Instant) -> Instant? {
    incidents.lazy.filter { start <= $0.settled }.map { max($0.from, start) }.min()
  }

  /// When something that was sent at `start` is durable, if these incidents only delay it.
  package func arrival(ofSentAt start: Instant) -> Instant {
    let due = start + Self.transit
    return incidents.reduce(due) { $1.overlaps(from: start, to: due) ? max($0, $1.settled) : $0 }
  }

  /// The same with overlapping leader changes of one queue type as one incident, and likewise each
  /// effect of a storm, so that its size does not grow with the number of queues.
  package var merged: FaultEffects {
    var result: [Incident] = []
    for var incident in incidents {
      guard incident.effect == .leaderMoved || incident.isOfStorm, incident.queue != nil else {
        result.append(incident)
        continue
      }
      incident.queue = nil
      if incident.isOfStorm { (incident.nodes, incident.isOfStorm) = ([], false) }
      let place = result.lastIndex {
        $0.effect == incident.effect && $0.nodes.isEmpty && $0.queueTypes == incident.queueTypes
      }
      if let place, result[place].overlaps(from: incident.from, to: incident.settled) {
        result[place].from = min(result[place].from, incident.from)
        result[place].ended = max(result[place].ended, incident.ended)
        result[place].settled = max(result[place].settled, incident.settled)
      } else {
        result.append(incident)
      }
    }
    return FaultEffects(result)
  }
}
