public import Operations

extension Checker {
  /// Checks a history in memory, for unit tests. As in a run, skipped faults are left out.
  public static func check(
    _ history: History, criteria: Criteria
  ) throws(CheckerFailure) -> CheckerReport {
    var checker = Self(header: history.header, criteria: criteria)
    for timed in history.events {
      if case .fault(let fault) = timed.event, fault.stage == .skipped { continue }
      try checker.observe(timed)
    }
    return try checker.conclude()
  }
}
