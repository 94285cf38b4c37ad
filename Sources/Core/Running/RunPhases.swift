import ClientLogic
import Environment
import Harness
import Operations
import SystemControl

/// Takes a run through its phases; every wait has a deadline of the plan.
struct RunPhases: Sendable {
  let executor: RunExecutor
  let pool: any ClientPool
  let clients: [ClientDescription]
  let triggers: Triggers
  let faults: FaultState
  let traffic: TrafficWatch
  let recovery: RecoveryWatch
  let stuck: StuckClientWatch?
  /// What the nodes were seen to be, by the monitor and by those who wait for the cluster.
  private let states = NodeStateLog()
  private let rejection = FirstRejection()
  private let lost = LostNodes()
  private var application: (any ApplicationPool)? {
    executor.plan.application == nil ? nil : pool as? any ApplicationPool
  }
  private var plan: TestPlan {
    guard let application else { return executor.plan }
    var plan = executor.plan
    plan.queues = application.queues
    return plan
  }
  private var clock: any RunClock { executor.clock }

  /// Runs all phases and returns the warnings.
  func run() async throws -> [String] {
    try await withThrowingTaskGroup(of: [String]?.self) { group in
      group.addTask { try await phases() }
      group.addTask { try await monitor() }
      group.addTask { try await tellProgress() }
      group.addTask { try await watchHarness() }
      // Phases end with warnings, watchers with nil or not at all; whoever throws ends the run.
      while let ended = try await group.next() {
        guard let warnings = ended else { continue }
        group.cancelAll()
        return warnings
      }
      preconditionFailure("the phases end with warnings or throw")
    }
  }

  private func phases() async throws -> [String] {
    var warnings: [String] = []
    try await awaitSessions()
    try await awaitWitnesses()
    try await plan.schedule.prepareNodes(of: executor.system)
    try await syncDisks()
    try await pool.enter(.load)
    let operators = executor.plan.queues.compactMap {
      QueueOperator(of: $0, in: executor, pool: pool, recovery: recovery)
    }
    warnings += try await QueueOperator.running(operators) { try await load() }
    if plan.hasStreams,
      plan.schedule.steps.contains(where: { $0.fault.kind.form.tries.contains(.partitions) }),
      let reason = await (executor.system as? any StreamReplication)?.obstacleToCuttingStreams()
    {
      warnings.append("the partitions count as partial for stream replication: \(reason)")
    }
    let hasOverdueConfirms = try await awaitAnswers()
    if let complaint = try await awaitHealth() { warnings.append(complaint) }
    if hasOverdueConfirms, waitsForLateConfirms { try await awaitLateConfirms() }
    executor.changes.noteRemovals(by: executor.system)
    try await pool.enter(.drain)
    if let time = plan.routeSettlingTime { try await clock.sleep(for: time + .seconds(2)) }
    try await drain()
    try await awaitWitnesses()
    try await ChurnAudit(plan: plan, pool: pool, clock: clock, watch: executor.watch).wait()
    if let afterDrain = executor.afterDrain { await afterDrain(plan.queues) }
    await readLogs()
    try await lookAtHarness()
    for node in faults.current.damage.restarted {
      executor.changes.add(.operatorStep, "started \(node) again after a disk fault crashed it")
    }
    try await pool.enter(.done)
    try await pool.stop()
    return warnings
  }

  /// Makes what the boot and the setup wrote durable, as the kernel's writeback would have on a
  /// machine that has been up for a minute. A power loss then affects only what the load wrote.
  private func syncDisks() async throws {
    guard plan.schedule.steps.contains(where: { $0.fault.kind == .powerLoss }) else { return }
    try await (executor.system as? any DiskFaults)?.syncDisks()
  }

  private func awaitSessions() async throws {
    let deadline = Deadline(after: plan.deadlines.open, from: clock.now())
    while true {
      let snapshot = try await pool.snapshot()
      let missing = snapshot.withoutSession
      if missing.isEmpty { return }
      if let refusal = snapshot.refusal {
        throw SystemFailure(.unavailable, "the broker refused the clients: \(refusal)")
      }
      if deadline.hasPassed(at: clock.now()) {
        let names = missing.map { "\($0.role.rawValue) \($0.id) of \($0.node)" }
        throw SystemFailure(
          .timedOut,
          "\(missing.count) clients could not open a session within \(plan.deadlines.open): "
            + names.prefix(5).joined(separator: ", "))
      }
      try await clock.sleep(for: .milliseconds(20))
    }
  }

