/// How a step interrupts a program of an application.
package enum ProgramFault: Hashable, Sendable {
  /// SIGKILL.
  case kill
  /// SIGTERM, and SIGKILL after a grace period.
  case stop
  /// SIGSTOP.
  case pause
}

extension FaultOptionKey where Value == Duration {
  /// How long a program stays interrupted.
  package static var downtime: Self {
    .duration(
      "downtime", default: .seconds(2), "How long the program stays down or paused (default: 2s).")
  }
}
