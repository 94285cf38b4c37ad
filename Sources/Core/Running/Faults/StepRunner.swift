import Environment
import Harness
import Operations
import SystemControl

/// Drives the `StepState` of one step: trigger, target, injection, verification. It records each
/// stage in the history.
///
/// A fault that the system cannot do, or that fails, is recorded as `failed`; one whose
/// verification does not show the effect as `unproved`. Neither stops the run, but what the fault
/// was to exercise is then not exercised. An optional step that does not apply is `skipped`.
struct StepRunner: Sendable {
  private enum TriggerOutcome {
    case fired
    case timedOut(String)
    case cancelled
  }

  /// A step that is less late than this delays no other.
  private static let tolerance = Duration.milliseconds(50)

  private let step: FaultStep
  private let injector: FaultInjector
  /// When it is due; nil until its trigger has fired.
  private var due: Instant?
  /// By how much earlier steps have delayed it.
  private var inherited = Duration.zero

  private var cluster: FaultedCluster { injector.cluster }
  private var state: FaultState { injector.state }
  private var clock: any RunClock { cluster.clock }

  init(_ step: FaultStep, by injector: FaultInjector) {
    self.step = step
    self.injector = injector
  }

  /// `start` is the beginning of the load. `mayBeSkipped` says whether any step is optional.
  mutating func run(from start: Instant, after earlier: [FaultID], mayBeSkipped: Bool) async {
    // A step that does not happen delays nothing.
    defer { state.update { [id = step.id, inherited] in $0[id]?.note(lateness: inherited) } }
    let outcome = await waitForTrigger(from: start, after: earlier)
    if case .cancelled = outcome { return abandon() }
    if mayBeSkipped, let earlier = await skippedPrerequisite() {
      return skip(because: "step \(earlier) was skipped")
    }
    if case .timedOut(let reason) = outcome {
      return step.isOptional ? skip(because: reason) : fail(on: [], because: reason)
    }
    if step.isOptional { await runOptional() } else { await runRequired() }
  }

  /// Injects and verifies a repair at once.
  func runRepair(on nodes: [NodeID]) async {
    await runNow(on: nodes, isRepair: true, detail: "repair after the last step")
  }

  /// Injects and verifies a step that the schedule does not have.
  func runNow(on nodes: [NodeID], isRepair: Bool, detail: String = "") async {
    state.update { $0.begin(step, on: nodes, at: clock.now()) }
    await inject(active(isOptionalOrRepair: isRepair), on: nodes, detail: detail)
  }

  // MARK: Waiting

  private mutating func waitForTrigger(from start: Instant, after earlier: [FaultID]) async
    -> TriggerOutcome
  {
    do {
      let planned: Instant
      switch step.trigger {
      case .at(let time): planned = start + time
      case .on(let event, let delay, let bound):
        if case .time(let time)? = step.armedFrom {
          try await clock.sleep(until: start + time)
          injector.triggers?.arm(step.id)
        }
        let hasFired = await injector.triggers?.wait(for: step.id) { [state, clock] in
          try await state.sleep(untilPlanned: start + bound, on: clock)
        }
        guard hasFired == true else {
          injector.triggers?.abandon(step.id)
          if Task.isCancelled { return .cancelled }
          return .timedOut("\(event.words) did not happen within \(bound)")
        }
        planned = clock.now() + delay
      }
      try await clock.sleep(until: planned)
      inherited = await state.lateness(of: earlier)
      if inherited > .zero { try await clock.sleep(until: planned + inherited) }
      due = planned + inherited
      return Task.isCancelled ? .cancelled : .fired
    } catch {
      return .cancelled
    }
  }

  /// Lets the following steps count their distance from now.
  private func noteLateness() {
    let own = due.map { clock.now() - $0 } ?? .zero
    state.update { $0[step.id]?.note(lateness: inherited + (own > Self.tolerance ? own : .zero)) }
  }

  /// The first step that this one refers to and that was skipped. It waits until each is decided,
  /// and a step that undoes another until that one has acted.
  private func skippedPrerequisite() async -> FaultID? {
    for earlier in step.prerequisites {
      _ = await state.targets(of: earlier, onceActed: step.fault.kind.isRestoring)
      if state.current[earlier]?.phase == .skipped { return earlier }
    }
    return nil
  }

  // MARK: Choosing the target

