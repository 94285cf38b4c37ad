import Environment
import Operations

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
    /// Nil for a partition that Mnesia reports.
    var node: NodeID?
  }

  /// How long a poll may take to notice a change.
  private static let detection = Duration.seconds(10)

  private(set) var incidents: [Incident] = []
  private(set) var isPolled = false
  /// By queue: every node that has led it.
  private(set) var homes: [QueueID: [NodeID]] = [:]
  private let netTick: Duration
  private let types: [QueueID: QueueKind]
  private var nodes: [Node]
  private var isPartitioned = false
  private var open: [(condition: Condition, place: Int)] = []
  private var leaders: [QueueID: [NodeID]] = [:]
  /// By queue with several leaders: its incident.
  private var splits: [QueueID: Int] = [:]

  init(header: HistoryHeader, netTick: Duration) {
    self.netTick = netTick
    nodes = header.nodes.map { Node(id: $0) }
    types = Dictionary(header.queues.map { ($0.id, $0.kind) }) { first, _ in first }
  }

  /// `planned` are the incidents of the steps so far.
  mutating func observe(_ event: BrokerEvent, at now: Instant, planned: FaultEffects) {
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
    update(to: conditions(at: now, planned), at: now, planned)
  }

  private func conditions(at now: Instant, _ planned: FaultEffects) -> [Condition] {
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
    var found: [Condition] = []
    for node in nodes {
      // A node that boots does not see its peers yet.
      let isMissed = nodes.contains {
        $0.id != node.id && $0.state.unseen?.contains(node.id) == true
          && (!isStopped($0.id) || isStopped(node.id))
      }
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
    let isReported = nodes.contains { $0.state.partitioned?.isEmpty == false }
    if isReported || isPartitioned && !isPolled { found.append(Condition(effect: .linkCut)) }
    return found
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
      let start = condition.node == nil ? cause ?? earliest : max(earliest, cause ?? earliest)
      var incident = Incident(condition.effect, from: start)
      incident.nodes = condition.node.map { [$0] } ?? []
      if nodes.contains(where: { $0.id == condition.node && $0.isDown }) {
        incident.verified = now...now
      }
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
    guard found != before, before != nil || found.count > 1 else { return }
    if let place = splits.removeValue(forKey: queue) {
      incidents[place].end(at: now, settlingFor: PlannedIncidents.settlingTime)
    }
    let earliest = now.earlier(by: Self.detection)
    let cause = Self.cause(from: earliest, in: planned)
    var incident = Incident(.leaderMoved, from: max(earliest, cause ?? earliest))
    incident.queue = queue
    incident.queueTypes = types[queue].map { [$0] } ?? []
    if found.count > 1 {
      splits[queue] = incidents.count
    } else {
      incident.verified = now...now
      incident.end(at: now, settlingFor: PlannedIncidents.settlingTime)
    }
    incidents.append(incident)
  }

  /// When the first step began that can have caused a failure since `start`. Such a failure is not
  /// dated before its cause.
  private static func cause(from start: Instant, in planned: FaultEffects) -> Instant? {
    let causes = [FaultEffect].failures + [.delayed]
    return planned.during(from: start).filter { causes.contains($0.effect) }.map(\.from).min()
  }
}
