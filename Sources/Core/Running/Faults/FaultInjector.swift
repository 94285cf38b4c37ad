import Environment
import Harness
import Operations

/// Carries out the faults of a schedule on a system: waits for the trigger, resolves the target,
/// does it, proves it, and reports each stage as an event. Steps do not wait for each other, so
/// that faults may overlap.
///
/// A fault that the system cannot do, or that fails, is reported as `failed`; one whose probe does
/// not show the effect as `unproved`. Neither stops the run: what it was to exercise is then not
/// exercised. An optional step that does not apply is reported as `skipped`.
struct FaultInjector: Sendable {
  var context: FaultContext
  /// Without them, a step that waits for a trigger never happens.
  var occasions: Occasions?
  /// Whether a partition outlasts its heal.
  var ignoresPartitions = false
  /// Whether every election is recorded, because publishers burst after it.
  var recordsElections = false
  /// Called when a fault fails because the broker rejects one of the user's settings.
  var onRejection: @Sendable (SystemFailure) -> Void = { _ in }

  private var clock: any RunClock { context.clock }
  private var board: FaultBoard { context.board }
  private var ledger: StepLedger { context.ledger }

  /// Runs the schedule from now on; returns when its last fault is done, or soon after the task is
  /// cancelled.
  func run(_ schedule: FaultSchedule) async {
    let began = clock.now()
    let mayBeSkipped = schedule.hasOptionalSteps
    let repair: ScheduleRepair? = mayBeSkipped ? ScheduleRepair(of: schedule, by: self) : nil
    await withDiscardingTaskGroup { group in
      if let milestones = MilestoneRecorder(schedule, for: self) {
        group.addTask { await milestones.run(from: began, clock: clock, report: context.report) }
      }
      for step in schedule.steps {
        group.addTask {
          guard let late = await wait(for: step, from: began) else {
            // Whoever waits for its target must not wait for ever.
            return board.giveUp(step.id)
          }
          if mayBeSkipped, let earlier = await skippedPrerequisite(of: step) {
            skip(step, because: "step \(earlier) was skipped")
          } else if step.isOptional, late.isEmpty {
            var optional = OptionalStep(step, by: self)
            await optional.run()
          } else if step.isOptional {
            skip(step, because: late)
          } else if late.isEmpty {
            await carryOut(step)
          } else {
            StageLog(step: step, nodes: [], report: context.report).reached(.failed, late)
            board.giveUp(step.id)
          }
        }
      }
      if let repair { group.addTask { await repair.begin(after: began) } }
    }
    if let repair { await repair.finish() }
  }

  /// Does one fault, proves it, and reports its stages.
  private func carryOut(_ step: FaultStep) async {
    if step.fault.kind.endedBy == .heal { board.beginHealable(step.id) }
    let nodes = await resolve(step)
    board.resolve(step.id, nodes)
    defer { board.finish(step.id) }
    let log = StageLog(step: step, nodes: nodes, report: context.report)
    if nodes.isEmpty, let target = step.fault.target {
      return log.reached(.failed, "the target (\(target.words)) could not be resolved")
    }
    if let gone = nodes.first(where: { context.lost.contains($0) }) {
      return log.reached(.failed, "an earlier step has killed \(gone) forever")
    }
    ledger.begin(step, on: nodes, at: clock.now())
    await perform(log, detail: "")
  }

  /// Injects and verifies a step that the ledger has admitted.
  func perform(claimed step: FaultStep, on nodes: [NodeID], detail: String = "") async {
    if step.fault.kind.endedBy == .heal { board.beginHealable(step.id) }
    board.resolve(step.id, nodes)
    defer { board.finish(step.id) }
    await perform(StageLog(step: step, nodes: nodes, report: context.report), detail: detail)
  }

  private func perform(_ log: StageLog, detail: String) async {
    let (step, nodes) = (log.step, log.nodes)
    log.reached(.began, detail)
    context.diskFaults.begin(step, on: nodes)
    defer { context.diskFaults.end(step, on: nodes) }
    do {
      let proof = try await step.action(in: context).inject(on: nodes)
      ledger.setActivity(of: step.id, to: .finished)
      board.finish(step.id)
      let seen = await proof()
      conclude(log, seen.isProved ? .proved : .unproved, seen.words, seen.evidence)
    } catch {
      ledger.setActivity(of: step.id, to: .finished)
      conclude(log, .failed, error.description, isExcusable: error.kind != .rejected)
      if error.kind == .rejected { onRejection(error) }
    }
  }

  /// Records that a step is not carried out, and releases the steps that wait for it.
  func skip(_ step: FaultStep, because reason: String) {
    ledger.skip(step.id)
    StageLog(step: step, nodes: [], report: context.report).reached(.skipped, reason)
    board.giveUp(step.id)
  }

