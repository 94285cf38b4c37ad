package import ClientLogic
import Environment
package import Harness
package import Operations
package import SystemControl

/// Runs one plan on a system that is up: declaration, phases, clients, faults, monitor, drain.
///
/// It knows neither the system nor the clients nor the time but by what it is given, so that the
/// same code runs on a real cluster and on a simulated one.
package struct RunExecutor: Sendable {
  /// How often the cluster is asked while the run waits for it.
  static let pollInterval = Duration.milliseconds(250)
  /// How often the cluster is watched during the run.
  package static let monitorInterval = Duration.seconds(1)
  /// How often the harness looks at itself.
  static let watchInterval = Duration.seconds(5)

  let plan: TestPlan
  let system: any System
  let clock: any RunClock
  let makePool: MakePool
  let machine: MachineWatch
  let polling: PollIntervals
  let watch: @Sendable (RunSignal) -> Void
  /// Whether an operator outside the plan restarts the losing side of a split brain after the load.
  package var hasOperator = false
  /// Whether steps keep their planned times when an earlier one is late. Stored seeds of the
  /// simulator depend on that.
  package var keepsPlannedTimes = false
  /// Nil if no queue drops messages, and on an attached cluster, where Stoat uses no exchange.
  package var witnesses: DropWitnessPlan?
  /// Takes the place of the plan's load and schedule; the load ends when it returns.
  package var script: (@Sendable (ScriptedFaults) async throws -> Void)?
  /// Called with the run's queues after the drain, while the clients are still connected.
  package var afterDrain: (@Sendable ([QueuePlan]) async -> Void)?
  package let changes = SetupChangeLog()

  /// Makes the pool of the run's clients; every event of the history has to go to `sink`.
  package typealias MakePool =
    @Sendable (
      [ClientPlan], [QueueDescription], _ sink: @escaping @Sendable (TimedEvent) -> Void
    ) -> any ClientPool

  /// What the machine of the controller is at: stolen time and load, as far as they are known.
  package typealias MachineWatch = @Sendable () async -> HarnessWatch

  /// An executor; `watch` is told what happens, from any thread, for progress lines.
  package init(
    plan: TestPlan, system: any System, clock: any RunClock, makePool: @escaping MakePool,
    machine: @escaping MachineWatch = { HarnessWatch() },
    polling: PollIntervals = PollIntervals(),
    watch: @escaping @Sendable (RunSignal) -> Void
  ) {
    self.plan = plan
    self.system = system
    self.clock = clock
    self.makePool = makePool
    self.machine = machine
    self.polling = polling
    self.watch = watch
    if system.guest == nil, plan.application == nil { witnesses = DropWitnessPlan(plan) }
  }

  /// The header of the run's history.
  package func header(origin: Int64, clients: [ClientPlan], system: String) -> HistoryHeader {
    HistoryHeader(
      name: plan.name, seed: plan.seed, system: system, originUnixNanoseconds: origin,
      nodes: plan.nodes, queues: plan.queueDescriptions, clients: clients.map(\.description))
  }

  /// Runs the plan and records it. What goes wrong without making the run worthless is returned as
  /// warnings.
  package func run(
    clients: [ClientPlan], recorder: RunRecorder
  ) async throws -> RunOutcome {
    let (watch, changes) = (watch, changes)
    let triggers = Triggers(plan.schedule, queues: plan.queueDescriptions)
    let traffic = TrafficWatch(plan, clients: clients)
    let recovery = RecoveryWatch(plan)
    let stuck = StuckClientWatch(plan, clients: clients.map(\.description))
    var paced = clients
    for index in paced.indices where paced[index].description.role == .publisher {
      paced[index].bursts = BurstTimer(of: paced[index].description.queue, in: plan)
    }
    witnesses?.join(&paced)
    if let change = witnesses?.change { changes.add(.witness, change) }
    let pool = makePool(paced, plan.queueDescriptions) { event in
      recorder.record(event)
      if case .fault(let fault) = event.event, fault.stage == .skipped {
        return watch(.event(event))
      }
      triggers.observe(event.event)
      traffic.observe(event.event)
      recovery.observe(event)
      stuck?.observe(event)
      if case .broker(let broker) = event.event { changes.observe(broker) }
      switch event.event {
      case .fault, .broker, .phase: watch(.event(event))
      default: break
      }
    }
    let effective = plan.application == nil ? try await declare(through: pool) : []
    try await pool.enter(.setup)
    try await pool.start()
    let faults = FaultState(plan.schedule)
    if keepsPlannedTimes {
      for step in plan.schedule.steps { faults.update { $0[step.id]?.note(lateness: .zero) } }
    }
    let phases = RunPhases(
      executor: self, pool: pool, clients: clients.map(\.description), triggers: triggers,
      faults: faults,
      traffic: traffic, recovery: recovery, stuck: stuck)
    let warnings: [String]
    do {
      warnings = try await phases.run()
    } catch {
      try? await pool.stop()
      throw error
    }
    let lag = try await pool.snapshot().largestLag
    return RunOutcome(
      warnings: warnings, largestLag: lag, effectiveSettings: effective, changes: changes.all)
  }

  /// Declares the queues and returns the effective settings.
  private func declare(through pool: any ClientPool) async throws -> [Setting] {
    try await system.prepare(plan.queues)
    // A system's own default may be another number of members.
    let queues = plan.queues.map { queue in
      var queue = queue
      queue.groupSize = queue.replicas(among: plan.cluster.nodes)
      return queue
    }
    var declared = plan
    declared.queues = queues.map { witnesses?.deadLettering($0) ?? $0 }
    for group in plan.allGroups {
      try await pool.declare(
        declared.narrowed(to: group).queues, on: group.leader, within: plan.deadlines.open)
    }
    // A policy that does not apply would otherwise show only as a timeout for the mirrors.
    let effective = try await (system as? any EffectiveSettings)?.effectiveSettings(of: queues)
    try await awaitReplicas()
    return effective ?? []
  }

  /// Waits until every queue has all its replicas and is led by the planned node.
  private func awaitReplicas() async throws {
    guard let inspected = system as? any QueueInspection else { return }
    let deadline = Deadline(after: plan.deadlines.open, from: clock.now())
    var trouble = ""
    while !deadline.hasPassed(at: clock.now()) {
      do throws(SystemFailure) {
        let states = try await inspected.queueStates(plan.queues.map(\.name), on: plan.leader)
        trouble = placementTrouble(states)
        if trouble.isEmpty { return }
      } catch {
        trouble = error.description
      }
      try await clock.sleep(for: Self.pollInterval)
    }
    throw SystemFailure(
      .timedOut, "the queues were declared on \(plan.leader) but are not ready: \(trouble)")
  }

  private func placementTrouble(_ states: [QueueState]) -> String {
    for queue in plan.queues {
      guard let state = states.first(where: { $0.name == queue.name }) else {
        return "\(queue.name) is unknown"
      }
      guard state.leader == plan.group(of: queue.id).leader else {
        return "\(queue.name) is led by \(state.leader?.description ?? "no node")"
      }
      let wanted = queue.replicas(among: plan.cluster.nodes)
      let ready = state.replicas.count { $0.online && $0.synchronised }
      if ready < wanted { return "\(queue.name) has \(ready) of \(wanted) replicas ready" }
    }
    return ""
  }
}

