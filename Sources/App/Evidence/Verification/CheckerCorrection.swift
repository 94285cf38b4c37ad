import Features
import RunFiles
import Environment
import Harness
import Judging
import Operations
import Store

/// A known difference between today's results and those of an earlier release.
///
/// Only these excuse a difference in `stoat verify`. Undoing a correction turns today's result into
/// the earlier one. A change to what a checker counts or decides needs a new case here.
enum CheckerCorrection: Hashable, Sendable {
  // Made after the seventh release.
  case signRules
  // Made after the sixth release.
  case specificationRules, causeRules
  // Made after the fifth release.
  case effectRules
  // Made after the fourth release.
  case accountRules
  // Made after the third release.
  case evidenceRules
  // Made after the second release.
  case addedLiveness, requeuePolicy, timeLimits, unreachableHolders
  // Made after the first release.
  case addedFigures, recoveryTimes, brokerEvents, shortLoad
  case exerciseRules, overtakingRules, sendOrder, possibleLosses, witnessChoice

  /// The corrections made since the release that wrote `recorded`, in the order to undo them.
  ///
  /// The first release wrote history format 1 and no digest of the history. The format of the
  /// history decides, not a version that the results or the environment claim.
  static func made(since recorded: CompareResult, historyFormat: Int) -> [CheckerCorrection] {
    if recorded.rules >= .signs { return [] }
    if recorded.rules == .specification { return [.signRules] }
    if recorded.rules == .causes { return [.signRules, .specificationRules] }
    return [.signRules, .specificationRules, .causeRules]
      + madeUpToRules4(since: recorded, historyFormat: historyFormat)
  }

  private static func madeUpToRules4(since recorded: CompareResult, historyFormat: Int)
    -> [CheckerCorrection]
  {
    if recorded.rules >= .effects { return [] }
    if recorded.rules == .account { return [.effectRules] }
    if recorded.rules == .evidence { return [.effectRules, .accountRules] }
    guard historyFormat == 1, recorded.run.identity.historyDigest.isEmpty else {
      return [
        .effectRules, .accountRules, .evidenceRules, .addedLiveness, .requeuePolicy, .timeLimits,
        .unreachableHolders,
      ]
    }
    return [
      .effectRules, .accountRules, .evidenceRules, .addedLiveness, .addedFigures, .recoveryTimes,
      .brokerEvents, .shortLoad, .overtakingRules, .sendOrder, .unreachableHolders, .possibleLosses,
      .exerciseRules, .witnessChoice,
    ]
  }

  var summary: String {
    switch self {
    case .signRules:
      "a release is one instant, a fault excuses only what it reached, an outage lasts until the "
        + "next "
        + "confirm, and broker errors count"
    case .specificationRules:
      "linearizability covers pushed deliveries, and claims apply wherever no failure reached"
    case .causeRules:
      "each message that a mirrored queue loses needs a documented cause at that time"
    case .effectRules:
      "a fault excuses only what it can cause, and a guarantee holds only if most of it was checked"
    case .accountRules:
      "a late confirm is a confirm, and every confirmed message must be accounted for"
    case .evidenceRules:
      "an exemption needs evidence, a shrinking backlog is not a violation, and latency limits "
        + "count failed publishes"
    case .requeuePolicy:
      "quorum queues requeue to the back only in RabbitMQ 3.10 to 3.13, without a delivery limit"
    case .addedLiveness: "cluster-recovers, progress and single-active were added"
    case .timeLimits: "a time limit in an expectation no longer depends on the plan's outage limit"
    case .unreachableHolders: "under faults a quorum queue may requeue an open session's messages"
    case .addedFigures: "guarantees and measures were added"
    case .recoveryTimes: "a recovery has a duration only if publishers were interrupted"
    case .brokerEvents: "log lines have the time at which they were written"
    case .shortLoad: "a run whose load phase was cut short is not valid"
    case .exerciseRules: "a guarantee holds only if the run tested it conclusively"
    case .overtakingRules: "the expected position of a requeued message depends on the queue type"
    case .sendOrder: "the prefetch limit is used to decide which delivery was sent first"
    case .possibleLosses: "a message that may have been taken or may still be queued is not lost"
    case .witnessChoice: "other operations may be chosen as counterexamples"
    }
  }

