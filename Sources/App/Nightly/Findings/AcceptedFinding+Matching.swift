import Judging
import Operations

extension AcceptedFinding {
  /// Whether every field that is set matches; the expiry date plays no part. Nothing matches a
  /// finding of the control run.
  func matches(_ tracked: TrackedFinding) -> Bool {
    let signature = tracked.signature
    if signature.isControl { return false }
    if let finding, finding != tracked.id { return false }
    if let queueType, queueType != signature.queueType { return false }
    if let guarantee, guarantee != signature.guarantee { return false }
    if let crash, signature.crashSite?.contains(crash) != true { return false }
    return settings.allSatisfy { tracked.cell.settings.contains($0) }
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
    return night.plan.accepted.filter { entry in !findings.contains { entry.matches($0) } }
  }
}
