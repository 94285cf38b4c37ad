import Program
import CanonicalJSON
package import Harness
import Hosts
import Store

/// A plan on disk.
package enum PlanFile {
  /// Reads a plan that is about to be run: a plan.json, standard input (`-`), or the plan of a run
  /// directory. An error names the line, or the field with its value.
  ///
  /// Commands that only read a run use `TestPlan(parsing:)`, which has no limit on the load.
  package static func read(_ path: String) throws -> TestPlan {
    let isRun = path != TextInput.standardInput && Paths.isDirectory(path)
    let file = isRun ? RunDirectory(existing: path).plan : path
    let name = TextInput.name(of: file)
    let text = try Paths.text(of: file, limit: JSONLimits().bytes)
    guard !text.allSatisfy(\.isWhitespace) else {
      throw CommandFailure(ExitStatus.corrupt, "\(name) is empty; stoat plan prints a plan")
    }
    let plan = try TestPlan(running: text, file: name)
    // Stored runs may have a minimum above its maximum; the minimum counts, as it did for them.
    let problem = isRun ? WorkloadProblem.ofLoad(in: plan) : WorkloadProblem.first(in: plan)
    if let problem {
      throw CommandFailure(ExitStatus.corrupt, "\(name): plan.workload: \(problem.description)")
    }
    if let problem = plan.cluster.partitionHandlingProblem {
      throw CommandFailure(ExitStatus.corrupt, "\(name): plan.cluster: \(problem)")
    }
    return plan
  }
}
