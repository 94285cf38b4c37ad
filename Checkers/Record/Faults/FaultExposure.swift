package import Environment
package import Harness
package import Operations

/// The faults that may be in force at a point of a history, and those that occurred before it.
///
/// It errs towards "in force": a fault ends only when the step that undoes it is verified.
package struct FaultExposure: Sendable {
  private struct Entry: Sendable {
    var id: FaultID
    /// Nil for a name that this version does not know.
    var kind: FaultKind?
    var nodes: [NodeID]
  }

  private let healedSteps: [FaultID: FaultID]
  private let linkImpairments: [FaultID: LinkImpairment]
  /// In the order in which they began.
  private var inForce: [Entry] = []
  private var kinds: [FaultKind] = []
  /// The nodes whose data was erased.
  package private(set) var wiped: [NodeID] = []
  /// When a fault last changed its stage; nil before the first fault.
  package private(set) var lastEvent: Instant?

  init(_ plan: LivenessPlan) {
    healedSteps = plan.healedSteps
    linkImpairments = plan.linkImpairments
  }

  /// The nodes that were killed forever.
  package var gone: [NodeID] { inForce.filter { $0.kind == .killForever }.flatMap(\.nodes) }

  /// Whether a fault other than `kill-forever` may be in force.
  package var isActive: Bool { inForce.contains { $0.kind != .killForever } }

  /// Whether a fault is in force that the run does not undo by itself before the drain.
  package var outlastsRun: Bool {
    inForce.contains { $0.kind != .killForever && $0.kind?.isUndoneAutomatically != true }
  }

  /// Whether a fault is in force under which no node is expected to make progress.
  func affectsAllNodes(by standard: HealthStandard) -> Bool {
    inForce.contains { entry in
      guard let kind = entry.kind else { return true }
      if kind == .cutClients || kind.isConfinedToTarget { return false }
      switch standard {
      case .beforeRules4: return true
      case .certain: return linkImpairments[entry.id] != .mild
      case .possible: return kind.effects != [.delayed] && kind.effects != [.clockChanged]
      }
    }
  }

  /// Whether such a fault has begun so far.
  package func includes(where matches: (FaultKind) -> Bool) -> Bool {
    kinds.contains(where: matches)
  }

  /// Whether a step may be in force on this node, or on any.
  func isInForce(_ id: FaultID, on node: NodeID?) -> Bool {
    inForce.contains { entry in entry.id == id && node.map(entry.nodes.contains) ?? true }
  }

  func isOutOfService(_ node: NodeID) -> Bool {
    inForce.contains { $0.nodes.contains(node) && $0.kind?.isConfinedToTarget == true }
  }

  func cutsClients(of node: NodeID) -> Bool {
    inForce.contains { $0.kind == .cutClients && $0.nodes.contains(node) }
  }

  mutating func observe(_ event: FaultEvent, at now: Instant) {
    lastEvent = now
    let kind = FaultKind(rawValue: event.name)
    if event.stage == .began { return begin(event, kind) }
    let place = inForce.lastIndex { $0.id == event.fault && $0.kind == kind }
    // The node may be down all the same, but the run still expects it back.
    if let place, kind == .killForever, event.stage == .failed { inForce[place].kind = .kill }
    guard let kind, !kind.lasts else { return }
    // A restart that failed may have left its node down.
    if let place, event.stage != .failed || kind.isRestoring { inForce.remove(at: place) }
    if event.stage == .proved { undo(before: place ?? inForce.count, by: event, kind) }
  }

  private mutating func begin(_ event: FaultEvent, _ kind: FaultKind?) {
    inForce.append(Entry(id: event.fault, kind: kind, nodes: event.nodes))
    guard let kind else { return }
    if !kinds.contains(kind) { kinds.append(kind) }
    if kind.leavesBlankNode { wiped += event.nodes.filter { !wiped.contains($0) } }
  }

  /// Ends what a step undoes among the faults that began before it.
  private mutating func undo(before end: Int, by event: FaultEvent, _ kind: FaultKind) {
    let startsNodes = kind == .start || kind == .upgrade
    for place in (0..<end).reversed() {
      guard let ending = inForce[place].kind?.endedBy else { continue }
      if ending == .heal {
        let named = healedSteps[event.fault] ?? inForce[place].id
        if kind == .heal, named == inForce[place].id { inForce.remove(at: place) }
      } else if ending == kind || (startsNodes && (ending == .start || ending == .resume)) {
        inForce[place].nodes.removeAll { event.nodes.contains($0) }
        if inForce[place].nodes.isEmpty { inForce.remove(at: place) }
      }
    }
  }
}
