import Campaign
package import Harness
package import Judging
import Operations
import Report
import Systems

/// What one run of a draft showed.
package struct TrialResult: Sendable {
  /// One per cause.
  package var findings: [TrialFinding] = []
  /// The losses that RabbitMQ documents for the queue type under faults. They are not findings.
  package var documented: [FindingSignature] = []
  /// Why a run without findings decided nothing; nil if it was conclusive.
  package var inconclusive: String?
  /// Why the run did not finish; such a run is also inconclusive.
  package var error: String?
  package var situations = Situations()
  /// Nil if no run directory was written.
  package var directory: String?
  /// Broker and version, such as `RabbitMQ 3.13.7`; empty if the run did not finish.
  package var system = ""
  /// Wall-clock time, including the boot.
  package var duration = Duration.zero
  /// The CPU time of a simulated run; zero for other systems.
  package var processorTime = Duration.zero

  init() {}

  init(error: String) {
    self.error = error
    inconclusive = error
  }

  /// The findings of a finished or stored run, without its situations.
  package init(_ result: CompareResult) {
    let run = result.run
    let found = RunFindings(CompareResult(run: run), isExpectationExplicit: false)
    let name = run.identity.systemName
    // The simulator's invariants belong to no single queue.
    let violations: [SignedViolation] =
      name == "simulated"
      ? found.findings.map { SignedViolation($0.signature, queue: nil, detail: $0.detail) }
      : SignedViolation.all(in: run)
    let isOwnBroker = name == "simulated" || name == BrokerGreeting.embeddedProduct
    let excuse = isOwnBroker ? nil : Self.reasonToStayBroken(run)
    var undocumented: [SignedViolation] = []
    for violation in violations {
      let signature = violation.signature
      if excuse != nil, signature.guarantee == Guarantee.eventualDrain.rawValue { continue }
      if !DocumentedLosses.include(signature, of: run, exemptsClassic: !isOwnBroker) {
        undocumented.append(violation)
      } else if !documented.contains(signature) {
        documented.append(signature)
      }
    }
    findings = TrialFinding.grouping(undocumented, among: run.guarantees)
    for crash in SignedViolation.unexplainedCrashes(in: run) where !shows(crash.signature) {
      findings += TrialFinding.grouping([crash])
    }
    if findings.isEmpty { inconclusive = excuse ?? found.inconclusive }
    directory = run.identity.directory
    system = run.identity.system
    duration = run.identity.duration
  }

  init(_ trial: SimulatedTrial) {
    documented = trial.findings.filter(\.isExpected).map(\.signature)
    let violations = trial.findings.filter { !$0.isExpected }
    findings = TrialFinding.grouping(
      violations.map { SignedViolation($0.signature, queue: nil, detail: $0.detail) })
    if findings.isEmpty { inconclusive = trial.inconclusive }
    situations = trial.situations
    system = "the simulated broker"
    processorTime = trial.processorTime
  }

  /// Why a cluster that did not recover need not have; no queue can be confirmed empty in it.
  private static func reasonToStayBroken(_ run: RunResult) -> String? {
    guard let reason = run.queues.first?.finding(.clusterRecovers)?.judgement.reason else {
      return nil
    }
    let excuses = ["does not promise to end this partition", "may need an operator"]
    return excuses.contains { reason.hasSuffix($0) } ? reason : nil
  }

  /// Every violated guarantee, including the documented losses.
  package var signatures: [FindingSignature] { findings.flatMap(\.signatures) + documented }

  /// Whether the run reproduces a finding or a documented loss.
  package func shows(_ signature: FindingSignature) -> Bool {
    findings.contains { $0.shows(signature) } || documented.contains(signature)
  }
}
