import StoatKit

// Generated from the symbol graph of Checkers in release 135d704f. Do not edit.

private func useTypes() {
  let _: [any Sendable.Type] = [HarnessLag.self, VacuityGuard.self, ViolationLog.self]
}

private func useHarnessLag(_ value: inout HarnessLag) {
  _ = HarnessLag() as HarnessLag
  value.observe(some(HarnessWatch.self), at: some(Instant.self))
  _ =
    value.doubt(
      from: some(Instant.self), to: some(Instant.self), unseen: some(Duration.self),
      ignoring: some(Duration.self)) as String?
  _ =
    value.doubt(from: some(Instant.self), to: some(Instant.self), unseen: some(Duration.self))
    as String?
}

private func useVacuityGuard(_ value: inout VacuityGuard) {
  _ = VacuityGuard(criteria: some(Criteria.self)) as VacuityGuard
  value.observe(some(Event.self))
  _ =
    value.finding(
      some(Guarantee.self), of: some(QueueID.self), some(ViolationLog.self),
      confirmed: some(Int.self), exercises: some([Exercise].self), untested: some(String?.self),
      doubt: some(String?.self)) as Finding
  _ =
    value.finding(
      some(Guarantee.self), of: some(QueueID.self), some(ViolationLog.self),
      confirmed: some(Int.self), exercises: some([Exercise].self)) as Finding
}

private func useViolationLog(_ value: inout ViolationLog) {
  _ = \.count as KeyPath<ViolationLog, Int>
  _ = ViolationLog(limit: some(Int.self)) as ViolationLog
  value.add(some(Witness?.self))
}

private func useInstant() {
  _ = \.text as KeyPath<Instant, String>
}
