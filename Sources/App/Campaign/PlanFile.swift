package import Harness
import Store

/// A plan on disk.
package enum PlanFile {
  /// Reads a plan.json, or that of a run directory; an error names the line, or the field with its
  /// value.
  package static func read(_ path: String) throws -> TestPlan {
    let file = Paths.isDirectory(path) ? RunDirectory(existing: path).plan : path
    return try TestPlan(running: try Paths.text(of: file), file: file)
  }
}
