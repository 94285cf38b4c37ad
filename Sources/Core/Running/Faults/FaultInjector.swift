import Environment
package import Harness
package import Operations

/// Carries out the faults of a schedule on a system: waits for the trigger, resolves the target,
/// does it, proves it, and reports each stage as an event. Steps do not wait for each other, so
/// that faults may overlap.
///
/// A fault that the system cannot do, or that fails, is reported as `failed`; one whose probe does
/// not show the effect as `unproved`. Neither stops the run: what it was to exercise is then not
/// exercised. An optional step that does not apply is reported as `skipped`.
///
/// The evidence, with the figures `before`, `after` and `affected` where they apply:
///
/// - Partitions: each link passes no bytes and holds some back. `slow-links`: nothing arrives
///   before the delay, some data is half the jitter later, the rate is limited, a stall occurs.
/// - Resets: the count of reset connections grew for each target (`affected`).
/// - Processes: gone with the client port closed, new with it open, or stopped according to /proc.
/// - Membership: the number of queues whose Raft leader lists the node, before and after.
/// - Policies, leaders, alarms, maintenance mode and feature flags: what the nodes report.
/// - `power-loss`: each disk's count of power losses, before and after, and the bytes dropped
///   (`affected`). `wipe`: the directory's entries, before and after.
/// - Other disk faults: the disk reports the fault (`after`) and has delayed or failed operations
///   since (`affected`). Stoat uses a small file of its own, so that this works on an idle node.
package struct FaultInjector: Sendable {
  /// How often a probe is repeated.
  static let probeInterval = Duration.milliseconds(100)

  let system: any System
  let clock: any RunClock
  var queues: [QueuePlan]
  let seed: UInt64
  let evidenceWithin: Duration
  /// How long a fault waits for what it is to hit: nodes that a partition paused take as long as
  /// for a boot until somebody leads again, and until they have clients.
  var patience: Duration { evidenceWithin * 6 }
  let board = FaultBoard()
  /// The disk faults in force; the run shares them with its recovery phase.
  var diskFaults = DiskFaultLedger()
  let changes = OperatorChanges()
  /// The nodes that `kill-forever` has killed; the run shares them with its other parts.
  var lost = LostNodes()
  let report: @Sendable (Event) -> Void
  /// Called when a fault fails because the broker rejects one of the user's settings.
  var onRejection: @Sendable (SystemFailure) -> Void = { _ in }
  let occasions: Occasions?
  let ledger = StepLedger()
  /// The run's clients, so that an optional `kill-forever` leaves some to every queue.
  var clients: [ClientDescription] = []
  /// Whether a partition outlasts its heal.
  var ignoresPartitions = false
  /// Whether every election is recorded, because publishers burst after it.
  var recordsElections = false
  /// The optional step or repair that this copy carries out. Its link and disk faults are verified
  /// by the state of the links and disks, whether or not traffic has hit them yet.
  var optionalStep: FaultID?

  /// An injector for `system` that looks for evidence for at most `evidenceWithin`. Without
  /// `occasions` a step that waits for one never happens.
  package init(
    system: any System, clock: any RunClock, queues: [QueuePlan], seed: UInt64,
    evidenceWithin: Duration, occasions: Occasions? = nil,
    report: @escaping @Sendable (Event) -> Void
  ) {
    self.system = system
    self.clock = clock
    self.queues = queues
    self.seed = seed
    self.evidenceWithin = evidenceWithin
    self.occasions = occasions
    self.report = report
  }

  /// Runs the schedule from now on; returns when its last fault is done, or soon after the task is
  /// cancelled.
  package func run(_ schedule: FaultSchedule) async {
    let began = clock.now()
    let mayBeSkipped = schedule.hasOptionalSteps
    let repair: ScheduleRepair? = mayBeSkipped ? ScheduleRepair(of: schedule, by: self) : nil
    await withDiscardingTaskGroup { group in
      if let milestones = MilestoneRecorder(schedule, for: self) {
        group.addTask { await milestones.run(from: began, clock: clock, report: report) }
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
            await OptionalStep(step: step, injector: self).run()
          } else if step.isOptional {
            skip(step, because: late)
          } else if late.isEmpty {
            await carryOut(step)
          } else {
            StageLog(step: step, nodes: [], report: report).reached(.failed, late)
            board.giveUp(step.id)
          }
        }
      }
      if let repair { group.addTask { await repair.begin(after: began) } }
    }
    if let repair { await repair.finish() }
  }

  /// Does one fault, proves it, and reports its stages.
  package func carryOut(_ step: FaultStep) async {
    if step.fault.kind.endedBy == .heal { board.beginHealable(step.id) }
    let nodes = await resolve(step)
    board.resolve(step.id, nodes)
    defer { board.finish(step.id) }
    let log = StageLog(step: step, nodes: nodes, report: report)
    if nodes.isEmpty, let target = step.fault.target {
      return log.reached(.failed, "the target (\(target.words)) could not be resolved")
    }
    if let gone = nodes.first(where: { lost.contains($0) }) {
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
    await perform(StageLog(step: step, nodes: nodes, report: report), detail: detail)
  }

  private func perform(_ log: StageLog, detail: String) async {
    let (step, nodes) = (log.step, log.nodes)
    log.reached(.began, detail)
    diskFaults.begin(step, on: nodes)
    defer { diskFaults.end(step, on: nodes) }
    do {
      let proof = try await act(step, on: nodes)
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
    let draws = TargetDraws(seed: seed, step: step.id)
    let survivors = system.nodes.filter { !lost.contains($0) }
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
    guard system is any QueueInspection, queues.contains(where: { $0.kind == kind }) else {
      return nil
    }
    let deadline = clock.now() + patience
    while true {
      if let leader = await state(of: kind)?.leader { return leader }
      if clock.now() >= deadline || Task.isCancelled { return nil }
      try? await clock.sleep(for: Self.probeInterval)
    }
  }

  /// The replicas that do not lead, oldest first.
  private func mirrors(of kind: QueueKind) async -> [NodeID] {
    guard let state = await state(of: kind) else { return [] }
    return state.replicas.map(\.node).filter { $0 != state.leader && !lost.contains($0) }
  }

  /// The first queue of a kind as the first node sees it that knows its leader.
  func state(of kind: QueueKind) async -> QueueState? {
    guard let queue = queues.first(where: { $0.kind == kind }) else { return nil }
    return await state(of: queue)
  }

  /// A queue as the first node sees it that knows its leader.
  func state(of queue: QueuePlan) async -> QueueState? {
    guard let inspected = system as? any QueueInspection else { return nil }
    for node in system.nodes {
      if let state = try? await inspected.queueStates([queue.name], on: node).first,
        state.leader != nil
      {
        return state
      }
    }
    return nil
  }

  func capability<Capability>(_ what: String) throws(SystemFailure) -> Capability {
    guard let capable = system as? Capability else {
      throw SystemFailure(.unavailable, "this system does not support \(what)")
    }
    return capable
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