extension QueuePlan {
  /// How many replicas the queue has in a whole cluster of `nodes`.
  func replicas(among nodes: Int) -> Int {
    switch kind {
    case .plain: 1
    case .mirrored: mirroring.replicas(among: nodes)
    case .stream: nodes
    case .quorum: groupSize == 0 ? nodes : min(nodes, groupSize)
    }
  }
}

/// What a run tells while it goes on.
package enum RunSignal: Sendable {
  /// An event of the history that is about a fault, the broker or a phase.
  case event(TimedEvent)
  /// Counters, about twice a second.
  case snapshot(Snapshot)
  /// The run waits for something, for so long at most; nil once it does not any more.
  case waiting(Waiting?)
}

/// What a run waits for.
package struct Waiting: Hashable, Sendable {
  /// What is not as it has to be, for people.
  package var reason: String
  /// How long the run waits for it at most, from now on.
  package var left: Duration
}

/// How a run ended.
package struct RunOutcome: Hashable, Sendable {
  /// That of a run that was cancelled.
  package static let aborted = RunOutcome(warnings: [], largestLag: .zero)

  /// What went wrong without making the run worthless, for people.
  package var warnings: [String]
  /// By how much the event loop was late at worst.
  package var largestLag: Duration
  /// The user's settings as the nodes reported them once the queues were declared.
  package var effectiveSettings: [Setting] = []
  /// What the run changed about the system beyond the steps of its plan.
  package var changes: [SetupChange] = []
}
