/// A run that was planned or started, and has no results.
package struct UnfinishedRun: Hashable, Sendable {
  /// How far it got.
  package enum State: String, Hashable, Sendable, CaseIterable {
    case notStarted = "not started"
    case interrupted
    /// It ended with an error.
    case failed
  }

  package var schedule: String
  package var seed: UInt64
  package var state: State
  package var reason: String
  /// Nil if none was created.
  package var directory: String?

  package init(
    schedule: String, seed: UInt64, state: State, reason: String, directory: String? = nil
  ) {
    self.schedule = schedule
    self.seed = seed
    self.state = state
    self.reason = reason
    self.directory = directory
  }

  /// A run that was started and has no results, for an unknown reason.
  package init(schedule: String, seed: UInt64, interruptedIn directory: String?) {
    self.init(
      schedule: schedule, seed: seed, state: .interrupted,
      reason: "it has no results; it was stopped or is still running", directory: directory)
  }

  package var line: String {
    Readable.printable("\(schedule), seed \(seed): \(state.rawValue) (\(reason))")
  }
}