  /// Whether undoing it recomputes the earlier answer from the history. The others accept the
  /// recorded answer where the history has what the change was about, so it remains unconfirmed.
  var isReproduced: Bool {
    switch self {
    case .signRules, .specificationRules, .causeRules, .effectRules, .accountRules, .evidenceRules,
      .addedLiveness, .requeuePolicy,
      .timeLimits,
      .addedFigures, .recoveryTimes, .brokerEvents, .shortLoad:
      true
    case .exerciseRules, .overtakingRules, .sendOrder, .possibleLosses, .witnessChoice,
      .unreachableHolders:
      false
    }
  }

  func undo(in result: inout CompareResult, of recheck: ResultRecheck) throws {
    // Reading results.json gives a term the earlier rule if it was recorded as not met.
    if self == .timeLimits { result.expectation = recheck.recorded.expectation }
    if self == .signRules { result.rules = .specification }
    if self == .specificationRules { result.rules = .causes }
    if self == .causeRules { result.rules = .effects }
    if self == .effectRules { result.rules = .account }
    if self == .accountRules { result.rules = .evidence }
    if self == .evidenceRules { result.rules = .possibility }
    try undo(in: &result.run, of: recheck.run)
    if var control = result.control, let rechecked = recheck.control {
      try undo(in: &control, of: rechecked)
      result.control = control
    }
  }

  private func undo(in result: inout RunResult, of run: RecheckedRun) throws {
    let first = FirstReleaseResult(run: run)
    switch self {
    case .requeuePolicy: try Self.requeueToTheBack(in: &result, of: run)
    case .timeLimits: break
    case .signRules: try Self.judgeWithoutSigns(&result, of: run)
    case .specificationRules: try Self.judgeWithoutSpecification(&result, of: run)
    case .causeRules: try Self.judge(&result, of: run, by: .effects)
    case .effectRules: try Self.judgeWithoutEffects(&result, of: run)
    case .accountRules: try Self.judgeWithoutAccount(&result, of: run)
    case .evidenceRules: try Self.judge(&result, of: run, by: .possibility)
    case .unreachableHolders: Self.acceptRepeats(in: &result, recorded: run.recorded)
    case .addedLiveness: result.removeLiveness(absentFrom: run.recorded, keepingViolations: false)
    case .addedFigures: first.removeAddedFigures(from: &result)
    case .recoveryTimes: first.restoreRecoveryTimes(in: &result)
    case .brokerEvents: try first.restoreBrokerEvents(in: &result)
    case .shortLoad: result.warnings.removeAll { $0.kind == .shortLoad }
    case .exerciseRules: first.acceptUntestedJudgements(in: &result)
    case .overtakingRules: first.acceptOvertaking(in: &result)
    case .sendOrder: first.acceptUnflaggedRepeats(in: &result)
    case .possibleLosses: first.acceptPossibleLosses(in: &result)
    case .witnessChoice: first.acceptWitnesses(in: &result)
    }
  }

  private static func judgeWithoutSigns(_ result: inout RunResult, of run: RecheckedRun) throws {
    let earlier = try judge(&result, of: run, by: .specification)
    result.judgement.application = earlier.application
    if result.timeline.mirrorFailures != nil {
      result.judgement.timeline.mirrorFailures = earlier.timeline.mirrorFailures
    }
    for (place, queue) in earlier.queues.enumerated() {
      result.queues[place].required = queue.required
      result.queues[place].claimed = queue.claimed
      result.queues[place].findings.removeAll {
        $0.guarantee.added == nil && queue.finding($0.guarantee) == nil
      }
      result.queues[place].measures.removeAll { queue.figure($0.key) == nil }
    }
  }

  private static func judgeWithoutSpecification(_ result: inout RunResult, of run: RecheckedRun)
    throws
  {
    for (place, queue) in try judge(&result, of: run, by: .causes).queues.enumerated() {
      result.queues[place].measures.removeAll { MeasureKey.linearizabilityLimits.contains($0.key) }
      if queue.finding(.stateMachineSafety) == nil {
        result.queues[place].findings.removeAll { $0.guarantee == .stateMachineSafety }
      }
      let implied = run.judged.plan.queues[place].impliedClaims
      result.queues[place].claimed.removeAll { implied.contains($0) && !queue.claimed.contains($0) }
    }
  }

  private static func judgeWithoutEffects(_ result: inout RunResult, of run: RecheckedRun) throws {
    let earlier = try judge(&result, of: run, by: .account)
    result.judgement.application = earlier.application
    for (place, queue) in earlier.queues.enumerated() {
      result.queues[place].required = queue.required
      result.queues[place].claimed = queue.claimed
      result.queues[place].measures = queue.measures
    }
  }

