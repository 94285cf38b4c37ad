package import Planning
import Program
import CanonicalJSON
package import Harness
package import Judging
import RemoteHosts
package import Store

/// The results of a run as its directory keeps them, and how far they can be believed.
package struct StoredResults: Sendable {
  /// What is said of everything that is made from stored results alone.
  package static let caution =
    "rendered from results.json and not checked against the history; stoat check does that"

  /// The results in a directory, which may have been moved since they were written.
  package static func read(in directory: RunDirectory) throws -> CompareResult {
    var result = try ResultsFile.read(Paths.text(of: directory.results))
    result.run.identity.directory = directory.path
    result.control?.identity.directory = directory.path + "/control"
    return result
  }

  /// The same for a directory that the user has named, with errors that say what is wrong with it.
  package static func read(named directory: String) throws -> CompareResult {
    let path = RunDirectory(existing: directory).results
    try Paths.requireExisting(directory)
    guard Paths.isFile(path) else {
      throw CommandFailure.usage(
        "\(directory) has no results.json: it is not a run directory, or the run did not finish")
    }
    let text = try Paths.text(of: path)
    do throws(JSONError) {
      var result = try ResultsFile.read(text)
      // The files may have come from another machine.
      result.run.identity.directory = directory
      let slash = directory.utf8.last == UInt8(ascii: "/") ? "" : "/"
      result.control?.identity.directory = directory + slash + "control"
      return result
    } catch {
      throw CommandFailure(ExitStatus.corrupt, "\(path): \(error.description)")
    }
  }

  /// Returns `result` with the plans in the run's directory as its origin. Throws `PlanError` if
  /// one is not the plan by which `result` was judged, so that one of the files was changed since.
  /// A plan that is not there is no plan to compare with.
  @discardableResult
  package static func requirePlans(
    of result: CompareResult, in directory: RunDirectory
  ) throws -> CompareResult {
    let plan = try require(result.run, in: directory)
    let control = try result.control.flatMap {
      try require($0, in: RunDirectory(existing: directory.path + "/control"))
    }
    var known = result
    // The spec only refines the grouping of runs; reports do not depend on it.
    known.setOrigin(plan: plan, control: control, spec: try? RunSpec(in: directory))
    return known
  }

  private static func require(_ run: RunResult, in directory: RunDirectory) throws -> TestPlan? {
    guard let bytes = try SmallFile.readIfPresent(directory.plan) else { return nil }
    // Of what it says: the same plan may be written in several ways.
    let plan = try TestPlan(parsing: String(decoding: bytes, as: UTF8.self))
    let digest = plan.digest
    guard digest != run.identity.planDigest else { return plan }
    throw PlanError(
      description:
        "\(directory.plan): not the plan that produced results.json (its digest is "
        + "\(digest), and the results name \(run.identity.planDigest)): one of them was changed; "
        + "stoat check uses the current plan.json")
  }
}

extension CompareResult {
  package mutating func setOrigin(plan: TestPlan?, control controlPlan: TestPlan?, spec: RunSpec?) {
    let hosts: [String] = spec?.system.hosts?.inventory.hosts.map { $0.name } ?? []
    run.origin = plan.map {
      RunOrigin(plan: $0.asRequested, seedlessDigest: spec?.seedlessDigest, hosts: hosts)
    }
    control?.origin = controlPlan.map { RunOrigin(plan: $0, hosts: hosts) }
  }
}
