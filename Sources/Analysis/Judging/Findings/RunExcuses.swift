import Harness
import Operations

/// What the purpose and the expectation of a run excuse in it.
struct RunExcuses {
  private let run: RunResult
  private let purpose: RunFindings.Purpose
  private let documented: DocumentedLosses
  private let rules: RulesVersion
  /// The terms that can excuse something, each with whether it is met.
  private var terms: [(term: ExpectationTerm, isMet: Bool)] = []

  init(_ result: CompareResult, for purpose: RunFindings.Purpose) {
    run = result.run
    self.purpose = purpose
    rules = result.rules
    documented = DocumentedLosses(run, includesSplits: purpose == .search)
    guard case .test = purpose else { return }
    terms = zip(result.expectation?.terms ?? [], result.outcomes ?? []).map { ($0, $1.isMet) }
  }

  /// The verdict that a met expectation predicts for the control run.
  var controlVerdict: Verdict? { predictedVerdict(of: .control) }

  /// A search draws faults after which RabbitMQ needs an operator; such a run shows nothing.
  var brokenCluster: RunDoubt? {
    guard purpose == .search, !run.identity.isOwnBroker,
      let recovery = run.queues.first?.finding(.clusterRecovers),
      recovery.exemptions.contains(where: { $0.exemption == .manualRecovery })
    else { return nil }
    return .needsOperator(recovery.judgement.reason)
  }

  /// Why a violation by these queues does not count; nil if it does.
  func exemption(of signature: FindingSignature, by queues: [QueueResult]) -> Exemption? {
    // `invalid` predicts the documented losses of mirrored queues, not what the simulator reports.
    if queues.isEmpty, run.kinds.contains(.mirrored) {
      return run.queues.allSatisfy { isNamed(.cleanLogs, of: $0) } ? .expectation : nil
    }
    // An expectation predicts only the documented losses of mirrored queues.
    let guarantee = run.guarantees.first { $0.rawValue == signature.guarantee }
    if let guarantee, queues.contains(where: { documented.lacksCause(guarantee, of: $0) }) {
      return nil
    }
    if predictedVerdict(of: .run) == .invalid {
      // Where documented losses make the run invalid, they are what was predicted.
      let lossy = run.queues.filter {
        $0.violates(.atLeastOnce) && documented.include(.atLeastOnce, of: $0)
      }
      if lossy.isEmpty || lossy.contains(where: { $0.kind == signature.queueType }) {
        return .expectation
      }
    }
    guard !queues.isEmpty, let guarantee else {
      // An invariant of the simulator belongs to no queue type.
      return run.queues.allSatisfy { isPredicted(.cleanLogs, of: $0) } ? .expectation : nil
    }
    if guarantee == .eventualDrain, brokenCluster != nil { return .manualRecovery }
    if queues.allSatisfy({ isPredicted(guarantee, of: $0) }) { return .expectation }
    return queues.allSatisfy { isDocumented(guarantee, of: $0) } ? .documentedLoss : nil
  }

  /// Whether a guarantee may stay undecided: that is predicted, or its violation would be excused.
  func accepts(_ guarantee: Guarantee, _ judgement: Judgement, of queue: QueueResult) -> Bool {
    if terms.allSatisfy(\.isMet),
      terms.contains(where: { $0.term.expects(guarantee, judgement, of: queue.kind) })
    {
      return true
    }
    // An assessment reports how much is lost, so it needs to know that.
    guard case .unknown = judgement, purpose != .assessment || rules < .effects else {
      return false
    }
    return queue.lacksEvidence(for: guarantee) && queue.hasOnlyPossibleDrops
      && isDocumented(guarantee, of: queue)
  }

  private func predictedVerdict(of subject: ExpectationTerm.Subject) -> Verdict? {
    for (term, _) in terms where term.subject == subject && terms.allSatisfy(\.isMet) {
      if case .verdict(let verdict) = term.demand { return verdict }
    }
    return nil
  }

  /// Whether a term expects this very guarantee to be violated.
  private func isNamed(_ guarantee: Guarantee, of queue: QueueResult) -> Bool {
    terms.contains { term, _ in
      guard case .judgement = term.demand else { return false }
      return term.expects(guarantee, .violated, of: queue.kind)
    }
  }

  private func isPredicted(_ guarantee: Guarantee, of queue: QueueResult) -> Bool {
    terms.contains { term, isMet in
      if term.expects(guarantee, .violated, of: queue.kind) { return true }
      guard isMet, term.subject == .kind(queue.kind),
        case .measure(let key, let relation, let value) = term.demand
      else { return false }
      // `lost<100` tolerates the losses that it has counted.
      if key == .whole(.lost) {
        return (queue.losses?.total ?? 0) > 0 && queue.reportsOnlyLosses(guarantee)
      }
      return key.guarantee == guarantee && !relation.holds(0, value)
    }
  }

  private func isDocumented(_ guarantee: Guarantee, of queue: QueueResult) -> Bool {
    if case .test = purpose {
      let isMentioned = terms.contains { [.kind(queue.kind), .run].contains($0.term.subject) }
      if terms.isEmpty || isMentioned { return false }
    }
    return documented.include(guarantee, of: queue)
  }
}
