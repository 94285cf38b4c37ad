import Environment
package import Harness
import Operations

/// What was found in one run, and what it is called for that: the verdict stands here and nowhere
/// else.
///
/// It is made by `HistoryJudge` from a plan and a history, or read back from results.json; whoever
/// says something of a run (tables, JUnit, the matrix, exit codes) takes it from here.
package struct RunJudgement: Hashable, Sendable {
  /// By how much the harness may be late before guarantees about time are unknown.
  package static let lagBound = Duration.seconds(1)

  /// The queues under test, by id.
  package var queues: [QueueResult]
  /// The name of the fault schedule and its steps.
  package var schedule: PlannedSchedule
  /// Phases, faults and broker events.
  package var timeline: RunTimeline
  /// What went wrong with the run itself.
  package var warnings: [RunWarning] = []
  /// What clients tried while each fault was in force.
  package var traffic: [FaultTraffic] = []
  /// Nil if Stoat's own clients ran.
  package var application: ApplicationResult?

  /// The worst of the queues' verdicts, and never valid while `doubts` is not empty.
  package var verdict: Verdict {
    // An application was promised only the planned faults.
    let ofApplication = hostFailure == nil ? application?.verdict : nil
    let judged = max(queues.map(\.verdict).max() ?? .unknown, ofApplication ?? .valid)
    return doubts.isEmpty ? judged : max(judged, .unknown)
  }

  /// Why the run as a whole cannot be called valid, apart from what was found about its queues.
  package var doubts: [String] {
    if let hostFailure { return [hostFailure] }
    if queues.isEmpty { return ["no queue was checked"] + shortcomings }
    if application != nil { return applicationDoubts + shortcomings }
    let isIdle = queues.allSatisfy(\.required.isEmpty)
    return (isIdle ? ["the plan requires nothing of any queue"] : []) + shortcomings
  }

  /// What is missing from the run, so that nothing about it is valid whatever is asked.
  package var shortcomings: [String] {
    // An early end and failed faults follow from it.
    if let hostFailure { return [hostFailure] }
    var shortcomings = endedEarly ? ["the run ended early"] : []
    shortcomings += faultCourses.filter(\.isInDoubt).map(\.doubt)
    return shortcomings + warnings.filter(\.spoilsRun).map(\.text)
  }

  /// Whether some of what happened may not be in the history, so that nothing in it counts as held.
  package var isPartial: Bool { endedEarly || warnings.contains(where: \.spoilsRun) }

  /// What the run says of a guarantee for one of its queues; nil if nobody judged it and nobody
  /// requires it. What held although a fault was not proved was not exercised.
  package func judgement(of guarantee: Guarantee, for queue: QueueResult) -> Judgement? {
    switch queue.finding(guarantee)?.judgement {
    case nil: queue.required.contains(guarantee) ? .unknown("no checker covered it") : nil
    case .held: faultCourses.first(where: \.isInDoubt).map { .notExercised($0.doubt) } ?? .held
    case let judgement: judgement
    }
  }

  private var endedEarly: Bool { !timeline.phases.isEmpty && !timeline.isComplete }

  /// The steps that were not skipped, each with what became of it.
  package var faultCourses: [FaultCourse] { stepCourses.filter { !$0.isSkipped } }

  /// The repairs that followed a schedule with optional steps.
  private var repairs: [PlannedStep] {
    guard schedule.steps.contains(where: \.isOptional) else { return [] }
    return timeline.recordedSteps.filter { $0.id.rawValue >= schedule.steps.count }.map { step in
      var repair = step
      repair.occasion = "repair"
      repair.isOptional = true
      return repair
    }
  }

  /// All planned steps and then the repairs, each with what became of it.
  package var stepCourses: [FaultCourse] {
    let faults = Dictionary(grouping: timeline.faults) { $0.event.fault }
    return (schedule.steps + repairs).map { step in
      let records = faults[step.id] ?? []
      if let last = records.last, last.event.stage == .skipped {
        return FaultCourse(step: step, began: nil, last: last)
      }
      return FaultCourse(
        step: step, began: records.first { $0.event.stage == .began }?.at ?? records.first?.at,
        last: records.last)
    }
  }

  /// Makes guarantees about time unknown if the harness itself was so late; nothing is known of its
  /// lag if that is nil.
  package mutating func doubtTimes(lag: Duration?) {
    guard let lag, lag > Self.lagBound else { return }
    doubtTimes("the harness lagged by \(Readable.duration(lag)) (event loop or TCP proxy)")
  }

  /// Makes guarantees about time unknown: the harness itself was too slow to measure them.
  package mutating func doubtTimes(_ reason: String) {
    warnings.append(RunWarning(.selfWatch, reason))
    for queue in queues.indices {
      for index in queues[queue].findings.indices
      where queues[queue].findings[index].guarantee == .boundedUnavailability {
        queues[queue].findings[index].judgement = .unknown(reason)
      }
    }
  }
}

extension QueueResult {
  /// The worst of what is required, and invalid if something claimed was violated; a required
  /// guarantee that nobody judged is unknown.
  package var verdict: Verdict {
    deciding.map { finding($0)?.judgement.verdict ?? .unknown }.max() ?? .valid
  }

  /// The guarantees on which the verdict depends: those that are required, and of those that are
  /// claimed the violated ones.
  package var deciding: [Guarantee] {
    Guarantee.all(including: required + claimed).filter(decides)
  }

  /// Whether the verdict depends on a guarantee, as it came out.
  package func decides(_ guarantee: Guarantee) -> Bool {
    required.contains(guarantee)
      || claimed.contains(guarantee) && finding(guarantee)?.judgement == .violated
  }

  /// Whether a violation of a guarantee counts.
  package func concerns(_ guarantee: Guarantee) -> Bool {
    required.contains(guarantee) || claimed.contains(guarantee)
  }
}

extension FaultCourse {
  /// Which fault was not proved, and why.
  fileprivate var doubt: String { "fault \(step.id) (\(step.name)) \(shortcoming)" }

  /// What is missing from a fault that was not proved.
  package var shortcoming: String {
    switch last?.event.stage {
    case .proved: ""
    case nil: "never began"
    case .began: "was not verified"
    case .unproved: "was not verified: \(last?.event.displayDetail ?? "")"
    case .skipped: "was skipped: \(last?.event.displayDetail ?? "")"
    case .superseded: "was superseded: \(last?.event.displayDetail ?? "")"
    case .failed: "could not be injected: \(last?.event.displayDetail ?? "")"
    }
  }
}