  /// The first step that this one refers to and that was skipped. It waits until each is decided,
  /// and for a step that undoes it until it has acted.
  private func skippedPrerequisite(of step: FaultStep) async -> FaultID? {
    for earlier in step.prerequisites {
      _ = await board.target(of: earlier, untilDone: step.fault.kind.isRestoring)
      if ledger.isSkipped(earlier) { return earlier }
    }
    return nil
  }

  /// Records how a step ended. An optional step that another one got in the way of is superseded.
  private func conclude(
    _ log: StageLog, _ stage: FaultStage, _ detail: String, _ evidence: FaultEvidence? = nil,
    isExcusable: Bool = true
  ) {
    let step = log.step
    ledger.conclude(step, isVerified: stage == .proved, at: clock.now())
    guard stage != .proved, step.isOptional, isExcusable,
      let other = ledger.step(overlapping: step.id, window: context.evidenceWithin)
    else { return log.reached(stage, detail, evidence) }
    let reason = "it overlapped with step \(other.id) (\(other.kind.rawValue)): \(detail)"
    log.reached(.superseded, reason, evidence)
  }

  /// Waits for the trigger of a step. Nil: the task was cancelled; empty: the time has come;
  /// otherwise why it never came.
  private func wait(for step: FaultStep, from began: Instant) async -> String? {
    do {
      switch step.trigger {
      case .at(let time):
        try await clock.sleep(until: began + time)
      case .on(let occasion, let delay, let bound):
        if case .time(let time)? = step.armedFrom {
          try await clock.sleep(until: began + time)
          occasions?.arm(step.id)
        }
        guard let occasions, await occasions.await(step.id, until: began + bound, clock)
        else {
          occasions?.abandon(step.id)
          return Task.isCancelled ? nil : "\(occasion.words) did not happen within \(bound)"
        }
        try await clock.sleep(for: delay)
      }
      return ""
    } catch {
      return nil
    }
  }

  private func resolve(_ step: FaultStep) async -> [NodeID] {
    var nodes: [NodeID] = []
    for target in step.fault.target?.members ?? [] {
      let found = await resolve(target, of: step)
      // A fault on only a part of a list would be another fault.
      if found.isEmpty { return [] }
      for node in found where !nodes.contains(node) { nodes.append(node) }
    }
    return nodes
  }

  private func resolve(_ target: FaultTarget, of step: FaultStep) async -> [NodeID] {
    let draws = TargetDraws(seed: context.seed, step: step.id)
    let survivors = context.system.nodes.filter { !context.lost.contains($0) }
    if let nodes = draws.resolve(target, among: survivors) { return nodes }
    switch target {
    case .sameAs(let earlier):
      // What is still being done cannot be undone yet: a node that is about to end runs.
      return await board.target(of: earlier, untilDone: step.fault.kind.isRestoring)
    case .trigger: return occasions?.triggeringNode(of: step.id).map { [$0] } ?? []
    case .leader(let kind): return await leader(of: kind).map { [$0] } ?? []
    case .mirror(let kind):
      let mirrors = await mirrors(of: kind)
      return Array(draws.shuffled(mirrors.sorted()).prefix(1))
    case .oldestMirror(let kind): return Array(await mirrors(of: kind).prefix(1))
    case .node, .random, .minority, .half, .all, .list: return []
    }
  }

  /// Who leads the first queue of a kind. While nobody does, it waits for the next one.
  private func leader(of kind: QueueKind) async -> NodeID? {
    guard context.system is any QueueInspection, context.queues.contains(where: { $0.kind == kind })
    else {
      return nil
    }
    let deadline = clock.now() + context.patience
    while true {
      if let leader = await state(of: kind)?.leader { return leader }
      if clock.now() >= deadline || Task.isCancelled { return nil }
      try? await clock.sleep(for: FaultContext.probeInterval)
    }
  }

  /// The replicas that do not lead, oldest first.
  private func mirrors(of kind: QueueKind) async -> [NodeID] {
    guard let state = await state(of: kind) else { return [] }
    return state.replicas.map(\.node).filter { $0 != state.leader && !context.lost.contains($0) }
  }

  /// The first queue of a kind as the first node sees it that knows its leader.
  private func state(of kind: QueueKind) async -> QueueState? {
    guard let queue = context.queues.first(where: { $0.kind == kind }) else { return nil }
    return await context.state(of: queue)
  }
}

/// Reports the stages of one fault.
struct StageLog: Sendable {
  let step: FaultStep
  let nodes: [NodeID]
  let report: @Sendable (Event) -> Void

  func reached(_ stage: FaultStage, _ detail: String, _ evidence: FaultEvidence? = nil) {
    report(
      .fault(
        FaultEvent(
          fault: step.id, name: step.fault.name, stage: stage, nodes: nodes, detail: detail,
          evidence: evidence)))
  }
}
