import Environment
package import Harness
import Operations
package import Record

/// Checks that a mirrored queue that has lost its leader is led by the oldest mirror that is left.
///
/// Definitions are in docs/reference/guarantees.md.
///
/// If a partition or a policy change outdated the list of mirrors, another choice gives unknown.
package struct Promotion: RecordChecker {
  /// The name on the command line.
  package static let name = "promotion"
  /// What it judges.
  package static let guarantees: [Guarantee] = [.oldestPromoted]

  /// What a leader said of its queue's replicas, and what has happened since.
  private struct Roster: Sendable {
    var leader: NodeID
    var at: Instant
    /// The leader first, then its mirrors by age.
    var replicas: [ReplicaSight]
    /// The nodes whose replicas may have ended since.
    var troubled: Set<NodeID> = []
    /// Whether something else has happened that may have changed who is a mirror.
    var isOutdated = false

    /// The nodes of the mirrors that answer, the oldest first.
    var mirrors: [NodeID] {
      replicas.filter { $0.isOnline && $0.node != leader }.map(\.node)
    }
  }
  private struct QueueState: Sendable {

    /// The last one of each node that leads the queue, in the order of their times.
    var rosters: [Roster] = []
    var isListed = false
    var promotions = 0
    var doubt: String?
    var violations: ViolationLog
  }

  private let index: HistoryIndex
  private var faults: FaultView
  private var queues: [QueueState]

  package static func check(_ record: HistoryRecord, _ shared: Analyses) throws(CheckerFailure)
    -> CheckerReport
  {
    var checker = Promotion(
      index: record.index, faults: shared.models.promotions,
      queues: record.queues.map { _ in .init(violations: .init(limit: record.criteria.witnessLimit))
      })
    for event in record.timeline.map(\.event) {
      checker.faults.observe(event)
      if case .fault(let fault) = event.event { checker.learn(fault, at: event.at) }
      if case .broker(let seen) = event.event { try checker.learn(seen, at: event.at) }
    }
    let findings = zip(record.queues.indices, checker.queues).compactMap {
      place, queue -> Finding? in
      guard Guarantee.oldestPromoted.applies(to: record.header.queues[place]) else { return nil }
      return shared.vacuity.finding(
        .oldestPromoted, of: record.queues[place].id, queue.violations,
        confirmed: record.queues[place].confirmed,
        exercises: [Exercise(.promotions, queue.promotions)],
        untested: queue.isListed ? nil : "the queue's mirrors were not listed", doubt: queue.doubt)
    }
    return CheckerReport(findings: findings, measures: [])
  }

  // MARK: - What may have changed who is there

  private mutating func learn(_ fault: FaultEvent, at now: Instant) {
    guard fault.stage == .began, faults.effects.only(.failures).occur(from: now) else { return }
    guard let kind = FaultKind(rawValue: fault.name) else {
      return trouble(fault.nodes, isOther: true)
    }
    if kind.sparesClassicProcesses { return }
    if kind.affectsOnlyClients || (kind.isRestoring && !kind.has(.administrative)) { return }
    trouble(fault.nodes, isOther: !kind.interruptsNode)
  }

  private mutating func trouble(_ nodes: [NodeID], isOther: Bool = false) {
    for queue in queues.indices {
      for place in queues[queue].rosters.indices {
        queues[queue].rosters[place].troubled.formUnion(nodes)
        if isOther { queues[queue].rosters[place].isOutdated = true }
      }
    }
  }

  private mutating func learn(_ event: BrokerEvent, at: Instant) throws(CheckerFailure) {
    switch event.kind {
    case .nodeDown, .bootRetried: trouble(event.node.map { [$0] } ?? [])
    case .partitioned: trouble([], isOther: true)
    case .replicas:
      guard case .replicas(let replicas)? = event.evidence, let leader = event.node,
        let queue = event.queue
      else { throw CheckerFailure("a replicas event at \(at.text) names no queue or leader") }
      list(Roster(leader: leader, at: at, replicas: replicas), of: try index.place(of: queue))
    default: break
    }
  }

  // MARK: - Who leads, and who could have

  private mutating func list(_ roster: Roster, of queue: Int) {
    queues[queue].isListed = true
    let others = queues[queue].rosters.filter { $0.leader != roster.leader }
    if others.count == queues[queue].rosters.count,
      let last = others.last(where: { $0.mirrors.contains(roster.leader) })
    {
      judge(roster, after: last, of: queue)
    }
    // Whoever is a mirror now leads no more.
    queues[queue].rosters = others.filter { !roster.mirrors.contains($0.leader) } + [roster]
  }

  /// Judges that the leader of `roster` leads after that of `last`.
  private mutating func judge(_ roster: Roster, after last: Roster, of queue: Int) {
    // A leader that lives was moved, which is no promotion.
    guard last.troubled.contains(last.leader) else { return }
    let candidates = last.mirrors.filter { mirror in
      mirror == roster.leader || roster.mirrors.contains(mirror) && !last.troubled.contains(mirror)
    }
    guard candidates.count > 1, let oldest = candidates.first else { return }
    queues[queue].promotions += 1
    if oldest == roster.leader { return }
    if last.isOutdated {
      queues[queue].doubt =
        "\(roster.leader) was promoted instead of \(oldest), but a node failure was not the only "
        + "fault"
    } else {
      let name = index.header.queues[queue].name
      queues[queue].violations.add(
        Witness(
          from: last.at, to: roster.at,
          text: "\(roster.leader) replaced \(last.leader) as leader of \(name) at "
            + "\(roster.at.text), although \(oldest) was an older mirror"))
    }
  }
}
