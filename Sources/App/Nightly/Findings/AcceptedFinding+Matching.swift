import Environment
import Judging
import Operations

extension AcceptedFinding {
  /// Whether every field that is set matches; cause and date play no part. Only an entry for known
  /// bugs or for one ID matches a finding of the control run.
  func matches(_ tracked: TrackedFinding) -> Bool {
    let signature = tracked.signature
    if signature.isControl, bug == nil, cause != .knownBug, finding == nil { return false }
    if let finding, !tracked.allIDs.contains(finding) { return false }
    if let queueType, queueType != signature.queueType { return false }
    if let guarantee, guarantee != signature.guarantee { return false }
    if let crash, signature.crashSite?.contains(crash) != true { return false }
    return settings.allSatisfy { tracked.cell.settings.contains($0) }
  }

  /// Whether it matches a finding, and accepts its cause. If that is several bugs, `entries` must
  /// name each of them.
  func covers(_ tracked: TrackedFinding, with entries: [AcceptedFinding]) -> Bool {
    guard matches(tracked) else { return false }
    let explanation = tracked.explanation
    if let bug {
      let names = explanation?.bugNames ?? []
      return names.contains(bug)
        && names.allSatisfy { name in entries.contains { $0.bug == name && $0.matches(tracked) } }
    }
    switch cause {
    case .documented?: return explanation?.kind == .documented
    case .knownBug?: return explanation?.kind == .knownBug
    case .any?: return true
    case nil:
      guard let origin, explanation?.kind == .unexplained else { return true }
      if origin.unexplained.contains(where: tracked.allIDs.contains) { return true }
      // Without a history, the entry may have been written for what the finding resembles.
      return !origin.hasExplained && explanation?.lead == nil
    }
  }

  /// Whether the entry has expired by the day on which a night started.
  func isExpired(in plan: NightPlan) -> Bool {
    guard let expires else { return false }
    return expires < CalendarDay.text(unixSeconds: plan.started)
  }
}

extension NightSummary {
  /// Whether an entry accepts a known bug whatever its finding.
  func acceptsEverywhere(_ bug: String) -> Bool {
    night.plan.accepted.contains { entry in
      entry.bug == bug && !entry.isExpired(in: night.plan) && entry.settings.isEmpty
        && entry.queueType == nil
        && [entry.guarantee, entry.crash, entry.finding] == [nil, nil, nil]
    }
  }

  /// The entries of `accepted` that match no finding. A shard cannot tell, and lists none.
  var unusedAcceptances: [AcceptedFinding] {
    guard night.status.shard == nil else { return [] }
    return night.plan.accepted.filter { entry in
      // An entry for all documented losses does not go out of date.
      (entry.cause != .documented || entry.finding != nil)
        && !findings.contains { finding in
          entry.matches(finding)
            && entry.bug.map { finding.explanation?.bugNames.contains($0) == true } != false
        }
    }
  }

  var allWarnings: [String] { warnings + acceptanceWarnings }

  /// A warning for each entry that accepted known bugs tonight without naming one.
  private var acceptanceWarnings: [String] {
    night.plan.accepted.filter {
      $0.cause == .knownBug && $0.bug == nil && !$0.isExpired(in: night.plan)
    }.compactMap { entry in
      let covered = findings.filter { $0.isSeenTonight && entry.covers($0, with: []) }
        .compactMap(\.explanation).flatMap { $0.bugNames.isEmpty ? $0.bugs : $0.bugNames }.uniqued()
      if covered.isEmpty { return nil }
      return "an entry with \"cause: known-bug\" accepts any known bug, and covered "
        + "\(Readable.list(covered)); write one entry with \"bug: NAME\" for each"
    }
  }
}
