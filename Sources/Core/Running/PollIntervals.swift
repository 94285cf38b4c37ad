/// The pauses of a run's most frequent polls. A simulated run may lengthen them to save CPU time.
package struct PollIntervals: Sendable {
  /// Between two looks at the cluster.
  package var monitor = RunExecutor.monitorInterval
  /// Between two looks at the publishes that are unanswered after the load.
  package var answers = Duration.milliseconds(20)

  package init() {}
}
