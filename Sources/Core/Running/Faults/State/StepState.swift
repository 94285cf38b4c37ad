import Environment
import Harness
import Operations
import SystemControl

/// Removes a fault's effect, and returns the verification of that.
typealias FaultUndo = @Sendable () async throws(SystemFailure) -> Verification

/// The state machine of one step.
///
///     waiting → triggered → injecting → injected → verified or unverified → undone
///        │          │          ↕
///        │          │     awaitingBoot
///        └──────────┴→ skipped or abandoned
///
/// An optional step chooses its target while it is `waiting`. An injection that fails goes straight
/// to `unverified`. Only a fault that `lasts` is ever `undone`.
struct StepState: Sendable {
  enum Phase: Sendable {
    case waiting
    /// Its trigger has fired, and its target is being resolved.
    case triggered
    case injecting
    /// It only waits for its nodes to boot, so another step may kill or pause them.
    case awaitingBoot
    /// Its verification is polling.
    case injected
    case verified
    case unverified
    /// Its verification is over, and so is the fault.
    case undone
    /// An optional step that did not apply.
    case skipped
    /// Its trigger never fired, its target was not found, or the run was cancelled.
    case abandoned
  }

  /// What a fault that `heal` ends imposes on its targets.
  enum Effect: Sendable {
    case links(LinkFault, [LinkWay])
    case disk(DiskConditions)
    case clock(ClockSkew)
    case alarm(ResourceAlarm)
  }

  let id: FaultID
  let fault: Fault
  private(set) var phase = Phase.waiting
  /// Nil until it is resolved; empty for a step that does not happen.
  private(set) var targets: [NodeID]?
  private(set) var began: Instant?
  /// When it was last active; nil until its verification is over.
  private(set) var ended: Instant?
  /// Whether the fault has begun, and no step that ends it has.
  private(set) var isInForce = false
  /// Whether another step has killed a node for whose boot this one waited.
  private(set) var isInterrupted = false
  private(set) var effect: Effect?
  /// Whether a heal has taken the effect off the system, which is later than its beginning.
  private(set) var isLifted = false
  private var undo: FaultUndo?
  /// How much later than planned it took effect; nil until it has, or never will.
  private(set) var lateness: Duration?

  init(_ step: FaultStep) {
    id = step.id
    fault = step.fault
  }

  var kind: FaultKind { fault.kind }
  var nodes: [NodeID] { targets ?? [] }

  /// Whether it has done to the system all that it ever will.
  var hasActed: Bool {
    switch phase {
    case .waiting, .triggered, .injecting, .awaitingBoot: false
    case .injected, .verified, .unverified, .undone, .skipped, .abandoned: true
    }
  }

  // MARK: Transitions

  /// Only the first call counts.
  mutating func note(lateness: Duration) { self.lateness = self.lateness ?? lateness }

  mutating func trigger() { move(from: [.waiting], to: .triggered) }

  mutating func resolve(to nodes: [NodeID]) {
    precondition(phase == .triggered, "only a triggered step resolves its target")
    targets = nodes
  }

  mutating func skip() {
    move(from: [.waiting], to: .skipped)
    targets = []
  }

  mutating func abandon() {
    move(from: [.waiting, .triggered], to: .abandoned)
    targets = nodes
  }

  mutating func begin(on nodes: [NodeID], at now: Instant) {
    move(from: [.waiting, .triggered], to: .injecting)
    targets = nodes
    began = now
    isInForce = kind.lasts
  }

  /// A verification may wait for a boot too, which changes nothing.
  mutating func setAwaitsBoot(_ awaits: Bool) {
    if !hasActed {
      move(from: [.injecting, .awaitingBoot], to: awaits ? .awaitingBoot : .injecting)
    }
  }

  mutating func finishInjection() { move(from: [.injecting], to: .injected) }

  mutating func conclude(isVerified: Bool, at now: Instant) {
    move(
      from: isVerified ? [.injected] : [.injecting, .injected],
      to: isVerified ? .verified : .unverified)
    ended = now
    if kind.lasts, !isInForce { phase = .undone }
  }

  /// A later step begins, which may interrupt this one's boot or end its fault.
  mutating func observe(_ later: Fault, on targets: [NodeID], at now: Instant) {
    let sharesNode = nodes.contains { targets.contains($0) }
    if later.kind.isCrash, sharesNode, phase == .awaitingBoot { isInterrupted = true }
    guard isInForce, isEnded(by: later, sharesNode: sharesNode) else { return }
    isInForce = false
    if ended != nil {
      move(from: [.verified, .unverified], to: .undone)
      ended = now
    }
  }

  private func isEnded(by later: Fault, sharesNode: Bool) -> Bool {
    guard let ending = kind.endedBy else { return false }
    if case .heal(let named) = later { return ending == .heal && (named ?? id) == id }
    return sharesNode && ending != .heal && (ending == later.kind || later.kind.startsNode)
  }

  private mutating func move(from allowed: [Phase], to next: Phase) {
    precondition(allowed.contains(phase), "step \(id) cannot go from \(phase) to \(next)")
    phase = next
  }

  // MARK: The effect

  mutating func impose(_ effect: Effect, undo: FaultUndo?) {
    precondition(phase == .injecting && self.effect == nil, "a step imposes one effect")
    self.effect = effect
    self.undo = undo
  }

  /// Nil if there is none, or if another heal has taken it.
  mutating func takeUndo() -> FaultUndo? { undo.take() }

  mutating func lift() { isLifted = true }
}