  /// A witness that is late does not fail the run; the drops that it misses lack evidence.
  private func awaitWitnesses() async throws {
    guard executor.witnesses != nil || plan.queueDescriptions.contains(where: \.isRoutingTemplate)
    else { return }
    let deadline = Deadline(after: plan.deadlines.open, from: clock.now())
    while try await pool.snapshot().busyWitnesses > 0, !deadline.hasPassed(at: clock.now()) {
      try await clock.sleep(for: .milliseconds(50))
    }
  }

  /// Runs the schedule beside the clients; the phase lasts as long as the plan says, a fault that
  /// takes longer (the boot of a node) is waited for in the recovery. Then the faults that are
  /// still in force are undone; returns a warning for each that cannot be.
  private func load() async throws -> [String] {
    let pool = pool
    let rejection = rejection
    var cluster = FaultedCluster(
      system: executor.system, clock: clock, queues: application?.faultTargets ?? plan.queues,
      seed: plan.seed,
      verificationTimeout: plan.cluster.netTick * 2 + (executor.system.statisticsDelay ?? .zero)
        * 5,
      report: { pool.observe($0) }, clients: clients,
      lost: lost, setup: executor.changes, programs: pool as? any ProgramFaults)
    if let queued = pool as? any QueuedClientPool {
      cluster.awaitRecording = { await queued.awaitRecording() }
    }
    let injector = FaultInjector(
      cluster: cluster, state: faults, triggers: triggers,
      ignoresPartitions: plan.cluster.partitionHandling == .ignore,
      recordsElections: plan.allGroups.contains { $0.traffic.bursts != nil },
      onRejection: { rejection.record($0) })
    if let script = executor.script {
      do {
        try await script(ScriptedFaults(injector))
      } catch {
        try rejection.check()
        throw error
      }
      try await pool.enter(.recovery)
      return []
    }
    try await withThrowingTaskGroup(of: Void.self) { group in
      group.addTask {
        await injector.run(plan.schedule)
        traffic.finishSchedule()
      }
      let planned = PlannedLoad(
        plan: plan, pool: pool, application: application, clients: clients, faults: faults,
        traffic: traffic, clock: clock)
      try await planned.awaitLoad()
      if planned.shouldEndEarly {
        group.cancelAll()
        try await group.waitForAll()
        return try await pool.enter(.recovery)
      }
      if plan.schedule.hasOptionalSteps { try await planned.awaitRepairAndConfirms() }
      if plan.loadExtension > .zero { try await extendLoad() }
      try await awaitStuckClients()
      try await pool.enter(.recovery)
      try await group.waitForAll()
    }
    // Muted leaders cause partitions until the load ends, and the history does not record them.
    if plan.resolvedSimulator[.muteLeaders] == 1 { recovery.noteUndo(at: clock.now()) }
    if leavesSplitBrainToOperator { recovery.noteUndo(at: clock.now()) }
    guard plan.schedule.steps.contains(where: { $0.fault.kind.isUndoneAutomatically }) else {
      return []
    }
    defer { recovery.noteUndo(at: clock.now()) }
    var cleanup = FaultCleanup(
      step: ActiveStep(unrecordedOn: cluster, state: faults), schedule: plan.schedule)
    await cleanup.run(catchUp: plan.deadlines.drain)
    return cleanup.warnings
  }

  /// Whether a split brain can outlast the load because neither the broker nor `ScheduleRepair`
  /// has to end it. Its deadline then starts when the operator may act.
  private var leavesSplitBrainToOperator: Bool {
    guard executor.hasOperator else { return false }
    let mode = plan.cluster.partitionHandling
    if mode == .ignore { return !plan.schedule.hasOptionalSteps }
    // No node pauses if it was suspended, or if the partition healed after it had lost one peer.
    return mode == .pauseMinority
  }

