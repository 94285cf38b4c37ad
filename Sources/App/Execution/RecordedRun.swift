import Harness
import Hosts
import Judging
import RunFiles
import Store
import SystemControl

/// A run whose histories are on disk.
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
  /// Set if it was checked while its nodes ran.
  var earlyResult: CompareResult?
  /// What its teardown could not stop.
  var leftovers: [RunWarning] = []

  var directory: RunDirectory { stages[stages.count - 1].stage.directory }

  /// Checks the run, and saves the states of the queues that failed. An error of the check shows
  /// when it is repeated.
  mutating func checkBeforeTeardown(of system: any SystemControl.System) async {
    guard let evidence = ReplicaEvidence(of: system, in: directory) else { return }
    earlyResult = try? await RunCheck.result(of: self)
    if let run = earlyResult?.run { await evidence.saveStates(ofFailuresIn: run) }
  }
}

/// One history, and what was observed beside it.
struct RecordedStage: Sendable {
  var stage: RunStage
  var description: SystemDescription
  var watch: SelfWatch
  var warnings: [RunWarning]

  /// For a control run, whose states the next stage replaces on the nodes.
  func saveStatesOfFailures(in system: any SystemControl.System) async {
    guard let evidence = ReplicaEvidence(of: system, in: stage.directory),
      let run = try? await onOwnThread({ try judged(environment: [], reproduce: "") })
    else { return }
    await evidence.saveStates(ofFailuresIn: run)
  }

  func judged(environment: [EnvironmentSetting], reproduce: String) throws -> RunResult {
    let directory = stage.directory
    let check = HistoryCheck(
      path: directory.path, reader: try HistoryFile.open(directory.history), plan: stage.plan)
    return RunResult(
      try check.judged(), in: directory.path, environment: environment, reproduce: reproduce)
  }
}
