package import Harness
package import Judging
import Planning

/// What failed in a run, divided into what RabbitMQ documents and what needs a cause.
package struct RunFailures: Sendable {
  /// One per cause.
  package var findings: [TrialFinding] = []
  /// The losses that RabbitMQ documents for the queue type under faults.
  package var documented: [FindingSignature] = []
  /// If not, only a crash of a queue's own process violates `clean-logs` for that queue.
  var requiresCleanLogs = true

  /// `found` must be for the purpose `search`. `guarantees` are those of the run.
  package init(_ found: RunFindings, among guarantees: [Guarantee]) {
    for violation in found.violations
    where violation.exemption == .documentedLoss && !documented.contains(violation.signature) {
      documented.append(violation.signature)
    }
    findings = TrialFinding.grouping(
      found.violations.filter { $0.exemption == nil }, among: guarantees)
    for crash in found.crashes
    where !documented.contains(crash.signature)
      && !findings.contains(where: { $0.shows(crash.signature) })
    {
      findings += TrialFinding.grouping([crash])
    }
  }

  /// Matches the findings with the known bugs, if the run's directory has its plan.
  package init(of run: RunResult, in directory: String) {
    self.init(RunFindings(CompareResult(run: run), for: .search), among: run.guarantees)
    requiresCleanLogs = run.queues.contains { $0.required.contains(.cleanLogs) }
    guard !findings.isEmpty, let plan = try? PlanFile.read(directory) else { return }
    findings = Triage(run, plan: plan, in: directory).apply(to: findings)
  }
}
