import Environment
import Harness
import Operations

/// The incidents of a schedule's steps. Each lasts from its injection until its undoing is
/// verified.
struct PlannedIncidents: Sendable {
  private struct Step: Hashable, Sendable {
    var id: FaultID
    var kind: FaultKind?
  }

  private struct OpenIncident: Sendable {
    var place: Int
    var step: Step
    /// Set if the step is undone node by node.
    var node: NodeID?
  }

  /// How long a cluster that looks healthy may take to serve every queue again.
  static let settlingTime = Duration.seconds(5)
  /// A broker needs up to three heartbeat intervals to give up a silent client.
  private static let heartbeatTimeout = Duration.seconds(30)

  private(set) var incidents: [Incident] = []
  /// Whether a step has added, removed or replaced a replica.
  private(set) var hasChangedMembers = false
  /// Whether polls show when the nodes have recovered.
  var isPolled = false
  private let plan: LivenessPlan
  private var exposure: FaultExposure
  private var open: [OpenIncident] = []
  private var begun: Set<Step> = []

  init(_ plan: LivenessPlan) {
    self.plan = plan
    exposure = FaultExposure(plan)
  }

  mutating func observe(_ event: FaultEvent, at now: Instant) {
    guard event.stage != .skipped else { return }
    let step = Step(id: event.fault, kind: FaultKind(rawValue: event.name))
    if begun.insert(step).inserted || event.stage == .began {
      var beginning = event
      beginning.stage = .began
      exposure.observe(beginning, at: now)
      begin(step, on: event.nodes, at: now)
    }
    guard event.stage != .began else { return }
    exposure.observe(event, at: now)
    if event.stage == .proved { verify(step, by: event, at: now) }
    let (exposure, incidents) = (exposure, incidents)
    close(at: now) { entry in
      // Data is destroyed once, even if its node never returns.
      let isDone = entry.step == step && incidents[entry.place].effect == .dataDestroyed
      return isDone || !exposure.isInForce(entry.step.id, on: entry.node)
    }
  }

  /// The run undoes some faults before the drain, without an event.
  mutating func beginDrain(at now: Instant) {
    close(at: now) { $0.step.kind?.isUndoneAutomatically == true }
  }

  private mutating func begin(_ step: Step, on nodes: [NodeID], at now: Instant) {
    guard let kind = step.kind else {
      // A fault of a later release may do anything.
      return incidents += FaultEffect.allCases.map { Incident($0, from: now) }
    }
    if kind.has(.changesMembers) || kind == .replaceNode { hasChangedMembers = true }
    if kind.isRestoring { endVerification(undoneBy: kind, on: nodes, at: now) }
    let isByNode = kind.lasts && kind.endedBy != .heal && !nodes.isEmpty
    let mayCut = plan.linkImpairments[step.id] == .stalling
    for effect in kind.effects + (mayCut ? [.linkCut] : []) {
      for targets in isByNode ? nodes.map({ [$0] }) : [nodes] {
        var incident = Incident(effect, from: now)
        // A partial partition makes RabbitMQ disconnect further nodes.
        let isCluster =
          effect == .publishersBlocked || effect == .linkCut && !kind.isConfinedToTarget
        incident.nodes = isCluster ? [] : targets
        incident.queueTypes = kind.queueTypes(reachedBy: effect)
        if effect != .diskDamaged {
          let node = isByNode ? targets.first : nil
          open.append(OpenIncident(place: incidents.count, step: step, node: node))
        }
        incidents.append(incident)
      }
    }
  }

  private mutating func verify(_ step: Step, by event: FaultEvent, at now: Instant) {
    guard let kind = step.kind else { return }
    let hitsOneQueue = [.crashLeader, .crashMember, .crashStreamWriter, .crashAtCall].contains(kind)
    for entry in open where entry.step == step {
      guard kind.effects.contains(incidents[entry.place].effect) else { continue }
      incidents[entry.place].verified = now...(kind.lasts ? .never : now)
      if hitsOneQueue { incidents[entry.place].queue = event.evidence?.crashedQueue }
      if kind == .crashAtCall, event.evidence?.isOfClient == true {
        incidents[entry.place].effect = .connectionBroken
      }
      if kind == .crashAtCall, event.evidence?.sparesClassicQueues == true,
        incidents[entry.place].effect != .connectionBroken
      {
        incidents[entry.place].queueTypes = [.quorum, .stream]
      }
    }
  }

  private mutating func endVerification(
    undoneBy kind: FaultKind, on nodes: [NodeID], at now: Instant
  ) {
    for entry in open where entry.step.kind?.endedBy == kind {
      if entry.node.map(nodes.contains) ?? true { endVerification(of: entry, at: now) }
    }
  }

  private mutating func endVerification(of entry: OpenIncident, at now: Instant) {
    guard let span = incidents[entry.place].verified, span.contains(now) else { return }
    incidents[entry.place].verified = span.lowerBound...now
  }

  private mutating func close(at now: Instant, where isOver: (OpenIncident) -> Bool) {
    for entry in open where isOver(entry) {
      endVerification(of: entry, at: now)
      let time = aftermath(of: incidents[entry.place].effect, by: entry.step.kind)
      incidents[entry.place].end(at: now, settlingFor: time)
    }
    open.removeAll(where: isOver)
  }

  private func aftermath(of effect: FaultEffect, by kind: FaultKind?) -> Duration {
    if effect == .connectionBroken, kind?.endedBy == .heal || kind == .pause {
      return Self.heartbeatTimeout
    }
    guard [FaultEffect].failures.contains(effect) || effect == .nodeKilled else {
      return Self.settlingTime
    }
    guard isPolled else { return plan.progressDeadline }
    // Peers notice silence up to a net tick later.
    let isSilent = effect == .linkCut || kind?.has(.resemblesPartition) == true
    return Self.settlingTime + (isSilent ? plan.cluster.netTick : .zero)
  }
}
