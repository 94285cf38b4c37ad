package import Coverage
package import Planning
package import Harness
package import Judging
import Operations
import Simulator

/// One plan run in virtual time and reduced to what a search needs. It writes no file.
package struct SimulatedTrial: Sendable {
  /// The same as for the run's directory.
  package let found: RunFindings
  package let situations: Situations
  /// The virtual time.
  package let duration: Duration

  package init(_ plan: TestPlan, plantedBugs: [String] = []) throws {
    var system = SystemSpec(.simulated)
    system.plantedBugs = plantedBugs
    try self.init(RunSpec(plan: plan, system: system))
  }

  /// Runs on the calling thread; any number of threads may do so at once. Throws if a planted bug
  /// is unknown or the plan's queues and clients cannot be set up.
  package init(_ spec: RunSpec) throws {
    let run = try JudgedSimulation(spec.adaptedToSimulator)
    found = run.findings
    situations = run.outcome.situations
    duration = run.outcome.duration
  }
}
