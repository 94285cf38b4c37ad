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

  /// Runs a spec that is adapted to the simulator, on the calling thread. Throws if the run fails
  /// before its load without a violation: then the plan is at fault, not the broker.
  init(_ spec: RunSpec) throws {
    var settings = try spec.simulationSettings()
    settings.computesDigest = false
    let outcome = try SimulatedRun(spec.plan, settings: settings).run()
    var history = outcome.history
    for violation in outcome.violations {
      let name = violation.invariant?.rawValue ?? SimulatorViolation.nodeCrash
      history.insert(SimulatorViolation(name: name, detail: violation.words), at: violation.at)
    }
    let end = Instant.zero + outcome.duration
    for detail in try Self.failures(of: outcome) {
      let violation = SimulatorViolation(name: SimulatorViolation.runCompletes, detail: detail)
      history.insert(violation, at: end)
    }
    var plan = spec.plan
    // Attribution needs a witness for every lost message.
    if !settings.mirroredQueues.isEmpty { plan.criteria.witnessLimit = .max }
    var judged = try HistoryJudge.judge(history, plan: plan)
    var unexplained = Self.unexplainedLosses(in: judged, outcome.attribution)
    if unexplained.isEmpty, !settings.isSparse {
      unexplained = Self.openOutcomes(in: judged, of: history)
    }
    if !unexplained.isEmpty {
      for violation in unexplained { history.insert(violation, at: end) }
      judged = try HistoryJudge.judge(history, plan: plan)
    }
    self.outcome = outcome
    self.history = history
    self.judged = judged
  }

  private static func failures(of outcome: SimulatedRun.Outcome) throws -> [String] {
    // Whatever follows a violation is its consequence.
    guard outcome.violations.isEmpty else { return [] }
    switch outcome.ending {
    case .success(let ending): return ending.warnings
    case .failure(let error):
      guard outcome.history.events.contains(where: { $0.event == .phase(.load) }) else {
        throw error
      }
      return ["the run did not finish: \(error)"]
    }
  }

  private static func unexplainedLosses(
    in judged: Judged, _ attribution: LossAttribution
  ) -> [SimulatorViolation] {
    judged.run.queues.filter { $0.kind == .mirrored }
      .flatMap { QueueTrial($0, attribution: attribution).complaints }
      .filter { $0.finder == .guarantee(.atLeastOnce) }
      .map { SimulatorViolation(name: SimulatorViolation.unexplainedLoss, detail: $0.description) }
  }

  /// Confirmed messages of unknown outcome, which fail a seed of `stoat simulate` too.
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
    return queues.filter { ($0.totals?.undrainedConfirmed ?? 0) != 0 }.map { queue in
      SimulatorViolation(
        name: SimulatorViolation.runCompletes,
        detail: "\(queue.description.name): not all confirmed messages are accounted for")
    }
  }
}

extension History {
  fileprivate mutating func insert(_ violation: SimulatorViolation, at time: Instant) {
    let index = events.lastIndex { $0.at <= time }.map { $0 + 1 } ?? 0
    events.insert(TimedEvent(at: time, .broker(violation.event)), at: index)
  }
}
