import Campaign
package import Harness
package import Judging
import Operations
import Report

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

  /// The guarantees that a lost message violates.
  private static let losses = [
    Guarantee.atLeastOnce, .deadLetters, .exactlyOnceEffect, .queueLifecycle,
  ].map { $0.rawValue }

  init() {}

  init(error: String) {
    self.error = error
    inconclusive = error
  }

  /// The findings of a finished or stored run, without its situations.
  package init(_ result: CompareResult) {
    let run = result.run
    let found = RunFindings(CompareResult(run: run), isExpectationExplicit: false)
    let name = run.identity.systemName.lowercased()
    if name.contains("simulat") {
      adopt(simulated: SimulatedTrial.expectingMirroredLosses(found.findings, of: run))
    } else {
      // The embedded broker's classic queues get no exemption.
      let lossy: [QueueKind?] = name.contains("embedded") ? [.mirrored] : [.mirrored, .plain]
      let isFaulted = !run.timeline.faults.isEmpty
      var violations: [QueueViolation] = []
      for violation in QueueViolation.all(in: run) {
        let signature = violation.signature
        if isFaulted, lossy.contains(signature.queueType), Self.losses.contains(signature.guarantee)
        {
          if !documented.contains(signature) { documented.append(signature) }
        } else {
          violations.append(violation)
        }
      }
      findings = TrialFinding.grouping(violations)
    }
    if findings.isEmpty { inconclusive = found.inconclusive }
    directory = run.identity.directory
    system = run.identity.system
    duration = run.identity.duration
  }

  init(_ trial: SimulatedTrial) {
    adopt(simulated: trial.findings)
    if findings.isEmpty { inconclusive = trial.inconclusive }
    situations = trial.situations
    system = "the simulated broker"
    processorTime = trial.processorTime
  }

  /// The simulator knows the cause of each mirrored loss, and marks the documented ones.
  private mutating func adopt(simulated found: [RunFinding]) {
    documented = found.filter(\.isExpected).map(\.signature)
    let violations = found.filter { !$0.isExpected }
    findings = TrialFinding.grouping(
      violations.map { QueueViolation($0.signature, queue: nil, detail: $0.detail) })
  }

  /// Every violated guarantee, including the documented losses.
  package var signatures: [FindingSignature] { findings.flatMap(\.signatures) + documented }

  /// Whether the run reproduces a finding or a documented loss.
  package func shows(_ signature: FindingSignature) -> Bool {
    findings.contains { $0.shows(signature) } || documented.contains(signature)
  }
}
