import Diagnosis
import Environment
import Harness
import Judging
import Operations
import Report

extension NightSummary {
  /// The URL of the evidence of a run; nil if there is none.
  typealias RunLink = (_ night: NightID, _ record: RunRecord) -> String?

  /// Tonight's runs, and the open findings that only earlier nights showed.
  func claims(link: RunLink = { _, _ in nil }) -> ClaimTable {
    let cells = night.plan.cells
    // Cells that differ only in their queue types run the same plans.
    let plans = cells.map { cell in
      cell.settings.filter { MatrixValue.shownName($0.name) != "queue-types" }
    }
    let common = (plans.first ?? []).filter { setting in plans.allSatisfy { $0.contains(setting) } }
    let places = Dictionary(cells.indices.map { (cells[$0].id, $0) }) { first, _ in first }
    let runs = night.countedRuns.compactMap { counted -> ClaimRun? in
      guard counted.run.purpose != .canary, let record = counted.record,
        let outcome = counted.outcome, let place = places[counted.run.cell]
      else { return nil }
      let label = CellLabels.label(
        of: plans[place].filter { !["rabbitmq", "system"].contains($0.name) }, common: common)
      let isOfMatrix = cells[place].isOfMatrix
      var run = outcome.claimRun(in: isOfMatrix && !label.isEmpty ? label : cells[place].label)
      // A search keeps only its failing runs.
      run.plan = isOfMatrix ? "\(plans[place]) \(counted.run.seed)" : nil
      run.link = link(night.plan.id, record)
      return run
    }
    // Acceptances decide the order and the groups of findings, but must not reach the table.
    let open = findings.filter { $0.isOpen && !$0.isSeenTonight }.sorted { $0.id < $1.id }
    let earlier = FindingGroup.all(
      of: open.map { finding in
        var bare = finding
        (bare.acceptance, bare.expiredAcceptance) = (nil, nil)
        return bare
      })
    return ClaimTable(runs, earlier: earlier.compactMap { $0.violation(link: link) })
  }
}

extension FindingGroup {
  /// The claims that it violates, as of its last sighting; nil if it is about no claim.
  func violation(link: NightSummary.RunLink = { _, _ in nil }) -> ClaimViolation? {
    guard let sighting = first.sightings.last, let outcome = sighting.record.outcome,
      let kind = first.signature.queueType
    else { return nil }
    let results = outcome.claimRun(in: "").results.filter {
      $0.kind == kind && $0.status == .violated
    }
    let own = results.filter { result in
      let name = result.claim.isRule ? Guarantee.stateMachineSafety.rawValue : result.claim.name
      return findings.contains { $0.signature.guarantee == name }
    }
    guard !own.isEmpty else { return nil }
    var violation = ClaimViolation(
      of: own.map(\.claim), by: kind, on: outcome.system, cause: first.explanation?.cause)
    violation.details = violation.claims.filter { !$0.isRule }.compactMap { claim in
      own.first { $0.claim == claim }?.detail
    }
    violation.sightings = [
      .init(
        scenario: first.cell.settings.first { $0.name == "scenario" }?.value ?? first.cell.label,
        link: link(sighting.night, sighting.record))
    ]
    violation.night = first.isSeenTonight ? nil : sighting.night.description
    return violation
  }
}

extension FindingExplanation {
  fileprivate var cause: ViolationCause {
    var cause = ViolationCause(of: signature, kind)
    cause.bugs = bugNames
    // Earlier releases recorded bugs only in words.
    let described = bugs.map { "It matches \($0)." }.joined(separator: " ")
    cause.lead = kind == .knownBug && bugNames.isEmpty ? described : queueAccount ?? lead
    return cause
  }

  /// Says which queues to look at, if known bugs explain the others.
  var queueAccount: String? {
    let open = queues.filter { !$0.isExplained }.map(\.queue)
    guard kind == .unexplained, !open.isEmpty else { return nil }
    let bugs = queues.flatMap(\.bugNames).uniqued()
    return "Known bugs explain \(queues.count - open.count) of its \(queues.count) queues, but not "
      + "\(Readable.list(open)). The queues have the signs of \(Readable.list(bugs))."
  }
}

extension RunOutcome {
  fileprivate func claimRun(in scenario: String) -> ClaimRun {
    var run = ClaimRun(system: system, scenario: scenario)
    run.faults = scope?.faults ?? []
    run.causes = explanations.map(\.cause)
    run.results = details?.claims ?? resultsOfEarlierRelease
    // A search also counts crashes that no plan forbids.
    for finding in findings {
      guard let kind = finding.signature.queueType,
        let claim = claim(named: finding.signature.guarantee),
        !run.results.contains(where: {
          $0.kind == kind && $0.claim == claim && $0.status == .violated
        })
      else { continue }
      run.results.removeAll { $0.kind == kind && $0.claim == claim }
      run.results.append(
        ClaimResult(kind, claim, .violated, detail: Readable.shortened(finding.detail, to: 160)))
    }
    run.figures = figures.map { recorded in
      let answers = scope?.answers.first { $0.queueType == recorded.queueType }
      var figures = ClaimRun.Figures(recorded.queueType)
      let isKnown = answers?.knowsLosses ?? (recorded.lost > 0 || inconclusive == nil)
      (figures.confirmed, figures.lost) = (recorded.confirmed, isKnown ? recorded.lost : nil)
      (figures.duplicated, figures.linearizable) = (recorded.duplicated, answers?.linearizable)
      // A host's outage is not the broker's.
      figures.outage = scope?.isSpoiled == true ? nil : recorded.outage
      return figures
    }
    return run
  }

  private func claim(named name: String) -> Claim? {
    Guarantee(rawValue: name).map(Claim.guarantee)
      ?? details?.claims.first { !$0.claim.isRule && $0.claim.name == name }?.claim
  }

  /// Those records have the promised guarantees that held, and the rules whose situations were
  /// reached. A rule counts only in a run without findings.
  private var resultsOfEarlierRelease: [ClaimResult] {
    let kept = held.compactMap { signature in
      signature.queueType.flatMap { kind in
        claim(named: signature.guarantee).map { ClaimResult(kind, $0, .held) }
      }
    }
    let unordered = (scope?.answers ?? []).filter { $0.linearizable == .no }.map {
      ClaimResult($0.queueType, .guarantee(.linearizableFIFO), .notPromised)
    }
    let rules = (scope?.exercises ?? []).map { exercise in
      let kind = exercise.rule.queueType
      let isClean = inconclusive == nil && !findings.contains { $0.signature.queueType == kind }
      return ClaimResult(
        kind, .rule(exercise.rule), exercise.queues > 0 && isClean ? .held : .notTested,
        detail: isClean ? exercise.detail : "")
    }
    return kept + unordered + rules
  }
}
