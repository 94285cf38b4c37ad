import Environment
import Harness
import Operations

/// Bounds what a lasting failure of a minority does to the rest of the cluster.
struct MinorityFailures {
  /// The effects that take a node away from its quorum queues.
  private static let absences: [FaultEffect] = [.nodeStopped, .linkCut, .leaderMoved, .diskDamaged]

  private let cluster: ClusterPlan
  private let nodeCount: Int
  private let mirroredTerms: [LeaderTerm]
  /// Those that concern whole nodes.
  private let absences: FaultEffects

  init(
    _ incidents: [Incident], in cluster: ClusterPlan, nodeCount: Int, mirroredTerms: [LeaderTerm]
  ) {
    self.mirroredTerms = mirroredTerms
    self.cluster = cluster
    self.nodeCount = nodeCount
    absences = FaultEffects(
      incidents.filter {
        $0.effect == .unrecordedCut || Self.absences.contains($0.effect) && $0.queue == nil
      })
  }

  /// The restart that the partition handling may cause after a cut, even between two polls.
  func restart(after cut: Incident) -> Incident? {
    guard cut.effect == .linkCut || cut.effect == .unrecordedCut else { return nil }
    var stop = cut
    stop.effect = .nodeStopped
    stop.verified = nil
    switch cluster.partitionHandling {
    case .ignore: return nil
    case .pauseMinority:
      if !isMinority(from: cut.from, to: cut.settled) { stop.nodes = [] }
    case .autoheal:
      // Either side may lose, but only once they meet again.
      stop.nodes = []
      if let span = verifiedSpan(covering: cut), span.upperBound <= cut.settled {
        stop.from = max(cut.from, span.upperBound)
      }
    case .pauseIfAllDown: stop.nodes = []
    }
    return stop
  }

  /// The queue types that serve everyone else while the nodes of an incident are away. A cut may
  /// split a mirrored queue, and only polls show that a mirror was promoted.
  private func types(thatFailOverFrom incident: Incident, in period: Range<Instant>) -> [QueueKind]
  {
    let maySplit = incident.effect == .linkCut && cluster.partitionHandling != .pauseMinority
    let lacksLeader = mirroredTerms.contains {
      incident.nodes.contains($0.node) && $0.from < period.upperBound
        && period.lowerBound < $0.until
    }
    let mayBeDown = mirroredTerms.isEmpty || lacksLeader || incident.effect == .diskDamaged
    return maySplit || mayBeDown ? [.quorum] : [.quorum, .mirrored]
  }

  /// Replicated queues are affected until they have failed over, and again when the minority
  /// returns. In between, a cut only keeps the clients of the minority away from them.
  func splitAtFailover(_ incident: Incident) -> [Incident] {
    guard let steady = steadyPeriod(of: incident) else { return [incident] }
    let calm = periodsWithMajority(within: steady)
    if calm.isEmpty { return [incident] }
    var others = incident
    let types = incident.queueTypes.isEmpty ? QueueKind.allCases : incident.queueTypes
    let replicated = self.types(thatFailOverFrom: incident, in: steady).filter(types.contains)
    others.queueTypes = types.filter { !replicated.contains($0) }
    var parts = others.queueTypes.isEmpty ? [] : [others]
    var rest = incident
    rest.queueTypes = replicated
    if incident.effect == .linkCut {
      var clients = rest
      clients.effect = .connectionBroken
      parts.append(clients)
    }
    for period in calm {
      if rest.from < period.lowerBound {
        var affected = rest
        affected.end(at: period.lowerBound, settlingFor: .zero)
        parts.append(affected)
      }
      rest.from = period.upperBound
    }
    return rest.from < .never ? parts + [rest] : parts
  }

  /// The parts of a period in which no further absence can have cost the majority.
  private func periodsWithMajority(within period: Range<Instant>) -> [Range<Instant>] {
    let last = period.upperBound.earlier(by: .nanoseconds(1))
    let current = absences.during(from: period.lowerBound, to: last)
    var periods: [Range<Instant>] = []
    var start = period.lowerBound
    // The set of absent nodes grows only when an absence begins, and shrinks only when one ends.
    let changes = current.flatMap { [$0.from, min($0.settled, last) + .nanoseconds(1)] }
    let instants = ([start] + changes.filter(period.contains)).sorted()
    for (now, next) in zip(instants, instants.dropFirst() + [period.upperBound])
    where now < next && !isMinority(from: now, to: now) {
      if start < now { periods.append(start..<now) }
      start = next < .never ? next + failoverTime : next
    }
    return start < period.upperBound ? periods + [start..<period.upperBound] : periods
  }

  private var failoverTime: Duration { cluster.netTick * 2 + PlannedIncidents.settlingTime }

  /// From the failover until the nodes begin to return; nil if they return earlier.
  private func steadyPeriod(of incident: Incident) -> Range<Instant>? {
    guard Self.absences.contains(incident.effect), incident.queue == nil,
      incident.queueTypes.isEmpty || incident.queueTypes.contains(.quorum)
    else { return nil }
    var absence = verifiedSpan(covering: incident)
    if incident.effect == .diskDamaged {
      absence = incident.from...Instant.never
    } else if incident.effect == .nodeStopped, absence == nil, let seen = incident.verified {
      absence = seen.lowerBound...max(seen.lowerBound, incident.ended)
    }
    guard let absence else { return nil }
    let start = max(absence.lowerBound + failoverTime, incident.from)
    let end = min(absence.upperBound, incident.ended)
    return start < end ? start..<end : nil
  }

  /// When a step definitely kept the nodes of an incident away.
  private func verifiedSpan(covering incident: Incident) -> ClosedRange<Instant>? {
    guard !incident.nodes.isEmpty else { return nil }
    return absences.incidents.lazy.filter { incident.nodes.allSatisfy($0.nodes.contains) }
      .compactMap(\.verified)
      .first {
        $0.lowerBound < $0.upperBound && incident.from < $0.upperBound
          && $0.lowerBound <= incident.settled
      }
  }

  /// Whether all nodes that may have been away in this time are a minority together.
  private func isMinority(from start: Instant, to end: Instant) -> Bool {
    let current = absences.during(from: start, to: end)
    return !current.contains(where: \.nodes.isEmpty)
      && Set(current.flatMap(\.nodes)).count * 2 < nodeCount
  }
}
