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
    let text = String(decoding: try Self.plan(in: directory), as: UTF8.self)
    do throws(JSONError) {
      plan = try TestPlan(parsing: text)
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

extension StoredRun {
  private static func plan(in directory: RunDirectory) throws -> [UInt8] {
    do throws(StoreError) {
      return try SmallFile.read(directory.plan)
    } catch {
      guard case .system(_, _, let code) = error, code == ENOENT else { throw error }
      throw NoRunError(path: directory.path)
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
