import Judging
import Operations

extension AcceptedFinding {
  /// Whether every field that is set matches; cause and date play no part. Nothing matches a
  /// finding of the control run.
  func matches(_ tracked: TrackedFinding) -> Bool {
    let signature = tracked.signature
    if signature.isControl { return false }
    if let finding, !tracked.allIDs.contains(finding) { return false }
    if let queueType, queueType != signature.queueType { return false }
    if let guarantee, guarantee != signature.guarantee { return false }
    if let crash, signature.crashSite?.contains(crash) != true { return false }
    return settings.allSatisfy { tracked.cell.settings.contains($0) }
  }

  /// Whether it matches a finding, and accepts its cause.
  func covers(_ tracked: TrackedFinding) -> Bool {
    guard matches(tracked) else { return false }
    let explanation = tracked.explanation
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
  /// The entries of `accepted` that match no finding. A shard cannot tell, and lists none.
  var unusedAcceptances: [AcceptedFinding] {
    guard night.status.shard == nil else { return [] }
    return night.plan.accepted.filter { entry in
      // An entry for all documented losses does not go out of date.
      (entry.cause != .documented || entry.finding != nil)
        && !findings.contains(where: entry.matches)
    }
  }
}
