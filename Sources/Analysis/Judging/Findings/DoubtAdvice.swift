package import CanonicalJSON
import Environment
import Harness
import Operations

/// Why a run is inconclusive, and what to do about it.
package struct DoubtAdvice: Hashable, Sendable {
  /// Sentences, with the earliest link of the chain first.
  package var cause: String
  /// A sentence.
  package var step: String

  private init(_ cause: String, step: String) {
    let text = Readable.sentence(Readable.printable(cause))
    self.cause = text.hasSuffix(".") ? text : text + "."
    self.step = step
  }

  /// Nil if the run decided all that was required of it.
  package init?(_ result: CompareResult) {
    let doubt = RunFindings(result, for: .test(isExpectationExplicit: false)).doubt
    guard let doubt = doubt ?? RunDoubt(about: result.run, isExcused: { _, _, _ in false }) else {
      return nil
    }
    self.init(doubt, in: result)
  }

  package init(_ doubt: RunDoubt, in result: CompareResult) {
    if let failure = result.hostFailure {
      self.init(failure, step: "Check the hosts with stoat doctor --hosts, then repeat the run.")
    } else if case .control(let own) = doubt, let control = result.control {
      self = Self.advice(about: own, in: control)
      cause = "The control run without faults was inconclusive. " + cause
    } else {
      self = Self.advice(about: doubt, in: result.run)
    }
  }

  private static func advice(about doubt: RunDoubt, in run: RunResult) -> DoubtAdvice {
    var direct = directAdvice(about: doubt, in: run)
    if case .incomplete = doubt, run.warnings.contains(where: \.spoilsRun) { return direct }
    if case .undecided(let kind, let guarantee, _) = doubt,
      run.queues(of: kind).allSatisfy({
        $0.finding(guarantee)?.judgement == .held
          || $0.lacksEvidence(for: guarantee) && $0.hasOnlyPossibleDrops
      })
    {
      return direct
    }
    // The crash of a process that belongs to no queue says less than a queue's own violation.
    let crashes = run.unexplainedCrashes
    let causes = [
      unplannedFailure(in: run), crash(behind: doubt, among: crashes.filter { $0.kind != nil }),
      violation(behind: doubt, in: run), crash(behind: doubt, among: crashes),
    ]
    if let earlier = causes.compactMap(\.self).first {
      if case .undecided(let kind, _, _) = doubt {
        direct.cause = "For \(kind.displayName) queues, \(doubt.brief)."
      }
      direct.cause = earlier.cause + " " + direct.cause
      direct.step = earlier.step
    } else if let overload = run.overload {
      direct.cause += " The machine was overloaded (\(overload.evidence))."
      direct.step = "Repeat the run on a quieter machine. If it recurs: " + direct.step
    }
    return direct
  }

  private static func unplannedFailure(in run: RunResult) -> DoubtAdvice? {
    guard let failure = run.unplannedFailure else { return nil }
    let nodes = Readable.list(failure.nodes.map(run.place))
    let events = [
      failure.nodes.isEmpty ? nil : "\(nodes) stopped answering",
      failure.isPartition ? "the cluster had a partition" : nil,
    ].compactMap(\.self)
    let suspect =
      run.hosts.isEmpty
      ? "the machine's load and the nodes' logs"
      : "the load, disk and network of " + (failure.nodes.isEmpty ? "the hosts" : nodes)
    let time = Readable.time(
      unixNanoseconds: run.identity.startedAtUnixNanoseconds &+ failure.at.nanoseconds)
    return DoubtAdvice(
      "at \(time), \(events.joined(separator: " and ")), which no step had planned",
      step: Readable.printable("Check \(suspect) at that time, then repeat the run."))
  }

  private static func crash(behind doubt: RunDoubt, among all: [UnexplainedCrash]) -> DoubtAdvice? {
    let crash = all.first { crash in
      guard case .undecided(let kind, _, _) = doubt else { return true }
      return crash.kind ?? kind == kind
    }
    return crash.map {
      DoubtAdvice(
        $0.sentence, step: "Treat it as a broker failure: read \"Broker crashes\" in the report.")
    }
  }

  /// A queue that has failed often cannot be drained either.
  private static func violation(behind doubt: RunDoubt, in run: RunResult) -> DoubtAdvice? {
    guard case .undecided(let kind, let guarantee, .unknown) = doubt else { return nil }
    let open = run.queues(of: kind).filter { $0.finding(guarantee)?.judgement.verdict == .unknown }
    let violated = open.flatMap { $0.deciding.filter($0.violates) }.uniqued().map(\.rawValue)
    if violated.isEmpty { return nil }
    return DoubtAdvice(
      "the same queue violated \(Readable.list(violated))", step: "Resolve that failure first.")
  }

  private static func directAdvice(about doubt: RunDoubt, in run: RunResult) -> DoubtAdvice {
    switch doubt {
    case .control(let own): return directAdvice(about: own, in: run)
    case .needsOperator(let reason):
      return DoubtAdvice(reason, step: "Add a step to the scenario that repairs the cluster.")
    case .incomplete(let reason): return DoubtAdvice(reason, step: stepAfterIncomplete(run))
    case .undecided(let kind, let guarantee, let found):
      let subject = "for \(kind.displayName) queues, \(guarantee.rawValue) "
      if case .notExercised(let reason) = found {
        let needs = guarantee.prerequisite.map { " The guarantee needs \($0)." } ?? ""
        return DoubtAdvice(
          subject + "was not tested: " + reason,
          step: "Raise --rate or --load, or change the scenario, so that traffic meets each fault."
            + needs.filter { $0 != "`" })
      }
      return undecided(
        guarantee, of: kind, in: run, because: subject + "is unknown: " + found.reason)
    }
  }

  private static func undecided(
    _ guarantee: Guarantee, of kind: QueueKind, in run: RunResult, because text: String
  ) -> DoubtAdvice {
    let queues = run.queues(of: kind).filter {
      $0.finding(guarantee)?.judgement.verdict == .unknown
    }
    let undrained = run.timeline.brokerEvents.last { record in
      record.event.kind == .undrained && queues.contains { $0.description.id == record.event.queue }
    }
    if let undrained {
      let left = run.faultSpans.filter { $0.undone == nil }.map { "\"\($0.label)\"" }
      // The reason of `eventual-drain` already describes the last poll.
      let state =
        guarantee == .eventualDrain ? "" : Readable.shortened(undrained.event.detail, to: 200)
      return DoubtAdvice(
        text + (state.isEmpty ? "" : ". At the end: \(state)"),
        step: left.isEmpty
          ? "Look for the queue in the nodes' logs, then repeat the run."
          : Readable.printable("Add a step that undoes \(Readable.list(left)) before the drain."))
    }
    if queues.contains(where: { $0.lacksEvidence(for: guarantee) }) {
      return DoubtAdvice(
        text,
        step: "Remove the setting that lets messages vanish unseen, or pass --not-require "
          + "\(guarantee.rawValue).")
    }
    return DoubtAdvice(
      text, step: "Read \"Not tested or unknown\" in the report, then repeat the run.")
  }

  private static func stepAfterIncomplete(_ run: RunResult) -> String {
    switch run.warnings.first(where: \.spoilsRun)?.kind {
    case .historyWrite?: return "Free space in the runs directory, then repeat the run."
    case .truncated?: return "Repeat the run, and let it finish."
    case .shortLoad?: return "Repeat the run on a quieter machine."
    case .otherPlan?: return "Restore the run's own plan.json."
    default: break
    }
    if run.faultCourses.contains(where: \.isInDoubt) || run.warnings.contains(where: \.spoilsRun) {
      return "Read \"Faults\" in the report. Give the step more time or another trigger, or repeat "
        + "the run."
    }
    return run.queues.allSatisfy(\.required.isEmpty) && run.judgement.application == nil
      ? "Name a guarantee with --require." : "Read the report's warnings, then repeat the run."
  }
}

extension DoubtAdvice: JSONRecord {
  package static let codec = JSONCodec<Self>.object { field in
    try DoubtAdvice(field("cause", \.cause, .string), step: field("next_step", \.step, .string))
  }
}