  private static func judgeWithoutAccount(_ result: inout RunResult, of run: RecheckedRun) throws {
    let earlier = try judge(&result, of: run, by: .evidence)
    result.judgement.traffic = earlier.traffic
    result.judgement.application = earlier.application
    for (place, queue) in earlier.queues.enumerated() {
      result.queues[place].required = queue.required
      result.queues[place].claimed = queue.claimed
      result.queues[place].measures.removeAll { queue.figure($0.key) == nil }
      if result.queues[place].latency != nil { result.queues[place].latency = queue.latency }
    }
  }

  /// Replaces the findings and measures that earlier rules decide differently.
  @discardableResult
  private static func judge(
    _ result: inout RunResult, of run: RecheckedRun, by rules: RulesVersion
  ) throws -> RunJudgement {
    var check = try HistoryCheck(ofDirectory: run.directory.path)
    check.rules = rules
    let earlier = try check.judged().run
    for (place, queue) in earlier.queues.enumerated() {
      let today = run.judged.run.queues[place]
      let changed = queue.findings.filter {
        $0 != today.finding($0.guarantee) || $0 != result.queues[place].finding($0.guarantee)
      }.map(\.guarantee)
      result.queues[place].adopt(
        changed.filter { $0.added == nil }, queue.measures.map(\.key), from: queue)
    }
    return earlier
  }

  /// The releases counted it as a violation of linearizability when such a message came again.
  private static func acceptRepeats(in result: inout RunResult, recorded: RunResult) {
    if result.timeline.faults.isEmpty { return }
    for (place, queue) in result.queues.enumerated() where queue.kind == .quorum {
      guard (queue.count(.answeredDequeues) ?? 0) > 0,
        let earlier = recorded.queues.first(where: { $0.description.id == queue.description.id }),
        earlier.finding(.linearizableBag)?.judgement == .violated
      else { continue }
      result.queues[place].adopt([.linearizableFIFO, .linearizableBag], [], from: earlier)
    }
  }

  /// The second release assumed the back for every quorum queue, except from RabbitMQ 4.0 on.
  private static func requeueToTheBack(in result: inout RunResult, of run: RecheckedRun) throws {
    let system = run.judged.header.system
    if BrokerRelease(ofSystem: system)?.has(.defaultDeliveryLimit) == true { return }
    let affected = run.judged.plan.queues.filter { queue in
      let isLimited = queue.options.deliveryLimit > 0
      let policy = RequeuePolicy.declared(by: queue.kind, of: system, hasDeliveryLimit: isLimited)
      return policy == .front
    }
    if affected.isEmpty { return }
    var check = try HistoryCheck(ofDirectory: run.directory.path)
    check.requeuePolicy = .back
    for earlier in try check.judged().run.queues {
      let id = earlier.description.id
      guard affected.contains(where: { $0.id == id }),
        let place = result.queues.firstIndex(where: { $0.description.id == id })
      else { continue }
      result.queues[place].adoptOvertaking(from: earlier)
    }
  }
}

extension RunResult {
  /// Removes the findings about `cluster-recovers`, `progress` and `single-active` if the recorded
  /// result has none and its plan asks for none.
  mutating func removeLiveness(absentFrom recorded: RunResult, keepingViolations: Bool) {
    let added = Guarantee.alwaysReported
    let isRecorded = recorded.queues.contains { queue in added.contains { queue.finding($0) != nil }
    }
    let isAsked = queues.contains { queue in added.contains { queue.concerns($0) } }
    if isRecorded || isAsked { return }
    for place in queues.indices {
      queues[place].findings.removeAll { finding in
        added.contains(finding.guarantee) && !(keepingViolations && finding.judgement == .violated)
      }
    }
  }
}

extension QueueResult {
  /// Replaces findings and measures by those of `other`, where it has them.
  mutating func adopt(_ guarantees: [Guarantee], _ keys: [MeasureKey], from other: QueueResult) {
    for place in findings.indices where guarantees.contains(findings[place].guarantee) {
      if let finding = other.finding(findings[place].guarantee) { findings[place] = finding }
    }
    for place in measures.indices where keys.contains(measures[place].key) {
      if let value = other.figure(measures[place].key) { measures[place].value = value }
    }
  }

  mutating func adoptOvertaking(from other: QueueResult) {
    let keys: [MeasureKey] = [
      .whole(.overtakingDeliveries), .whole(.overtaken), .whole(.mostOvertaken),
    ]
    adopt([.requeuePosition], keys, from: other)
  }
}
