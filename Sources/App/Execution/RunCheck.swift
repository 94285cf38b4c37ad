import Environment
import Harness
import Hosts
package import Judging
import Store
import SystemControl

/// The step that turns the histories of a run into its result.
package enum RunCheck {
  /// Checks on its own thread: the cooperative pool may be timing the faults of other runs.
  package static func result(of recording: RecordedRun) async throws -> CompareResult {
    try await onOwnThread {
      var result = try recording.earlyResult ?? check(recording)
      if let duration = recording.duration { result.run.identity.duration = duration }
      if let start = recording.startedAtUnixNanoseconds {
        result.run.identity.startedAtUnixNanoseconds = start
      }
      result.run.warnings += recording.leftovers
      result.control?.warnings += recording.leftovers
      return result
    }
  }

  private static func check(_ recording: RecordedRun) throws -> CompareResult {
    var results = try recording.stages.map { try result(of: $0, reproduce: recording.reproduce) }
    guard let run = results.popLast() else { preconditionFailure("there is always one stage") }
    return CompareResult(control: results.last, run: run)
  }

  private static func result(of recorded: RecordedStage, reproduce: String) throws -> RunResult {
    let directory = recorded.stage.directory
    let description = recorded.description
    let settings =
      (description.settings + recorded.watch.settings)
      .map { EnvironmentSetting($0.name, $0.value) } + recorded.stage.surroundings.settings
    var result = try recorded.judged(environment: settings, reproduce: reproduce)
    result.identity.systemName = description.name
    result.identity.systemVersion = description.version
    result.warnings += recorded.warnings
    result.recordedChanges = recorded.changes
    do throws(StoreError) {
      try RunRecords(directory: directory).append(result.judgement.traffic)
    } catch {
      result.warnings.append(RunWarning(.historyWrite, error.description))
    }
    return result
  }
}