  private func runRequired() async {
    if step.fault.kind == .start {
      for kill in state.current.pendingKills where kill < step.id {
        await state.waitUntilActed(kill)
      }
    }
    state.update { $0.trigger(step.id) }
    let nodes = await RequiredTarget(of: active(), triggers: injector.triggers).resolve()
    state.update { $0[step.id]?.resolve(to: nodes) }
    if nodes.isEmpty, let target = step.fault.target {
      noteLateness()
      return fail(on: nodes, because: "the target (\(target.words)) could not be resolved")
    }
    if let gone = nodes.first(where: { cluster.lost.contains($0) }) {
      return fail(on: nodes, because: "an earlier step has killed \(gone) forever")
    }
    var active = active()
    if let trap = CallTrap(step.fault, step: step.id) {
      noteLateness()
      do throws(SystemFailure) {
        active.sprungTrap = try await SprungTrap(trap, on: nodes[0], in: cluster)
      } catch {
        return fail(on: nodes, because: error.description)
      }
    }
    state.update { $0.begin(step, on: nodes, at: clock.now()) }
    await inject(active, on: nodes)
  }

  private func runOptional() async {
    var optional = OptionalStep(active(), triggers: injector.triggers)
    do throws(OptionalStep.Skip) {
      let choice = try await optional.choose()
      var claimed = active(isOptionalOrRepair: true)
      claimed.cluster.queues = choice.queues
      if let trap = CallTrap(step.fault, step: step.id) {
        noteLateness()
        claimed.sprungTrap = try await spring(trap, on: choice.targets[0])
      }
      let isClaimed =
        !Task.isCancelled
        && state.update {
          $0.claim(step, on: choice.targets, inspected: choice.inspected, at: clock.now())
        }
      guard isClaimed else {
        if let sprung = claimed.sprungTrap { await sprung.release() }
        throw OptionalStep.Skip("another step began at the same time")
      }
      await inject(claimed, on: choice.targets)
    } catch {
      if Task.isCancelled { abandon() } else { skip(because: error.reason) }
    }
  }

  private func spring(_ trap: CallTrap, on node: NodeID) async throws(OptionalStep.Skip)
    -> SprungTrap
  {
    do throws(SystemFailure) {
      return try await SprungTrap(trap, on: node, in: cluster)
    } catch {
      throw OptionalStep.Skip(error.description)
    }
  }

  private func active(isOptionalOrRepair: Bool = false) -> ActiveStep {
    ActiveStep(
      id: step.id, fault: step.fault, cluster: cluster, state: state,
      isOptionalOrRepair: isOptionalOrRepair)
  }

  // MARK: Injecting and verifying

  private func inject(_ active: ActiveStep, on nodes: [NodeID], detail: String = "") async {
    record(.began, on: nodes, detail)
    // Otherwise the history could show the fault's effects before the fault.
    if let awaitRecording = cluster.awaitRecording { await awaitRecording() }
    if !step.fault.kind.actsAtOnce { noteLateness() }
    do {
      let verify = try await active.action.inject(on: nodes)
      state.update { $0[step.id]?.finishInjection() }
      noteLateness()
      let result = await verify()
      conclude(result.isVerified ? .proved : .unproved, on: nodes, result.detail, result.evidence)
    } catch {
      conclude(.failed, on: nodes, error.description, isExcusable: error.kind != .rejected)
      if error.kind == .rejected { injector.onRejection(error) }
    }
  }

  /// An optional step that another one got in the way of is superseded.
  private func conclude(
    _ stage: FaultStage, on nodes: [NodeID], _ detail: String, _ evidence: FaultEvidence? = nil,
    isExcusable: Bool = true
  ) {
    if stage != .proved, step.isOptional, isExcusable,
      let other = state.current.step(overlapping: step.id, window: cluster.verificationTimeout)
    {
      let reason = "it overlapped with step \(other.id) (\(other.kind.rawValue)): \(detail)"
      record(.superseded, on: nodes, reason, evidence)
    } else {
      record(stage, on: nodes, detail, evidence)
    }
    state.update { $0[step.id]?.conclude(isVerified: stage == .proved, at: clock.now()) }
  }

  // MARK: Steps that do not happen

  private func skip(because reason: String) {
    record(.skipped, on: [], reason)
    state.update { $0[step.id]?.skip() }
  }

  private func fail(on nodes: [NodeID], because reason: String) {
    record(.failed, on: nodes, reason)
    abandon()
  }

  private func abandon() { state.update { $0[step.id]?.abandon() } }

  private func record(
    _ stage: FaultStage, on nodes: [NodeID], _ detail: String, _ evidence: FaultEvidence? = nil
  ) {
    let event = FaultEvent(
      fault: step.id, name: step.fault.name, stage: stage, nodes: nodes, detail: detail,
      evidence: evidence)
    cluster.report(.fault(event))
  }
}
