import Planning
import Environment
import Harness
import Judging
import Operations
import Running
import Simulator

/// A simulated run whose history includes the simulator's own violations, and its judgement.
struct JudgedSimulation {
  let outcome: SimulatedRun.Outcome
  let history: History
  let judged: Judged
  /// In the order of the plan's queues.
  let queues: [QueueTrial]

  /// Runs a spec that is adapted to the simulator, without a digest.
  init(_ spec: RunSpec) throws {
    var settings = try spec.simulationSettings()
    settings.computesDigest = false
    try self.init(spec.plan, settings: settings)
  }

  /// Runs on the calling thread. Throws if the run fails before its load without a violation: then
  /// the plan is at fault, not the broker.
  init(_ plan: TestPlan, settings: SimulationSettings) throws {
    let outcome = try SimulatedRun(plan, settings: settings).run()
    var history = outcome.history
    for violation in outcome.violations {
      let name = violation.invariant?.rawValue ?? SimulatorViolation.nodeCrash
      history.insert(SimulatorViolation(name: name, detail: violation.words), at: violation.at)
    }
    let end = Instant.zero + outcome.duration
    let mustRecover = Self.mustRecover(history, plan: plan)
    for detail in try Self.failures(of: outcome, mustRecover: mustRecover) {
      let violation = SimulatorViolation(name: SimulatorViolation.runCompletes, detail: detail)
      history.insert(violation, at: end)
    }
    var plan = plan
    // Attribution needs a witness for every lost message.
    if !settings.mirroredQueues.isEmpty { plan.criteria.witnessLimit = .max }
    var judged = try HistoryJudge.judge(history, plan: plan)
    queues = judged.run.queues.map {
      QueueTrial($0, attribution: outcome.attribution, header: outcome.history.header)
    }
    var unexplained = queues.compactMap(\.unexplainedLoss)
    if unexplained.isEmpty, !settings.isSparse, mustRecover {
      unexplained = Self.openOutcomes(in: judged, of: history)
    }
    let reportsStall = judged.run.queues.contains {
      $0.decides(.progress) && $0.violates(.progress)
    }
    if let detail = outcome.blockedPublisher, !reportsStall {
      unexplained.append(
        SimulatorViolation(name: SimulatorViolation.blockedPublisher, detail: detail))
    }
    if !unexplained.isEmpty {
      for violation in unexplained { history.insert(violation, at: end) }
      judged = try HistoryJudge.judge(history, plan: plan)
    }
    self.outcome = outcome
    self.history = history
    self.judged = judged
  }

  /// What fails a search, or a seed of `stoat simulate`. The losses of mirrored queues are
  /// documented; one without a known cause is a further finding.
  var findings: RunFindings { RunFindings(result, for: .search) }

  var result: CompareResult { CompareResult(simulated: judged, outcome) }

  /// False if the scenario leaves a fault in force, or destroys the majority of a Raft group.
  private static func mustRecover(_ history: History, plan: TestPlan) -> Bool {
    var condition = ClusterCondition(LivenessPlan(plan), nodes: plan.nodes)
    var destroyed = DestroyedQueues(plan, system: history.header.system)
    destroyed.observe(history.events.span)
    var hasFailedStep = false
    for timed in history.events {
      guard case .fault(let fault) = timed.event else { continue }
      condition.observe(timed)
      if fault.stage == .failed || fault.stage == .unproved { hasFailedStep = true }
    }
    // A node that does not start again also leaves its fault in force.
    return !destroyed.lacksMajority && (hasFailedStep || !condition.faults.outlastsRun)
  }

  private static func failures(
    of outcome: SimulatedRun.Outcome, mustRecover: Bool
  ) throws -> [String] {
    // Whatever follows a violation is its consequence.
    guard outcome.violations.isEmpty else { return [] }
    switch outcome.ending {
    case .success(let ending): return mustRecover ? ending.warnings : []
    case .failure(let error):
      guard outcome.history.events.contains(where: { $0.event == .phase(.load) }) else {
        throw error
      }
      return ["the run did not finish: \(error)"]
    }
  }

  /// Confirmed messages of unknown outcome.
  private static func openOutcomes(in judged: Judged, of history: History) -> [SimulatorViolation] {
    let queues = judged.run.queues
    if queues.contains(where: { $0.kind != .mirrored && $0.verdict == .invalid }) { return [] }
    if queues.contains(where: { $0.decides(.cleanLogs) }) { return [] }
    // A healthy cluster that still counts messages has lost none of them; eventual-drain judges it.
    let counted = history.events.compactMap { timed -> QueueID? in
      guard case .broker(let event) = timed.event, event.isLeftOpen == false,
        event.kind == .undrained
      else { return nil }
      return event.queue
    }
    let isDraining = queues.contains {
      counted.contains($0.description.id)
        && $0.finding(.eventualDrain)?.judgement.verdict == .unknown
    }
    if isDraining { return [] }
    // The account already calls these unknown.
    let open = queues.filter { queue in
      queue.finding(.atLeastOnce)?.exemptions.contains { $0.exemption == .destroyedReplicas }
        != true
    }
    return open.filter { ($0.totals?.undrainedConfirmed ?? 0) != 0 }.map { queue in
      SimulatorViolation(
        name: SimulatorViolation.runCompletes,
        detail: "\(queue.description.name): not all confirmed messages are accounted for")
    }
  }
}

extension CompareResult {
  /// The result of a simulated run that has no directory.
  init(simulated judged: Judged, _ outcome: SimulatedRun.Outcome) {
    let plan = judged.plan
    let identity = RunIdentity(
      name: plan.name, seed: plan.seed, systemName: "simulated", systemVersion: "1", directory: "",
      planDigest: "", startedAtUnixNanoseconds: 0, duration: outcome.duration)
    self.init(
      run: RunResult(
        identity: identity, cluster: plan.cluster, judgement: judged.run, reproduce: ""))
  }
}

extension History {
  fileprivate mutating func insert(_ violation: SimulatorViolation, at time: Instant) {
    let index = events.lastIndex { $0.at <= time }.map { $0 + 1 } ?? 0
    events.insert(TimedEvent(at: time, .broker(violation.event)), at: index)
  }
}
