import Environment
import Harness
import Operations

/// The time for which polls showed a node as the leader of a queue.
struct LeaderTerm: Sendable {
  let node: NodeID
  let from: Instant
  var until = Instant.never
}

/// The incidents that the polls of the nodes show, whether or not a step caused them.
struct ObservedIncidents: Sendable {
  private struct Node: Sendable {
    let id: NodeID
    var state = NodeState()

    var isDown: Bool {
      state.hasProcess == false || state.isPortOpen == false || state.unseen?.contains(id) == true
    }
    var isSilent: Bool { !isDown && state.isServing == false }
  }

  private struct Condition: Hashable, Sendable {
    var effect: FaultEffect
    /// Nil for any node.
    var node: NodeID?
    /// Whether it is a partition that Mnesia reports.
    var isReported = false
  }

  /// How long a poll may take to notice a change.
  private static let detection = Duration.seconds(10)

  private(set) var incidents: [Incident] = []
  private(set) var isPolled = false
  /// By queue: every node that has led it.
  private(set) var homes: [QueueID: [NodeID]] = [:]
  /// By queue: when which node was its last known leader.
  private(set) var terms: [QueueID: [LeaderTerm]] = [:]
  /// By queue: every node that has had a replica, and when a poll showed a change of the queue.
  private(set) var members: [QueueID: Set<NodeID>] = [:]
  private(set) var changes: [QueueID: [Instant]] = [:]
  private let mirrored: [QueueID]
  private let netTick: Duration
  private let types: [QueueID: QueueKind]
  private var nodes: [Node]
  private var isPartitioned = false
  private var open: [(condition: Condition, place: Int)] = []
  private var leaders: [QueueID: [NodeID]] = [:]
  /// By queue with several leaders: its incident.
  private var splits: [QueueID: Int] = [:]
  /// The incidents in which running nodes missed each other, rather than only failed to answer.
  private var separations: Set<Int> = []
  /// The unplanned stops in which a node kept its process, as it does when it pauses in a minority.
  private var pauses: Set<Int> = []
  /// The incidents of the partitions that Mnesia reported, with the time of the report.
  private var reports: [(place: Int, at: Instant)] = []
  /// The incidents in which a mirrored queue had several leaders.
  private var mirroredSplits: [Int] = []
  /// By incident: when the step began that was in force when a poll showed it.
  private var directCauses: [Instant?] = []

  init(header: HistoryHeader, netTick: Duration) {
    self.netTick = netTick
    mirrored = header.queues.filter { $0.kind == .mirrored }.map(\.id)
    nodes = header.nodes.map { Node(id: $0) }
    types = Dictionary(header.queues.map { ($0.id, $0.kind) }) { first, _ in first }
  }

  /// `planned` are the incidents of the steps so far.
  mutating func observe(_ event: BrokerEvent, at now: Instant, planned: FaultEffects) {
    defer {
      directCauses += incidents[directCauses.count...].map { incident in
        Self.cause(from: now, in: planned.only([incident.effect]))
          ?? Self.cause(from: now, in: planned)
      }
    }
    if let queue = event.queue, event.kind == .leader || event.kind == .replicas {
      changes[queue, default: []].append(now)
      if case .replicas(let replicas)? = event.evidence {
        members[queue, default: []].formUnion(replicas.map(\.node))
      }
    }
    switch event.kind {
    case .leader: return observeLeader(event, at: now, planned)
    case .nodeState, .nodeDown, .nodeUp:
      guard let place = nodes.firstIndex(where: { $0.id == event.node }) else { return }
      if event.kind == .nodeState { isPolled = true }
      if case .node(let state)? = event.evidence {
        nodes[place].state = state
      } else if event.kind != .nodeState {
        nodes[place].state = NodeState(isPortOpen: event.kind == .nodeUp)
      }
    case .partitioned, .healed: isPartitioned = event.kind == .partitioned
    case .bootRetried:
      for effect in [FaultEffect.nodeStopped, .nodeKilled] {
        var incident = Incident(effect, from: now)
        incident.nodes = event.node.map { [$0] } ?? []
        incident.end(at: now, settlingFor: Self.detection)
        incidents.append(incident)
      }
      return
    default: return
    }
    let (found, missed) = conditions(at: now, planned)
    update(to: found, at: now, planned)
    for (condition, place) in open where condition.effect == .linkCut {
      if condition.isReported || missed.contains(where: { $0 == condition.node }) {
        separations.insert(place)
      }
    }
  }

