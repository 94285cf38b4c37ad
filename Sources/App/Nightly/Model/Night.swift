/// A night as a store holds it.
package struct Night: Hashable, Sendable {
  package var plan: NightPlan
  /// At most one per planned run, in the plan's order. A run without a record has not started.
  package var records: [RunRecord]
  package var status: NightStatus

  package init(plan: NightPlan, records: [RunRecord] = [], status: NightStatus = NightStatus()) {
    self.plan = plan
    self.records = records
    self.status = status
  }
}

/// How far the process of a night has come. It is rewritten every few seconds.
package struct NightStatus: Hashable, Sendable {
  /// Whether the night can be resumed.
  package enum Phase: String, CaseIterable, Sendable {
    /// Also the phase of a night whose process was killed.
    case running
    /// Stopped by a signal, a full disk or a missing shard. The same command resumes it.
    case interrupted
    /// It reached the end of its plan or of its budget. The same command starts another night.
    case ended
  }

  package var phase = Phase.running
  /// Why planned runs did not start, such as `the time budget was spent`; empty if all did.
  package var reason = ""
  /// The time worked, summed over resumptions.
  package var elapsed = Duration.zero
  /// An estimate, while the night is running.
  package var remaining: Duration?
  /// Unix seconds.
  package var updated = 0
  /// Set if this store holds one shard of the night.
  package var shard: Shard?

  package init() {}
}
