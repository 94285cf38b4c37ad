package import Applications
import Checkers
import Environment
package import Harness
package import HistoryFormats
package import Operations

/// Judges one history against a plan, wherever its events come from: a file, or a run in memory.
///
///     var judge = try HistoryJudge(plan: plan, header: header)
///     judge.observe(events)
///     let judged = judge.conclude()
///     print(judged.verdict)
///
/// Findings, verdict, totals and doubts are made here once; everything else reads them.
package struct HistoryJudge: Sendable {
  private static let ofApplications =
    ApplicationPlan.guarantees + [.stateMachineSafety]

  private let plan: TestPlan
  private let isPlanKnown: Bool
  private let requirementsIfCalm: [Requirements]?
  private let header: HistoryHeader
  private let imported: JepsenImport?
  /// Nil in the second half of a `split`.
  private var suite: CheckerSuite?
  private let attribution: ApplicationLosses?
  /// Nil unless messages of an application moved between queues.
  private var folding: FoldedHistory?
  private var timeline = RunTimeline()
  private var traffic: FaultTrafficTracker
  private var destroyed: DestroyedQueues
  private var faults: FaultEffectTracker
  /// False for an imported history, whose times are not those of a publisher.
  private var measuresLatency: Bool
  /// Latencies need the events as they were. Nil unless the suite gets them folded.
  private var unfolded: RecordBuilder?
  private let healedSteps: [FaultID: FaultID]
  private var last = Instant.zero
  /// Whether the other half of a `split` keeps the timeline and the traffic.
  private var isSplit = false

  /// A judge of a history with this header.
  ///
  /// - `isPlanKnown`: whether the run had this plan; otherwise the plan says what is demanded of
  ///   any run, and a choice of checkers counts as far as the history exercised it.
  /// - `requirementsIfCalm`: of each queue of the plan what counts instead if the history has no
  ///   fault, where nobody knows what was planned.
  /// - `imported`: what the history was imported from, for the names in its file.
  /// - `checkers`: who judges; the guarantees of all others stay unjudged.
  ///
  /// Throws if the history has a queue that the plan does not name: whatever happened to it would
  /// be nobody's business.
  package init(
    plan: TestPlan, isPlanKnown: Bool = true, requirementsIfCalm: [Requirements]? = nil,
    header: HistoryHeader, imported: JepsenImport? = nil,
    checkers: [any CheckerIdentity.Type] = CheckerSuite.all, attribution: ApplicationLosses? = nil
  ) throws(UnplannedQueue) {
    try Self.requireQueues(of: header, in: plan)
    var plan = plan
    plan.criteria.deliveryLimitedQueues = plan.queues
      .filter { $0.options.deliveryLimit > 0 || $0.dropPolicy.deliveryLimit != nil }.map(\.id)
    if plan.criteria.rules.countsDeliveryLimits {
      // Of a negative limit and another one, RabbitMQ applies the other.
      let limits = plan.queues.map { (id: $0.id, limit: $0.declaredDeliveryLimits.max()) }
      plan.criteria.deliveryLimitedQueues = limits.filter { ($0.limit ?? -1) >= 0 }.map(\.id)
      plan.criteria.unlimitedQueues = limits.filter { ($0.limit ?? 0) < 0 }.map(\.id)
    }
    plan.criteria.datesLosses = plan.criteria.rules.datesLosses && !plan.schedule.steps.isEmpty
    // In a rehearsal, a limit explains only the losses that the attribution lists.
    plan.criteria.allowances = attribution?.migration == nil ? plan.queueAllowances : []
    if plan.criteria.rules.keepsAccount, isPlanKnown, plan.application == nil {
      plan.criteria.atMostOnceSources = plan.atMostOnceSources
    }
    if plan.criteria.rules.followsConsumerTimeouts {
      plan.criteria.consumerTimeouts = plan.consumerTimeouts
    }
    plan.criteria.explainedLosses = attribution?.explained ?? [:]
    self.attribution = attribution
    if attribution?.folding.isNeeded == true { folding = attribution?.folding }
    plan.criteria.singleActiveQueues = plan.queues.filter(\.options.singleActiveConsumer).map(\.id)
    let liveness = isPlanKnown ? LivenessPlan(plan) : nil
    plan.criteria.liveness = liveness
    self.plan = plan
    self.isPlanKnown = isPlanKnown
    self.requirementsIfCalm = requirementsIfCalm
    self.header = header
    self.imported = imported
    traffic = FaultTrafficTracker(
      header: header, mayHaveFaults: imported?.hasFaults ?? true,
      applicationRules: plan.application == nil ? nil : plan.criteria.rules)
    destroyed = DestroyedQueues(plan, system: header.system)
    faults = FaultEffectTracker(
      header: header, plan: liveness,
      followingMirrorsBy: plan.criteria.rules.mirroredLossesNeedCause
        && header.queues.contains { $0.kind == .mirrored } ? plan.criteria.rules : nil)
    measuresLatency = ImportedKnowledge(header) == nil
    if folding != nil { unfolded = RecordBuilder(header: header, criteria: plan.criteria) }
    healedSteps = Dictionary(
      PlannedSchedule(plan.schedule).steps.compactMap { step in step.ends.map { (step.id, $0) } },
      uniquingKeysWith: { first, _ in first })
    // The other checkers rely on how Stoat's own clients behave.
    suite = CheckerSuite(
      header: header, criteria: plan.criteria,
      checkers: plan.application == nil
        ? checkers : checkers.filter { $0.guarantees.contains(where: Self.ofApplications.contains) }
    )
  }

  /// Throws if the plan lacks a queue of the history, or calls it otherwise.
  package static func requireQueues(
    of header: HistoryHeader, in plan: TestPlan
  ) throws(UnplannedQueue) {
    let planned = Dictionary(
      plan.queues.map { ($0.id, $0.name) }, uniquingKeysWith: { first, _ in first })
    for queue in header.queues where planned[queue.id] != queue.name {
      throw UnplannedQueue(name: queue.name)
    }
  }

  /// Takes the next events of the history.
  package mutating func observe(_ events: Span<TimedEvent>) {
    if events.isEmpty { return }
    if suite != nil, let folded = folding?.fold(events) {
      suite?.observe(folded.span)
    } else {
      suite?.observe(events)
    }
    if isSplit { return }
    if !CheckerSuite.isOnlyTraffic(events) {
      // Many queues fill the timeline before the logs are read. Other plans keep their results.
      timeline.observe(events, keepsLogLines: !plan.groups.isEmpty || attribution?.migration != nil)
      destroyed.observe(events)
      faults.observe(events)
    }
    unfolded?.observe(events)
    traffic.observe(events, ends: healedSteps)
    last = events[events.count - 1].at
  }

  /// Saves the time for latencies, if only findings are wanted.
  package mutating func omitLatency() {
    (measuresLatency, unfolded) = (false, nil)
  }

  /// Moves all work but the checkers to a second judge, which can run on another thread. Both must
  /// observe all events, and be joined before `conclude`.
  package mutating func split() -> HistoryJudge {
    var second = self
    second.suite = nil
    isSplit = true
    return second
  }

  /// Takes back the work that `split` moved.
  package mutating func join(_ second: HistoryJudge) {
    let checkers = suite
    self = second
    suite = checkers
  }

  /// What came out; called once, after the last event. `truncation` says what is missing at the end
  /// of the history; nil if nothing is.
  package mutating func conclude(truncation: String? = nil) -> Judged {
    guard !isSplit, var suite = suite.take() else {
      preconditionFailure("a split judge is joined before it concludes")
    }
    var report = suite.conclude()
    let traces = traceEvidence(for: report)
    for place in report.answers.indices {
      traces?.explain(&report.answers[place].report, of: header.queues)
    }
    let timed = (try? unfolded.take()?.finish()) ?? suite.record
    let times = measuresLatency ? timed.map(LatencyTimes.all) ?? [] : []
    let latencies = Dictionary(zip(header.queues.map(\.id), times)) { first, _ in first }
    timeline.dateLogLines(by: header)
    if self.plan.criteria.rules.recordsEffects { timeline.effects = faults.effects.merged }
    timeline.mirrorFailures = faults.mirrorFailures
    let answers = report.answers.map { answer in
      var answer = answer
      answer.report = adapt(destroyed.excusing(answer.report))
      if self.plan.application != nil {
        answer.report.findings.removeAll { !Self.ofApplications.contains($0.guarantee) }
      }
      return answer
    }
    let plan = demands
    var schedule = PlannedSchedule(plan.schedule)
    if schedule.name == PlannedSchedule.unknownName, schedule.steps.isEmpty {
      schedule.steps = timeline.recordedSteps
    }
    var run = RunJudgement(
      queues: QueueResult.all(of: plan.queues, in: answers.map(\.report)), schedule: schedule,
      timeline: timeline,
      warnings: truncation.map { [RunWarning(.truncated, $0)] } ?? [])
    for index in run.queues.indices {
      run.queues[index].latency = latencies[run.queues[index].description.id].flatMap(
        QueueLatency.init)
      run.queues[index].claimStateMachineSafety()
      guard plan.criteria.rules.keepsAccount, plan.application == nil else { continue }
      run.queues[index].requireAccount(
        of: plan.queues[index], generatorVersion: isPlanKnown ? plan.generatorVersion : nil)
    }
    run.doubtTimes(lag: timeline.worstLag)
    if let doubt = timeline.doubt(aboutLoad: plan.tail ?? plan.load) {
      run.warnings.append(RunWarning(.shortLoad, doubt))
    }
    if isPlanKnown { run.warnings += disagreements }
    if plan.needsEveryFault { run.requireEveryFault() }
    run.recordExercises(of: plan.exercises, in: traces)
    run.restoreHoldClaims(of: plan)
    run.requireGroupMinimums(of: plan)
    run.application = attribution.map { ApplicationResult($0, timeline: timeline) }
    if plan.criteria.rules.outagesNeedConfirm { run.blameOutages(in: plan) }
    run.require(traffic.conclude(), untouched: traffic.untouchedQueues)
    run.discount(timeline.hostOutages, in: plan)
    run.claimIntactMirrors(for: plan.exercises)
    if plan.criteria.rules.claimsOutsideFailures, plan.application == nil,
      ImportedKnowledge(header) == nil
    {
      run.claimOutsideFailures(
        of: plan, planned: self.plan.queues,
        isFaulted: !isPlanKnown || !plan.schedule.steps.isEmpty, faults: faults)
      run.notePriorities(of: plan)
      run.noteMissingTraces()
    }
    return Judged(
      run: run, plan: plan, isPlanKnown: isPlanKnown, header: header, length: last - .zero,
      answers: answers, imported: imported, ownFindings: report.findings)
  }

  /// Nil unless it is needed. The traces cannot identify the messages of an application.
  private func traceEvidence(for report: SuiteReport) -> TraceEvidence? {
    guard plan.application == nil,
      !plan.exercises.isEmpty || report.findings.contains(where: TraceEvidence.explains)
    else { return nil }
    return plan.criteria.traces.map(TraceEvidence.init)
  }

  /// Where the plan and the history tell of two runs, though not surely.
  private var disagreements: [RunWarning] {
    let kinds = Dictionary(
      plan.queues.map { ($0.id, $0.kind) }, uniquingKeysWith: { first, _ in first })
    let queues = header.queues.filter { queue in kinds[queue.id].map { $0 != queue.kind } ?? false }
    let names: [RunWarning] =
      header.name == plan.name
      ? [] : [RunWarning(.other, "the history is \(header.name) but its plan is \(plan.name)")]
    return names
      + queues.map { queue in
        RunWarning(
          .otherPlan,
          "\(queue.name) is a \(queue.kind.displayName) queue in the history but not in the plan; "
            + "they may be from different runs")
      }
  }

  /// The plan with what is asked of the queues, after all that is known of the run.
  private var demands: TestPlan {
    var plan = plan
    plan.criteria.traces = nil
    plan.criteria.storage = nil
    plan.criteria.alarms = AlarmLog()
    guard timeline.faults.isEmpty else { return plan }
    if let requirementsIfCalm {
      for place in plan.queues.indices {
        plan.queues[place].requirements = requirementsIfCalm[place]
      }
    }
    // What a kind does not claim under faults it does not if its brokers failed by themselves.
    if plan.schedule.steps.isEmpty, timeline.hasOwnTrouble {
      for place in plan.queues.indices { plan.queues[place].dropClaimsOfCalm() }
    }
    return plan
  }

  /// Judges a whole history in memory.
  package static func judge(
    _ history: History, plan: TestPlan
  ) throws(UnplannedQueue) -> Judged {
    var judge = try HistoryJudge(plan: plan, header: history.header)
    judge.observe(history.events.span)
    return judge.conclude()
  }

  /// A report as people shall read it: of an imported history without what that does not show, and
  /// with the names of its file where they are known.
  private func adapt(_ report: CheckerReport) -> CheckerReport {
    imported?.adapt(report) ?? ImportedKnowledge(header)?.adapt(report) ?? report
  }
}

/// A queue of a history that its plan does not have.
package struct UnplannedQueue: Error, Hashable, Sendable, CustomStringConvertible {
  /// What it is called.
  package var name: String

  /// For people.
  package var description: String { "the history's queue \(name) is not in the plan" }
}

extension QueueResult {
  /// Tracing is no part of a plan. In a traced run, a divergence fails the queue, and a gap in the
  /// traces makes it unknown.
  fileprivate mutating func claimStateMachineSafety() {
    guard let found = finding(.stateMachineSafety), !concerns(found.guarantee) else { return }
    if case .unknown = found.judgement {
      required.append(found.guarantee)
    } else {
      claimed.append(found.guarantee)
    }
  }
}

extension RunTimeline {
  /// The faults of a history whose plan is not known, as if they had been planned when they began.
  var recordedSteps: [PlannedStep] {
    faults.filter { $0.event.stage == .began }.map { record in
      PlannedStep(
        id: record.event.fault, at: record.at - loadBegan, name: record.event.name,
        target: record.event.nodes.map(\.description).joined(separator: ", "))
    }
  }
}
