import Harness
import Judging
import Store
import SystemControl

/// A run whose histories are on disk and not checked yet.
package struct RecordedRun: Sendable {
  /// The control run, if there was one, and then the run itself.
  var stages: [RecordedStage]
  /// The command that repeats the run.
  var reproduce: String
  /// From the boot to the teardown; nil for the length of the history.
  var duration: Duration?
  /// When it began, if its history has no date.
  var startedAtUnixNanoseconds: Int64?
  /// The cluster that is kept for the next run, if the result allows it.
  var sharedCluster: SharedCluster?

  var directory: RunDirectory { stages[stages.count - 1].stage.directory }
}

/// One history, and what was observed beside it.
struct RecordedStage: Sendable {
  var stage: RunStage
  var description: SystemDescription
  var watch: SelfWatch
  var warnings: [RunWarning]
}
