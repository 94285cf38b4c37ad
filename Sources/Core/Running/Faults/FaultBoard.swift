import Environment
import Harness
import Operations
import Locks

/// What a link fault does to its ways.
enum LinkFault: Hashable {
  /// As packets are cut, which ends the way back as well, or only the stream.
  case cut(onlyStream: Bool)
  case shape(LinkConditions)

  var isCut: Bool {
    if case .cut = self { true } else { false }
  }

  /// Whether both can be in force on a way, or on one and the way back: a cut of packets would end
  /// what a cut of the stream leaves alone, before that fault is over.
  func agrees(with other: LinkFault) -> Bool { !isCut || !other.isCut || self == other }
}

/// A way and the conditions that it gets.
struct ShapedWay: Hashable {
  var way: LinkWay
  var conditions: LinkConditions
}

/// What has to be done to the network when link faults end.
struct LinkRelease: Hashable {
  /// Ways that are to carry bytes again.
  var open: [LinkWay] = []
  /// Ways whose conditions are to end.
  var smooth: [LinkWay] = []
  /// Ways that get back the conditions of an earlier fault that goes on.
  var shape: [ShapedWay] = []

  /// Whether there is nothing to do.
  var isEmpty: Bool { open.isEmpty && smooth.isEmpty && shape.isEmpty }
}

/// Ends a fault that is not a link fault, and returns the way to verify that.
typealias FaultUndo = @Sendable () async throws(SystemFailure) -> Proof

/// What the steps of a schedule know of each other: whom earlier targets resolved to, and which
/// ways of the network are in whose hands.
final class FaultBoard: Sendable {
  private struct State {
    var targets: [FaultID: [NodeID]] = [:]
    /// The steps that have done what they do, or will not do it.
    var done: Set<FaultID> = []
    /// The steps that `heal` ends and that have begun.
    var healable: [FaultID] = []
    /// The undos that have not run, in the order of their registration.
    var undos: [(step: FaultID, undo: FaultUndo)] = []
    /// Who waits for the target of a step.
    var waiting: [Waiter] = []
    var waiters = 0
    /// The link faults in force, in the order in which they began.
    var inForce: [(step: FaultID, fault: LinkFault, ways: [LinkWay])] = []

    func conflict(_ ways: [LinkWay], _ fault: LinkFault) -> (step: FaultID, way: LinkWay)? {
      let either = Set(ways + ways.map(\.reversed))
      for held in inForce where !held.fault.agrees(with: fault) {
        if let way = held.ways.first(where: either.contains) { return (held.step, way) }
      }
      return nil
    }
  }
  private struct Waiter {
    var number: Int
    var step: FaultID
    /// Whether the step has to be done as well.
    var untilDone: Bool
    var continuation: CheckedContinuation<[NodeID], Never>
  }
  private let state = Lock(State())

  /// Whether the step's link fault has not been healed.
  func isInForce(_ step: FaultID) -> Bool {
    state.withLock { $0.inForce.contains { $0.step == step } }
  }

  func isCut(_ way: LinkWay) -> Bool {
    state.withLock { $0.inForce.contains { $0.fault.isCut && $0.ways.contains(way) } }
  }

  /// Notes that a step which `heal` ends is about to act.
  func beginHealable(_ step: FaultID) { state.withLock { $0.healable.append(step) } }

  /// Registers what `heal` runs to end a step. Call it before injecting, so that a fault which
  /// fails halfway is undone too.
  func registerUndo(for step: FaultID, _ undo: @escaping FaultUndo) {
    state.withLock { $0.undos.append((step: step, undo: undo)) }
  }

  /// Removes and returns the undos of a step, or of all steps, latest first.
  func takeUndos(of step: FaultID?) -> [FaultUndo] {
    state.withLock { state -> [FaultUndo] in
      let taken = state.undos.filter { step == nil || $0.step == step }
      state.undos.removeAll { step == nil || $0.step == step }
      return taken.reversed().map { $0.undo }
    }
  }

  /// Waits until a step, or every healable step that has begun, has acted: a fault injected after
  /// its heal would stay in force.
  func waitForHealable(_ step: FaultID?) async {
    let steps = step.map { [$0] } ?? state.withLock { $0.healable }
    for step in steps { _ = await target(of: step, untilDone: true) }
  }

