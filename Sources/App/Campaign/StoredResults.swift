import CanonicalJSON
import Glibc
import Harness
package import Judging
package import Store

/// The results of a run as its directory keeps them, and how far they can be believed.
package struct StoredResults: Sendable {
  /// What is said of everything that is made from stored results alone.
  package static let caution =
    "made again from results.json: its figures were not checked against the history, which stoat "
    + "check does"

  /// Throws `PlanError` if a plan in the run's directory is not the one by which `result` was
  /// judged, so that one of the files was changed since. A plan that is not there is no plan to
  /// compare with.
  package static func requirePlans(of result: CompareResult, in directory: RunDirectory) throws {
    try require(result.run, in: directory)
    if let control = result.control {
      try require(control, in: RunDirectory(existing: directory.path + "/control"))
    }
  }

  private static func require(_ run: RunResult, in directory: RunDirectory) throws {
    let plan: [UInt8]
    do throws(StoreError) {
      plan = try SmallFile.read(directory.plan)
    } catch {
      if case .system(_, _, ENOENT) = error { return }
      throw error
    }
    // Of what it says: the same plan may be written in several ways.
    let digest = try TestPlan(parsing: String(decoding: plan, as: UTF8.self)).digest
    guard digest != run.identity.planDigest else { return }
    throw PlanError(
      description:
        "\(directory.plan): not the plan by which results.json was judged (its digest is "
        + "\(digest), and the results name \(run.identity.planDigest)): one of them was changed; "
        + "stoat check judges the history by the plan that is there")
  }
}
