import Environment
import Harness
import Locks
import Operations

/// Which steps of a schedule were skipped, which are operating on nodes, and which faults are in
/// force. Optional steps and the repair decide by it.
final class StepLedger: Sendable {
  /// What a step is doing to its nodes.
  enum Activity: Sendable {
    case operating
    /// It only waits for them to boot, so another step may kill or pause them.
    case awaitingBoot
    case finished
  }

  private struct Entry {
    let id: FaultID
    let kind: FaultKind
    let nodes: [NodeID]
    let began: Instant
    var activity = Activity.operating
    var isInterrupted = false
    var isInForce: Bool
    /// When it was last active; nil until its verification is over.
    var ended: Instant?
  }

  private struct State {
    var entries: [Entry] = []
    var skipped: [FaultID] = []
    /// The nodes that a step has taken down or is starting, with the latest such step.
    var awaitingStart: [(node: NodeID, step: FaultID)] = []

    func occupant(of node: NodeID, blocking kind: FaultKind) -> FaultID? {
      guard kind.operatesOnNode else { return nil }
      let mayShareBoot = kind.isCrash || kind == .pause || kind == .resume
      let found = entries.first { entry in
        guard entry.kind.operatesOnNode, !entry.isInterrupted, entry.nodes.contains(node) else {
          return false
        }
        return entry.activity == .operating || (entry.activity == .awaitingBoot && !mayShareBoot)
      }
      return found?.id
    }

    mutating func begin(_ step: FaultStep, on nodes: [NodeID], at now: Instant) {
      let kind = step.fault.kind
      for index in entries.indices {
        let earlier = entries[index]
        let sharesNode = earlier.nodes.contains { nodes.contains($0) }
        if kind.isCrash, sharesNode, earlier.activity == .awaitingBoot {
          entries[index].isInterrupted = true
        }
        if earlier.isInForce, Self.ends(earlier, step.fault, sharesNode: sharesNode) {
          entries[index].isInForce = false
          if earlier.ended != nil { entries[index].ended = now }
        }
      }
      if kind.endedBy == .start || kind.startsNode {
        awaitingStart.removeAll { nodes.contains($0.node) }
        for node in nodes { awaitingStart.append((node: node, step: step.id)) }
      }
      entries.append(
        Entry(id: step.id, kind: kind, nodes: nodes, began: now, isInForce: kind.lasts))
    }

    private static func ends(_ entry: Entry, _ fault: Fault, sharesNode: Bool) -> Bool {
      guard let ending = entry.kind.endedBy else { return false }
      if case .heal(let named) = fault { return ending == .heal && (named ?? entry.id) == entry.id }
      return sharesNode && ending != .heal && (ending == fault.kind || fault.kind.startsNode)
    }

    mutating func update(_ step: FaultID, _ change: (inout Entry) -> Void) {
      guard let index = entries.firstIndex(where: { $0.id == step }) else { return }
      change(&entries[index])
    }
  }

  private let state = Lock(State())

  func skip(_ step: FaultID) { state.withLock { $0.skipped.append(step) } }

  func isSkipped(_ step: FaultID) -> Bool { state.withLock { $0.skipped.contains(step) } }

  /// Notes that a step begins, whatever others are doing.
  func begin(_ step: FaultStep, on nodes: [NodeID], at now: Instant) {
    state.withLock { $0.begin(step, on: nodes, at: now) }
  }

  /// Notes that a step begins, unless another one occupies one of its nodes. A destructive
  /// step also yields to any that began since the cluster was `inspected`.
  func claim(_ step: FaultStep, on nodes: [NodeID], inspected: Instant, at now: Instant) -> Bool {
    state.withLock { state -> Bool in
      let isOutdated = state.entries.contains { $0.began >= inspected }
      if isOutdated, step.fault.kind.removesReplica { return false }
      for node in nodes where state.occupant(of: node, blocking: step.fault.kind) != nil {
        return false
      }
      state.begin(step, on: nodes, at: now)
      return true
    }
  }

  /// The step whose operation on a node keeps a fault of this kind from beginning there.
  func occupant(of node: NodeID, blocking kind: FaultKind) -> FaultID? {
    state.withLock { $0.occupant(of: node, blocking: kind) }
  }

  func setActivity(of step: FaultID, to activity: Activity) {
    state.withLock { state in state.update(step) { $0.activity = activity } }
  }

  /// Whether another step has killed a node for whose boot this one waits.
  func isInterrupted(_ step: FaultID) -> Bool {
    state.withLock { state in state.entries.contains { $0.id == step && $0.isInterrupted } }
  }

  /// Notes that the verification of a step is over.
  func conclude(_ step: FaultStep, isVerified: Bool, at now: Instant) {
    state.withLock { state in
      state.update(step.id) { $0.ended = now }
      if isVerified, step.fault.kind.startsNode {
        state.awaitingStart.removeAll { $0.step == step.id }
      }
    }
  }

  /// The latest other step that is active, or was at most `window` before this one began.
  func step(overlapping step: FaultID, window: Duration) -> (id: FaultID, kind: FaultKind)? {
    let entries = state.withLock { $0.entries }
    guard let own = entries.first(where: { $0.id == step }) else { return nil }
    let found = entries.last { other in
      guard other.id != step else { return false }
      guard let ended = other.ended, !other.isInForce else { return true }
      return ended + window >= own.began
    }
    return found.map { (id: $0.id, kind: $0.kind) }
  }

  /// Whether a `heal` of this step, or of all, has something to end.
  func canHeal(_ step: FaultID?) -> Bool {
    state.withLock { state in
      state.entries.contains {
        $0.isInForce && $0.kind.endedBy == .heal && (step ?? $0.id) == $0.id
      }
    }
  }

  /// Whether a step is still taking a node down.
  var isStoppingNode: Bool {
    state.withLock { state in
      state.entries.contains { $0.kind.endedBy == .start && $0.activity != .finished }
    }
  }

  /// The nodes that steps have taken down, and whose start has not been verified since.
  var nodesAwaitingStart: [NodeID] { state.withLock { $0.awaitingStart.map { $0.node } } }

  /// The nodes that such steps were aimed at.
  func nodes(hitBy matches: (FaultKind) -> Bool) -> [NodeID] {
    state.withLock { state in state.entries.filter { matches($0.kind) }.flatMap { $0.nodes } }
  }
}