  /// Keeps the clients running until restarted nodes have served traffic, so that recovery time is
  /// measured however long a boot takes. At the deadline the recovery is reported as unfinished.
  private func extendLoad() async throws {
    let deadline = Deadline(after: plan.loadExtension, from: clock.now())
    defer { executor.watch(.waiting(nil)) }
    while let reason = reasonToExtendLoad, !deadline.hasPassed(at: clock.now()) {
      tellWaiting(for: reason, until: deadline)
      // A node can exit long after its disk fault was healed.
      if traffic.isScheduleDone { await faults.restartCrashedNodes(of: executor.system) }
      try await clock.sleep(for: RunExecutor.pollInterval)
    }
  }

  /// Keeps the clients running while one has not recovered, until `progress` can judge it.
  private func awaitStuckClients() async throws {
    guard let stuck, traffic.isScheduleDone else { return }
    let deadline = Deadline(after: LivenessPlan(plan).longestStuckClientWait, from: clock.now())
    defer { executor.watch(.waiting(nil)) }
    while !deadline.hasPassed(at: clock.now()),
      let reason = stuck.pendingReason(in: recovery.condition, at: clock.now())
    {
      tellWaiting(for: reason, until: deadline)
      try await clock.sleep(for: RunExecutor.pollInterval)
    }
  }

  /// Where `progress` is checked, a publisher without confirms is a finding and not waited for.
  private var reasonToExtendLoad: String? {
    if traffic.isScheduleDone, !faults.current.damage.refusing.isEmpty { return nil }
    if let application, traffic.isScheduleDone {
      return recovery.pendingObservation(at: clock.now()) == nil ? nil : application.pendingRecovery
    }
    guard plan.checksProgress, traffic.isScheduleDone else {
      return traffic.pendingReason(without: lost.all)
    }
    return recovery.pendingObservation(at: clock.now())
  }

  /// Waits until every publish is answered or has timed out; returns whether a confirm is overdue.
  private func awaitAnswers() async throws -> Bool {
    // The load has already waited for a program that is stalled.
    let isStalled =
      application?.pendingRecovery != nil && plan.loadExtension > .zero
      && recovery.pendingObservation(at: clock.now()) == nil
    let deadline = Deadline(
      after: (isStalled ? .zero : plan.deadlines.confirm) + .seconds(1), from: clock.now())
    while true {
      let snapshot = try await pool.snapshot()
      if snapshot.unansweredPublishes == 0 || deadline.hasPassed(at: clock.now()) {
        return snapshot.awaitsConfirms
      }
      try await clock.sleep(for: executor.polling.answers)
    }
  }

  /// Earlier releases did not wait. Their plans replay unchanged, and so do the seeds of `stoat
  /// simulate`, unless the net tick is too long for the confirm deadline.
  private var waitsForLateConfirms: Bool {
    guard plan.generatorVersion >= 3 else { return false }
    return plan.schedule.name != TestPlan.drawnScheduleName
      || LivenessPlan(plan).lateConfirmDeadline > plan.deadlines.confirm
  }

  /// A message that is confirmed after its queue was found empty could not be accounted for.
  private func awaitLateConfirms() async throws {
    let deadline = recovery.lateConfirmDeadline
    defer { executor.watch(.waiting(nil)) }
    while !deadline.hasPassed(at: clock.now()), try await pool.snapshot().awaitsConfirms {
      tellWaiting(for: "some publishes are still unconfirmed", until: deadline)
      try await clock.sleep(for: RunExecutor.pollInterval)
    }
  }

  /// Waits until the cluster is whole; a cluster that is not is a warning, the drain decides.
  ///
  /// A node that restarts by itself after a partition may hang for ever; once it has taken longer
  /// than a boot may, it is killed and started, which is recorded.
  private func awaitHealth() async throws -> String? {
    let deadline = Deadline(after: plan.deadlines.recovery, from: clock.now())
    var patience = Deadline(after: plan.cluster.bootDeadline, from: clock.now())
    defer { executor.watch(.waiting(nil)) }
    while true {
      await faults.restartCrashedNodes(of: executor.system)
      let health = await lookAtCluster()
      if health.complaints.isEmpty { return nil }
      tellWaiting(for: health.complaints.joined(separator: "; "), until: deadline)
      if recovery.staysPartitioned(at: clock.now()) {
        return "the cluster stayed partitioned: " + health.complaints.joined(separator: "; ")
      }
      if patience.hasPassed(at: clock.now()) {
        await cureHungNodes()
        patience = Deadline(after: plan.cluster.bootDeadline, from: clock.now())
      }
      if deadline.hasPassed(at: clock.now()) {
        return "the cluster did not recover within \(plan.deadlines.recovery): "
          + health.complaints.joined(separator: "; ")
      }
      try await clock.sleep(for: RunExecutor.pollInterval)
    }
  }

