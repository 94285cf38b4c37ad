import Execution
import Environment
import Judging

/// What a finished run adds to its record.
struct JudgedRun: Sendable {
  var outcome: RunOutcome
  var clusterDirectory: String?
}

/// A run whose files could not all be written.
struct DamagedRun: Error, CustomStringConvertible {
  var description: String
}

extension JudgedRun {
  /// Throws `DamagedRun` if part of the history is missing.
  init(_ result: CompareResult, of job: RunRequest) throws {
    let warnings = result.run.warnings + (result.control?.warnings ?? [])
    if let damage = warnings.first(where: { $0.kind == .historyWrite }) {
      throw DamagedRun(description: damage.text)
    }
    self.init(
      outcome: RunOutcome(result, isExpectationExplicit: job.expectation != nil)
        .explained(by: result, in: result.run.identity.directory),
      clusterDirectory: result.clusterDirectory?.lastPathName)
  }
}