  /// The incidents, each dated from the step that explains it rather than from any earlier one.
  var attributed: [Incident] {
    zip(incidents, directCauses).map { incident, cause in
      var dated = incident
      dated.from = max(incident.from, cause ?? .always)
      return dated
    }
  }

  /// The incidents, with each reported partition ending at its report: the nodes had met again.
  var endingAtReports: [Incident] {
    var result = incidents
    for (place, at) in reports {
      result[place].end(at: at, settlingFor: PlannedIncidents.settlingTime + netTick)
    }
    return result
  }

  /// Whether a node only failed to answer polls, while every peer kept its connection to it.
  func isOnlySilence(_ cut: Incident) -> Bool {
    let places = incidents.indices.filter {
      incidents[$0].effect == .linkCut && incidents[$0].from == cut.from
        && incidents[$0].nodes == cut.nodes
    }
    return !places.isEmpty && separations.isDisjoint(with: places)
  }

  var mirroredTerms: [LeaderTerm] { mirrored.flatMap { terms[$0] ?? [] } }

  /// Those that have not ended. A node that paused itself is stopped, but not killed.
  var openIncidents: [Incident] {
    open.filter { !pauses.contains($0.place) }.map { incidents[$0.place] }
  }

  /// The `planned` cuts, and the partitions that polls showed. A silent node or a second leader is
  /// also seen during a failover, so it only prolongs a partition.
  func partitions(including planned: [Incident]) -> [Incident] {
    let incidents = attributed
    var found = planned + separations.sorted().map { incidents[$0] }
    for (place, incident) in incidents.enumerated() where !separations.contains(place) {
      guard incident.effect == .linkCut || mirroredSplits.contains(place),
        found.contains(where: { $0.overlaps(from: incident.from, to: incident.from) })
      else { continue }
      found.append(incident)
    }
    return found
  }

  /// The earliest time of a change that a poll shows at `now`.
  static func onset(seenAt now: Instant, in planned: FaultEffects) -> Instant {
    let earliest = now.earlier(by: detection)
    return max(earliest, cause(from: earliest, in: planned) ?? earliest)
  }

  private func conditions(at now: Instant, _ planned: FaultEffects) -> (
    [Condition], missed: [NodeID]
  ) {
    let current = planned.during(from: now, to: now)
    func isPlanned(_ effect: FaultEffect, on node: NodeID) -> Bool {
      current.contains { $0.effect == effect && $0.nodes.contains(node) }
    }
    func isOpen(_ effect: FaultEffect, on node: NodeID) -> Bool {
      open.contains { $0.condition == Condition(effect: effect, node: node) }
    }
    func isStopped(_ node: NodeID) -> Bool {
      isPlanned(.nodeStopped, on: node) || isOpen(.nodeStopped, on: node)
    }
    func isCut(_ node: NodeID) -> Bool { isPlanned(.linkCut, on: node) }
    // A node that boots does not see its peers yet.
    let missed = separatedNodes(by: \.unseen, preferring: { isStopped($0) || isCut($0) })
    var found: [Condition] = []
    for node in nodes {
      let isMissed = missed.contains(node.id)
      let isDrained = isPlanned(.leaderMoved, on: node.id) && node.state.hasProcess != false
      if node.isDown && !isDrained || (isMissed || node.isSilent) && isStopped(node.id) {
        found.append(Condition(effect: .nodeStopped, node: node.id))
        if isOpen(.nodeKilled, on: node.id) || !isStopped(node.id) {
          found.append(Condition(effect: .nodeKilled, node: node.id))
        }
      } else if isMissed || node.isSilent {
        found.append(Condition(effect: .linkCut, node: node.id))
      }
    }
    let wasCut = { node in
      planned.incidents.contains { $0.effect == .linkCut && $0.nodes.contains(node) }
    }
    found += separatedNodes(by: \.partitioned, preferring: wasCut).map {
      Condition(effect: .linkCut, node: $0, isReported: true)
    }
    if isPartitioned, !isPolled { found.append(Condition(effect: .linkCut, isReported: true)) }
    return (found, missed)
  }

