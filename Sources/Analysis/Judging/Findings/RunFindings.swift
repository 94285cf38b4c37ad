import Applications
package import Harness
import Operations

/// The classifier: what a checked run means to the command that made it. It says what failed, what
/// is excused and why, what held, and what stayed undecided.
package struct RunFindings: Hashable, Sendable {
  /// Why the run was made, which decides what is excused.
  package enum Purpose: Hashable, Sendable {
    /// A run of `compare` or of a night. An expectation, the user's or the scenario's, excuses what
    /// it predicts, and the documented losses of queue types that it does not mention.
    case test(isExpectationExplicit: Bool)
    /// An assessment measures the documented losses. An expectation only adds demands.
    case assessment
    /// A search looks for what is not documented, including crashes that violate nothing else.
    case search
  }

  /// Those of the run, then those of the control run. A search on real nodes has them per queue.
  package private(set) var violations: [RunFinding] = []
  /// In a search, the crashes that no fault explains.
  package private(set) var crashes: [RunFinding] = []
  /// Each signature once: violations first, then unmet expectations.
  package private(set) var findings: [RunFinding] = []
  /// The signatures, without crash sites, that this run tested and did not show.
  package private(set) var held: [FindingSignature] = []
  /// Nil if the run decided all that was required of it.
  package private(set) var doubt: RunDoubt?

  package var inconclusive: String? { doubt?.text }

  /// Valid only if the run was conclusive, and all that failed is excused.
  package var verdict: Verdict {
    if !crashes.isEmpty || findings.contains(where: { !$0.isExpected }) { return .invalid }
    return doubt == nil ? .valid : .unknown
  }

  /// With `setsAsideQueues`, a few generated queues may stay unknown without casting doubt on the
  /// others, but not all of a type may leave their loss unknown. The caller must report them.
  package init(_ result: CompareResult, for purpose: Purpose, setsAsideQueues: Bool = false) {
    let run = result.run
    func staysInGroup(_ run: RunResult) -> (Guarantee, Judgement, QueueResult) -> Bool {
      { guarantee, found, queue in
        guard setsAsideQueues else { return run.isInFailedGroup(queue) }
        if guarantee == .atLeastOnce, queue.hasUnknownLoss, !run.hasDecidedLoss(of: queue.kind) {
          return false
        }
        return run.isInFailedGroup(queue)
          || run.isUndecidedByBehaviours(guarantee, found, of: queue)
      }
    }
    let excuses = RunExcuses(result, for: purpose)
    let perQueue = purpose == .search && !run.identity.isSimulated
    for (var violation, queues) in RunFinding.all(in: run, perQueue: perQueue) {
      violation.exemption = excuses.exemption(of: violation.signature, by: queues)
      violations.append(violation)
    }
    let isSpoiled = result.hostFailure != nil
    for finding in run.judgement.application?.findings(.invalid) ?? [] where !isSpoiled {
      violations.append(
        RunFinding(
          run.signature(of: finding.kind),
          detail: Readable.printable("\(finding.clause) (\(finding.example))")))
    }
    doubt =
      result.hostFailure.map(RunDoubt.incomplete) ?? excuses.brokenCluster
      ?? RunDoubt(about: run) { excuses.accepts($0, $1, of: $2) || staysInGroup(run)($0, $1, $2) }
    if purpose == .search, !isSpoiled { crashes = RunFinding.unexplainedCrashes(in: run) }
    if let control = result.control, purpose != .search {
      add(control, expecting: excuses.controlVerdict, excusing: staysInGroup(control))
    }
    for violation in violations {
      add(
        RunFinding(
          violation.signature, detail: violation.detail, isExpected: violation.isExpected))
    }
    let outcomes = zip(result.expectation?.terms ?? [], result.outcomes ?? [])
    let unmet = purpose == .search || isSpoiled ? [] : outcomes.filter { !$0.1.isMet }
    let violated = findings.map(\.signature.withoutCrashSite)
    let unexpected = findings.filter { !$0.isExpected }.map(\.signature)
    // An inconclusive run does not refute its scenario.
    if purpose != .test(isExpectationExplicit: false) || result.verdict != .unknown {
      for (term, outcome) in unmet where !unexpected.contains(where: { term.forbids($0) }) {
        let detail = Readable.printable("expected \(outcome.term), found \(outcome.actual)")
        add(RunFinding(.ofExpectation(about: term.queueType), detail: detail))
      }
    }
    guard doubt == nil else { return }
    if result.verdict != .unknown {
      held = result.run.heldSignatures.filter { !violated.contains($0) }
    }
    let subjects: [QueueKind?] = [nil] + run.kinds
    for subject in subjects where !unmet.contains(where: { $0.0.queueType == subject }) {
      held.append(.ofExpectation(about: subject))
    }
  }

  private mutating func add(
    _ control: RunResult, expecting verdict: Verdict?,
    excusing isExcused: (Guarantee, Judgement, QueueResult) -> Bool
  ) {
    for (var violation, _) in RunFinding.all(in: control, perQueue: false) {
      violation.signature.isControl = true
      violation.exemption = verdict == .invalid ? .expectation : nil
      violations.append(violation)
    }
    guard doubt == nil, verdict != control.verdict else { return }
    doubt = RunDoubt(about: control, isExcused: isExcused).map(RunDoubt.control)
  }

  private mutating func add(_ finding: RunFinding) {
    guard let index = findings.firstIndex(where: { $0.signature == finding.signature }) else {
      findings.append(finding)
      return
    }
    findings[index].detail += "; " + finding.detail
    if !finding.isExpected { findings[index].isExpected = false }
  }
}

extension FindingSignature {
  fileprivate static func ofExpectation(about queueType: QueueKind?) -> FindingSignature {
    FindingSignature(queueType: queueType, guarantee: FindingSignature.expectation)
  }
}

extension ExpectationTerm {
  fileprivate var queueType: QueueKind? {
    if case .kind(let kind) = subject { kind } else { nil }
  }

  /// Whether the term only says that a violation does not occur, so that both are one failure.
  fileprivate func forbids(_ signature: FindingSignature) -> Bool {
    guard queueType == nil || queueType == signature.queueType else { return false }
    switch demand {
    case .verdict(let verdict): return verdict == .valid
    case .judgement(let guarantee, _): return guarantee.rawValue == signature.guarantee
    case .measure(let key, let relation, _):
      return key == .whole(.lost) && relation.isUpperBound
        && signature.guarantee == Guarantee.atLeastOnce.rawValue
    case .latency: return false
    }
  }
}

extension RunResult {
  fileprivate func signature(of kind: ApplicationFinding.Kind) -> FindingSignature {
    FindingSignature(
      queueType: origin?.plan.application?.kind ?? kinds.last, guarantee: kind.signature)
  }

  /// The required and claimed guarantees that held for a queue of a type and are in doubt for none.
  fileprivate var heldSignatures: [FindingSignature] {
    var found =
      judgement.application == nil
      ? [] : ApplicationFinding.Kind.failingPrograms.map(signature)
    let guarantees = self.guarantees
    for type in queueTypes {
      for guarantee in guarantees {
        var isHeld = false
        var isInDoubt = false
        for queue in type.queues where queue.concerns(guarantee) {
          switch judgement.judgement(of: guarantee, for: queue) {
          case .held?: isHeld = true
          case .violated?, .unknown?: isInDoubt = true
          case .notExercised?, nil: if queue.required.contains(guarantee) { isInDoubt = true }
          }
        }
        guard isHeld, !isInDoubt else { continue }
        found.append(FindingSignature(queueType: type.kind, guarantee: guarantee.rawValue))
      }
    }
    return found
  }

}
