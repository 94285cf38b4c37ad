import Harness
package import Judging
import Operations

/// A result reduced to signatures: what failed, what held, and what stayed undecided.
///
/// There is a finding that is not expected exactly if `stoat compare` exits with 1 for the result.
package struct RunFindings: Hashable, Sendable {
  /// Each signature once: violations first, then unmet expectations.
  package private(set) var findings: [RunFinding] = []
  /// The signatures, without crash sites, that this run tested and did not show.
  package private(set) var held: [FindingSignature] = []
  /// Why the run could not decide something that was required of it; nil if it could.
  package private(set) var inconclusive: String?

  /// `isExpectationExplicit` says that the expectation is the user's, not the scenario's.
  package init(_ result: CompareResult, isExpectationExplicit: Bool) {
    let terms = result.expectation?.terms ?? []
    let unmet = Array(zip(terms, result.outcomes ?? [])).filter { !$0.1.isMet }
    let isAsExpected = result.expectation != nil && unmet.isEmpty

    let guarantees = result.run.guarantees
    for (signature, detail) in result.run.signedViolations {
      let isExpected = isAsExpected || terms.contains { $0.allows(signature, among: guarantees) }
      add(RunFinding(signature, detail: detail, isExpected: isExpected))
    }
    for (signature, detail) in result.control?.signedViolations ?? [] {
      add(RunFinding(signature, detail: "in the control run, " + detail, isExpected: isAsExpected))
    }
    let violated = findings.map(\.signature.withoutCrashSite)
    let unexpected = findings.filter { !$0.isExpected }.map(\.signature)
    // An inconclusive run does not refute its scenario.
    if isExpectationExplicit || result.verdict != .unknown {
      for (term, outcome) in unmet where !unexpected.contains(where: { term.forbids($0) }) {
        let detail = Readable.printable("expected \(outcome.term), found \(outcome.actual)")
        add(RunFinding(.ofExpectation(about: term.queueType), detail: detail))
      }
    }

    if !isAsExpected {
      let control = result.control?.undecided.map { "in the control run, " + $0 }
      inconclusive = (result.run.undecided ?? control).map { Readable.printable($0) }
    }
    guard inconclusive == nil else { return }
    if result.verdict != .unknown {
      held = result.run.heldSignatures.filter { !violated.contains($0) }
    }
    var subjects: [QueueKind?] = [nil]
    for kind in result.run.kinds { subjects.append(kind) }
    for subject in subjects where !unmet.contains(where: { $0.0.queueType == subject }) {
      held.append(.ofExpectation(about: subject))
    }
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

  /// Whether the term predicts a violation in the run with faults.
  fileprivate func allows(_ signature: FindingSignature, among guarantees: [Guarantee]) -> Bool {
    guard let kind = signature.queueType,
      let guarantee = guarantees.first(where: { $0.rawValue == signature.guarantee })
    else { return false }
    return expects(guarantee, .violated, of: kind)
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
  /// The violations that decide the verdict, per queue type, in the words of the run's headline.
  fileprivate var signedViolations: [(signature: FindingSignature, detail: String)] {
    var found: [(signature: FindingSignature, detail: String)] = []
    for record in timeline.brokerEvents {
      guard let violation = SimulatorViolation(record.event) else { continue }
      let signature = FindingSignature(queueType: nil, guarantee: violation.name)
      if found.contains(where: { $0.signature == signature }) { continue }
      found.append((signature: signature, detail: Readable.printable(violation.detail)))
    }
    // The simulator's violations count as violations of clean-logs, but have their own names.
    let guarantees = self.guarantees.filter { found.isEmpty || $0 != .cleanLogs }
    for type in queueTypes where type.verdict == .invalid {
      let site = crashSite(of: type.kind)
      for guarantee in guarantees {
        let isViolated = type.queues.contains {
          $0.decides(guarantee) && $0.finding(guarantee)?.judgement == .violated
        }
        guard isViolated, let finding = type.finding(guarantee) else { continue }
        let violation = DistinctViolation(
          kind: type.kind, finding: finding, guarantees: [guarantee], isRequired: true)
        var detail = violation.clause
        if let timing = violation.timing(among: faultSpans) {
          detail += (violation.isLoss ? ", the first published " : " ") + timing
        }
        let signature = FindingSignature(
          queueType: type.kind, guarantee: guarantee.rawValue, crashSite: site)
        found.append((signature: signature, detail: Readable.printable(detail)))
      }
    }
    return found
  }

  /// The required and claimed guarantees that held for a queue of a type and are in doubt for none.
  fileprivate var heldSignatures: [FindingSignature] {
    var found: [FindingSignature] = []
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

  /// Why the run, or a queue type without violations, has no verdict. A violation often leaves
  /// other guarantees of its own queue type undecided, which says nothing new.
  fileprivate var undecided: String? {
    if let doubt = doubts.first { return doubt }
    for type in queueTypes where type.verdict == .unknown {
      for queue in type.queues {
        for guarantee in queue.deciding {
          guard let found = judgement.judgement(of: guarantee, for: queue), found != .held else {
            continue
          }
          let subject = "\(type.kind.displayName) \(guarantee.rawValue)"
          return "\(subject) \(found.reportedName): \(found.reason)"
        }
      }
    }
    return nil
  }
}