  /// Notes whom the target of a step resolved to; nobody for a step that does not happen.
  func resolve(_ step: FaultID, _ nodes: [NodeID]) {
    state.withLock { $0.targets[step] = nodes }
    wakeWaiters(for: step)
  }

  /// Notes that a step has done what it does, or will not do it.
  func finish(_ step: FaultID) {
    _ = state.withLock { $0.done.insert(step) }
    wakeWaiters(for: step)
  }

  /// Notes that a step does not happen.
  func giveUp(_ step: FaultID) {
    resolve(step, [])
    finish(step)
  }

  private func wakeWaiters(for step: FaultID) {
    let (nodes, waiting) = state.withLock { state in
      let isDone = state.done.contains(step)
      let waiting = state.waiting.filter { $0.step == step && (isDone || !$0.untilDone) }
      state.waiting.removeAll { $0.step == step && (isDone || !$0.untilDone) }
      return (state.targets[step] ?? [], waiting)
    }
    for waiter in waiting { waiter.continuation.resume(returning: nodes) }
  }

  /// Whom the target of an earlier step resolved to, at once or when that step has done what it
  /// does; nobody if the task is cancelled first. Every step resolves at the latest when its
  /// trigger's bound has passed.
  func target(of step: FaultID, untilDone: Bool = false) async -> [NodeID] {
    let number = state.withLock { state in
      state.waiters += 1
      return state.waiters
    }
    return await withTaskCancellationHandler {
      await withCheckedContinuation { continuation in
        let known = state.withLock { state -> [NodeID]? in
          if let nodes = state.targets[step], !untilDone || state.done.contains(step) {
            return nodes
          }
          // Whoever was cancelled before this is not found by the handler below.
          if Task.isCancelled { return [] }
          state.waiting.append(
            Waiter(number: number, step: step, untilDone: untilDone, continuation: continuation))
          return nil
        }
        if let known { continuation.resume(returning: known) }
      }
    } onCancel: {
      let waiter = state.withLock { state -> Waiter? in
        state.waiting.firstIndex { $0.number == number }.map { state.waiting.remove(at: $0) }
      }
      waiter?.continuation.resume(returning: [])
    }
  }

  /// The step in force that would keep `take` from admitting this fault.
  func conflict(_ ways: [LinkWay], _ fault: LinkFault) -> FaultID? {
    state.withLock { $0.conflict(ways, fault)?.step }
  }

  /// Notes what a step does to these ways. Throws if it would change what another step does.
  func take(
    _ ways: [LinkWay], _ fault: LinkFault, by step: FaultID
  ) throws(SystemFailure) {
    let other = state.withLock { state in
      let other = state.conflict(ways, fault)
      if other == nil { state.inForce.append((step, fault, ways)) }
      return other
    }
    guard let other else { return }
    throw SystemFailure(
      .failed,
      "fault \(other.step) cuts \(other.way.words) in another way, which this would end: heal it "
        + "first")
  }

  /// What has to be done when a step, or every step, ends: a way stays cut, or shaped, while
  /// another step in force wants it so.
  func release(_ step: FaultID?) -> LinkRelease {
    state.withLock { state in
      let ending = state.inForce.filter { step == nil || $0.step == step }
      state.inForce.removeAll { step == nil || $0.step == step }
      var release = LinkRelease()
      for (_, fault, ways) in ending {
        for way in ways { Self.release(way, fault, keeping: state, into: &release) }
      }
      return release
    }
  }

  private static func release(
    _ way: LinkWay, _ fault: LinkFault, keeping state: State, into release: inout LinkRelease
  ) {
    let kept = state.inForce.last { $0.fault.isCut == fault.isCut && $0.ways.contains(way) }
    switch (fault, kept?.fault) {
    case (.cut(_), nil): if !release.open.contains(way) { release.open.append(way) }
    case (.shape, nil): if !release.smooth.contains(way) { release.smooth.append(way) }
    case (.shape, .shape(let conditions)?):
      release.shape.removeAll { $0.way == way }
      release.shape.append(ShapedWay(way: way, conditions: conditions))
    case (_, .some): break
    }
  }
}

extension LinkWay {
  /// The way, for people.
  fileprivate var words: String { "\(from.words) → \(to.words)" }
}

extension LinkEnd {
  fileprivate var words: String {
    switch self {
    case .node(let node): "\(node)"
    case .clients(let node): "clients of \(node)"
    }
  }
}
