package import Harness

extension QueueResult {
  /// The guarantees that it requires, claims or has a finding about; some may repeat.
  fileprivate var namedGuarantees: [Guarantee] { required + claimed + findings.map(\.guarantee) }
}

extension RunResult {
  /// The added guarantees that the run requires, claims or has a finding about.
  package var addedGuarantees: [Guarantee] {
    Guarantee.sortedAdded(among: queues.flatMap(\.namedGuarantees))
  }

  /// Every guarantee that a report on the run may have to show, in the order of reports.
  package var guarantees: [Guarantee] { Guarantee.all(including: addedGuarantees) }

  fileprivate mutating func discountForeignFindings() {
    var queues = self.queues
    for (place, queue) in self.queues.enumerated() {
      for (index, finding) in queue.findings.enumerated() where finding.guarantee.isForeign {
        let guarantee = finding.guarantee
        // Discounting the violation of a claim must not make the queue valid.
        if queue.decides(guarantee), !queue.required.contains(guarantee) {
          queues[place].claimed.removeAll { $0 == guarantee }
          queues[place].required.append(guarantee)
        }
        var recorded = finding.judgement.reportedName
        if finding.violations > 0 {
          recorded += " (\(Readable.counted(finding.violations, "time")))"
        }
        queues[place].findings[index] = Finding(
          guarantee: guarantee, queue: finding.queue,
          judgement: .unknown("only recorded as \(recorded); \(ForeignGuarantees.reason)"))
      }
    }
    self.queues = queues
  }
}

extension Expectation {
  /// The guarantees that its terms name.
  package var guarantees: [Guarantee] {
    terms.compactMap { term -> Guarantee? in
      guard case .judgement(let guarantee, _) = term.demand else { return nil }
      return guarantee
    }
  }
}

extension CompareResult {
  /// The added guarantees that the run, its control run or the expectation names.
  package var addedGuarantees: [Guarantee] {
    var named = run.addedGuarantees
    if let control { named += control.addedGuarantees }
    if let expectation { named += expectation.guarantees }
    return Guarantee.sortedAdded(among: named)
  }

  /// Those of them for which this program has no checker.
  package var foreignGuarantees: [Guarantee] { addedGuarantees.filter(\.isForeign) }

  /// A stored result as this program may report it: every finding about a foreign guarantee is
  /// unknown, with the recorded judgement in its reason.
  package func discountingForeignFindings() -> CompareResult {
    let foreign = foreignGuarantees
    if foreign.isEmpty { return self }
    var result = self
    result.run.discountForeignFindings()
    result.control?.discountForeignFindings()
    result.run.warnings.insert(RunWarning(.other, ForeignGuarantees.note(about: foreign)), at: 0)
    return result
  }
}

/// What is said of guarantees that a stored run declares and this program has no checker for.
package enum ForeignGuarantees {
  /// Why a finding about one is unknown.
  package static let reason = "this program has no checker for it"
  package static let advice = "use the program that made the run"

  package static func note(about guarantees: [Guarantee]) -> String {
    "this program cannot check \(Readable.list(guarantees.map(\.rawValue))); \(advice)"
  }
}
