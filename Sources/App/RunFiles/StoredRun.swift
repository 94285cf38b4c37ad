import Planning
import Program
import CanonicalJSON
import Glibc
package import Harness
import Judging
import Operations
package import Store

/// The plan of a stored run and its history, which fit together.
package struct StoredRun {
  package var plan: TestPlan
  package var reader: HistoryReader

  /// Opens the run in a directory.
  package init(_ directory: RunDirectory) throws {
    guard let bytes = try SmallFile.readIfPresent(directory.plan) else {
      throw NoRunError(path: directory.path)
    }
    do throws(JSONError) {
      plan = try TestPlan(parsing: String(decoding: bytes, as: UTF8.self))
    } catch {
      throw PlanError(description: "\(directory.plan): \(error.description)")
    }
    reader = try HistoryFile.open(directory.history)
    let header = reader.header
    guard header.seed == plan.seed else {
      throw PlanError(
        description: "\(directory.plan): the plan of \(plan.name) with seed \(plan.seed), but the "
          + "history is that of \(header.name) with seed \(header.seed): they belong to different "
          + "runs")
    }
    do throws(UnplannedQueue) {
      try HistoryJudge.requireQueues(of: reader.header, in: plan)
    } catch {
      throw PlanError(description: "\(directory.plan): \(error.description)")
    }
  }
}

/// A directory that is none of a run.
package struct NoRunError: ExitStatusError, CustomStringConvertible {
  package let exitStatus = ExitStatus.usage
  /// The directory.
  package var path: String

  package init(path: String) { self.path = path }

  /// For people, with advice.
  package var description: String {
    "\(path): not a run directory: it has no plan.json; to check runs or history files in it, "
      + "pass their paths"
  }
}

extension SmallFile {
  static func readIfPresent(_ path: String) throws -> [UInt8]? {
    do {
      return try read(path)
    } catch {
      if case .system(_, _, ENOENT) = error { return nil }
      throw error
    }
  }
}