  /// Asks for the cluster's health, and records what is new about its nodes.
  private func lookAtCluster() async -> ClusterHealth {
    let health = await ClusterHealth.ask(executor.system, without: lost.all)
    for event in states.changes(health.states) { pool.observe(.broker(event)) }
    return health
  }

  /// Kills and starts the nodes that run and do not serve clients.
  private func cureHungNodes() async {
    guard let processes = executor.system as? any ProcessFaults else { return }
    let limit = plan.cluster.bootDeadline
    for node in plan.nodes where (try? await processes.incarnation(of: node)) != nil {
      if await processes.acceptsClients(node) { continue }
      let pool = pool
      let report = { @Sendable (detail: String) in
        pool.observe(.broker(BrokerEvent(kind: .bootRetried, node: node, detail: detail)))
      }
      report("it served no clients for \(limit) after the faults; it is killed and started")
      do throws(SystemFailure) {
        try await processes.kill(node)
        try await processes.launch(node)
        try await processes.awaitBoot(node, onRetry: report)
      } catch {
        report("it could not be started: \(error.description)")
      }
    }
  }

  private func drain() async throws {
    guard let inspected = executor.system as? any QueueInspection else {
      return try await PassiveDrain(plan: plan, pool: pool, clock: clock, tellWaiting: tellWaiting)
        .run()
    }
    defer { executor.watch(.waiting(nil)) }
    try await InspectedDrain(
      system: inspected, plan: plan, pool: pool, clock: clock, recovery: recovery, lost: lost,
      tellWaiting: tellWaiting,
      lookAtCluster: lookAtCluster
    ).run()
  }

  private func tellWaiting(for reason: String, until deadline: Deadline) {
    let left = deadline.remaining(at: clock.now())
    executor.watch(.waiting(Waiting(reason: reason, left: left)))
  }

  /// Puts what the nodes' logs say about trouble into the history.
  private func readLogs() async {
    guard let system = executor.system as? any LogFiles else { return }
    for node in plan.nodes {
      guard let log = await system.logLines(of: node, limit: Self.loggedLines) else { continue }
      // Whoever has read a part of a log has not read it; what was found in it stands.
      let read: [LogRecord] = log.isWhole ? [.read] : []
      for record in read + log.lines.map({ LogRecord.matched($0) }) {
        pool.observe(.broker(BrokerEvent(kind: .logged, node: node, evidence: .log(record))))
      }
    }
  }

  /// The most lines of a pattern and node that are kept.
  private static let loggedLines = 50

  private func monitor() async throws -> [String]? {
    guard let inspected = executor.system as? any QueueInspection else { return nil }
    // A script replaces the queues, so their leaders say nothing about failures.
    let queues = executor.script == nil ? plan.queueDescriptions : []
    var monitor = ClusterMonitor(
      system: inspected, queues: queues, states: states, lost: lost)
    while true {
      for event in await monitor.poll() { pool.observe(event) }
      try await clock.sleep(for: executor.polling.monitor)
    }
  }

  private func tellProgress() async throws -> [String]? {
    while true {
      // That node will never boot again, so waiting for recovery would only hide the reason.
      try rejection.check()
      let snapshot = try await pool.snapshot()
      recovery.observe(snapshot)
      executor.watch(.snapshot(snapshot))
      try await clock.sleep(for: .milliseconds(500))
    }
  }

  private func watchHarness() async throws -> [String]? {
    while true {
      try await clock.sleep(for: RunExecutor.watchInterval)
      try await lookAtHarness()
    }
  }

  /// Records how late the harness itself was so far, and how busy its machine is.
  private func lookAtHarness() async throws {
    var seen = await executor.machine()
    seen.loopLag = try await pool.snapshot().largestLag
    seen.relayLag = try? await (executor.system as? any LinkWatch)?.worstLinkLag()
    pool.observe(.watched(seen))
  }
}
