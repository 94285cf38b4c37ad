import Environment
import Harness
import Operations

/// The state machines of all steps of a run, and what follows from them together.
struct ScheduleState: Sendable {
  private var steps: [FaultID: StepState] = [:]
  /// The steps in the order in which they left `waiting`, began, and imposed an effect.
  private var triggerOrder: [FaultID] = []
  private var beginOrder: [FaultID] = []
  private var effectOrder: [FaultID] = []
  var damage = NodeDamage()

  init(_ schedule: FaultSchedule) {
    for step in schedule.steps { steps[step.id] = StepState(step) }
  }

  /// Nil for a repair that has not begun. A step's own transitions go through it.
  subscript(id: FaultID) -> StepState? {
    get { steps[id] }
    set { steps[id] = newValue }
  }

  /// The steps that have begun, in that order.
  var begun: [StepState] { beginOrder.compactMap { steps[$0] } }
  /// The steps that have imposed an effect, in that order.
  var imposing: [StepState] { effectOrder.compactMap { steps[$0] } }

  /// How far the schedule has fallen behind.
  var lateness: Duration { begun.compactMap(\.lateness).max() ?? .zero }

  // MARK: Transitions that concern other steps

  mutating func trigger(_ id: FaultID) {
    steps[id]?.trigger()
    triggerOrder.append(id)
  }

  /// Begins a step or a repair, whatever others are doing.
  mutating func begin(_ step: FaultStep, on nodes: [NodeID], at now: Instant) {
    for id in beginOrder { steps[id]?.observe(step.fault, on: nodes, at: now) }
    var own = steps[step.id] ?? StepState(step)
    if own.phase == .waiting { triggerOrder.append(step.id) }
    own.begin(on: nodes, at: now)
    steps[step.id] = own
    beginOrder.append(step.id)
  }

  /// Begins a step unless another one occupies one of its nodes. A destructive step also yields to
  /// any that began since the cluster was `inspected`.
  mutating func claim(_ step: FaultStep, on nodes: [NodeID], inspected: Instant, at now: Instant)
    -> Bool
  {
    let kind = step.fault.kind
    let isOutdated = begun.filter { !$0.kind.staysInsideNode }.compactMap(\.began)
      .contains { $0 >= inspected }
    if isOutdated, kind.removesReplica { return false }
    guard nodes.allSatisfy({ occupant(of: $0, blocking: kind) == nil }) else { return false }
    begin(step, on: nodes, at: now)
    return true
  }

  /// Call it before injecting, so that a fault which fails halfway is undone too.
  mutating func impose(_ effect: StepState.Effect, by id: FaultID, undo: FaultUndo? = nil) {
    steps[id]?.impose(effect, undo: undo)
    effectOrder.append(id)
  }

  // MARK: Questions

  /// The step whose operation on a node keeps a fault of this kind from beginning there.
  func occupant(of node: NodeID, blocking kind: FaultKind) -> FaultID? {
    guard kind.operatesOnNode else { return nil }
    let mayShareBoot = kind.isCrash || kind == .pause || kind == .resume
    let occupant = begun.first { step in
      step.kind.operatesOnNode && !step.isInterrupted && step.nodes.contains(node)
        && (step.phase == .injecting || (step.phase == .awaitingBoot && !mayShareBoot))
    }
    return occupant?.id
  }

  /// The latest other step that is active, or was at most `window` before this one began.
  func step(overlapping id: FaultID, window: Duration) -> StepState? {
    guard let began = steps[id]?.began else { return nil }
    let isInsideNode = steps[id]?.kind.staysInsideNode == true
    return begun.last { other in
      // A search kills processes all the time, which must not excuse every other fault.
      guard other.id != id, !other.kind.staysInsideNode || isInsideNode else {
        return false
      }
      guard let ended = other.ended, !other.isInForce else { return true }
      return ended + window >= began
    }
  }

  /// The steps that `heal` ends and that no longer wait for their trigger.
  var healable: [FaultID] { triggerOrder.filter { steps[$0]?.kind.endedBy == .heal } }

  /// The required steps that will kill a node once a function is called.
  var pendingKills: [FaultID] {
    triggerOrder.filter { steps[$0]?.kind == .killAtCall && steps[$0]?.hasActed == false }
  }

  /// Whether a `heal` of this step, or of all, has something to end.
  func canHeal(_ id: FaultID?) -> Bool {
    begun.contains { $0.isInForce && $0.kind.endedBy == .heal && (id ?? $0.id) == $0.id }
  }

  /// Whether every step that has begun is over, and undone.
  var isQuiet: Bool { begun.allSatisfy { $0.ended != nil && !$0.isInForce } }

  /// Whether a step is still taking a node down.
  var isStoppingNode: Bool { begun.contains { $0.kind.endedBy == .start && !$0.hasActed } }

  /// Whether a step has taken the node down or started it, and no start was verified since.
  func awaitsStart(_ node: NodeID) -> Bool {
    let latest = steps(on: node).last { $0.kind.endedBy == .start || $0.kind.startsNode }
    return latest.map { !($0.kind.startsNode && $0.phase == .verified) } ?? false
  }

  /// Whether a step keeps the node down or is starting it, so that it has not crashed.
  func explainsAbsence(of node: NodeID) -> Bool {
    let changes = steps(on: node).filter { $0.kind.stopsNode || $0.kind.startsNode }
    guard let latest = changes.last else { return false }
    return changes.contains(where: \.kind.isPermanent) || !latest.kind.startsNode
      || latest.ended == nil
  }

  /// The nodes on which such steps have begun.
  func nodes(hitBy matches: (FaultKind) -> Bool) -> [NodeID] {
    begun.filter { matches($0.kind) }.flatMap(\.nodes)
  }

  private func steps(on node: NodeID) -> [StepState] { begun.filter { $0.nodes.contains(node) } }
}