  /// One end of each link that a node reports as missing: the preferred end, or else the one with
  /// more missing links. So the peers of an isolated node do not count as cut off from each other.
  private func separatedNodes(
    by missing: (NodeState) -> [NodeID]?, preferring isPreferred: (NodeID) -> Bool
  ) -> [NodeID] {
    let links = nodes.flatMap { node in
      (missing(node.state) ?? []).filter { $0 != node.id }.map { (observer: node.id, peer: $0) }
    }
    func rank(_ node: NodeID) -> (Int, Int) {
      (isPreferred(node) ? 1 : 0, links.count { $0.observer == node || $0.peer == node })
    }
    let ends = links.map { rank($0.observer) > rank($0.peer) ? $0.observer : $0.peer }
    return nodes.map(\.id).filter(ends.contains)
  }

  private mutating func update(to found: [Condition], at now: Instant, _ planned: FaultEffects) {
    for (condition, place) in open where !found.contains(condition) {
      let silence = condition.effect == .linkCut ? netTick : .zero
      incidents[place].end(at: now, settlingFor: PlannedIncidents.settlingTime + silence)
    }
    open.removeAll { !found.contains($0.condition) }
    for condition in found where !open.contains(where: { $0.condition == condition }) {
      let isCut = condition.effect == .linkCut
      let earliest = now.earlier(by: Self.detection + (isCut ? netTick * 2 : .zero))
      let cause = Self.cause(from: earliest, in: planned)
      // Mnesia reports a partition only once the nodes meet again.
      let start = condition.isReported ? cause ?? earliest : max(earliest, cause ?? earliest)
      var incident = Incident(condition.effect, from: start)
      incident.nodes = condition.node.map { [$0] } ?? []
      if nodes.contains(where: { $0.id == condition.node && $0.isDown }) {
        incident.verified = now...now
      }
      if condition.effect == .nodeKilled,
        nodes.contains(where: { $0.id == condition.node && $0.state.hasProcess == true })
      {
        pauses.insert(incidents.count)
      }
      if condition.isReported { reports.append((incidents.count, now)) }
      open.append((condition, incidents.count))
      incidents.append(incident)
    }
  }

  private mutating func observeLeader(
    _ event: BrokerEvent, at now: Instant, _ planned: FaultEffects
  ) {
    guard let queue = event.queue else { return }
    var found = event.node.map { [$0] } ?? []
    if case .leaders(let all)? = event.evidence { found = all }
    homes[queue, default: []] += found.filter { homes[queue]?.contains($0) != true }
    let before = leaders.updateValue(found, forKey: queue)
    if found != before { beginTerms(of: found, in: queue, at: now) }
    guard found != before, before != nil || found.count > 1 else { return }
    if let place = splits.removeValue(forKey: queue) {
      incidents[place].end(at: now, settlingFor: PlannedIncidents.settlingTime)
    }
    var incident = Incident(.leaderMoved, from: Self.onset(seenAt: now, in: planned))
    incident.queue = queue
    incident.queueTypes = types[queue].map { [$0] } ?? []
    if found.count > 1 {
      splits[queue] = incidents.count
      if types[queue] == .mirrored { mirroredSplits.append(incidents.count) }
    } else {
      incident.verified = now...now
      incident.end(at: now, settlingFor: PlannedIncidents.settlingTime)
    }
    incidents.append(incident)
  }

  private mutating func beginTerms(of found: [NodeID], in queue: QueueID, at now: Instant) {
    var known = terms[queue] ?? []
    for place in known.indices { known[place].until = min(known[place].until, now) }
    terms[queue] = known + found.map { LeaderTerm(node: $0, from: now) }
  }

  /// When the first step began that can have caused a failure since `start`. Such a failure is not
  /// dated before its cause.
  private static func cause(from start: Instant, in planned: FaultEffects) -> Instant? {
    let causes = [FaultEffect].failures + [.delayed]
    return planned.during(from: start).filter { causes.contains($0.effect) }.map(\.from).min()
  }
}
