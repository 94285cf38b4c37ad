package import Diagnosis
package import Coverage
import Report
import Execution
import Harness
package import Judging
import Operations

/// What one run of a draft showed.
package struct DraftResult: Sendable {
  /// One per cause.
  package var findings: [TrialFinding] = []
  /// The losses that RabbitMQ documents for the queue type under faults. They are not findings.
  package var documented: [FindingSignature] = []
  /// Why a run without findings decided nothing; nil if it was conclusive.
  package var inconclusive: String?
  /// What the run left undecided, even beside findings, which a night may accept.
  var doubt: String?
  /// Why the run did not finish; such a run is also inconclusive.
  package var error: String?
  package var situations = Situations()
  /// Why the situations are missing.
  var warning: String?
  /// Nil if no run directory was written.
  package var directory: String?
  /// Broker and version, such as `RabbitMQ 3.13.7`; empty if the run did not finish.
  package var system = ""
  /// Wall-clock time, including the boot.
  package var duration = Duration.zero

  /// The worst delay of the harness.
  var lag = Duration.zero
  /// Each verified fault on real nodes, with the number of queues whose traffic it met.
  var verifiedFaults: [(name: String, queuesMet: Int)] = []
  /// The names of the faults that began.
  var injectedFaults: Set<String> = []

  init() {}

  init(error: String) {
    self.error = error
    inconclusive = error
  }

  /// The findings of a finished or stored run, without its situations.
  package init(_ result: CompareResult) {
    let run = result.run
    self.init(RunFindings(result, for: .search), among: run.guarantees)
    directory = run.identity.directory
    system = run.identity.system
    duration = run.identity.duration
    lag = run.timeline.worstLag ?? .zero
    injectedFaults = Set(run.faultCourses.filter { $0.began != nil }.map(\.step.name))
    let names = run.schedule.steps.reduce(into: [:]) { $0[$1.id] = $1.name }
    verifiedFaults = run.faultSpans.filter(\.isProved).map { span in
      let missed = run.judgement.queuesWithoutTraffic(of: span.fault).count
      return (names[span.fault] ?? span.label, run.queues.count - missed)
    }
  }

  init(_ trial: SimulatedTrial) {
    self.init(trial.found, among: Guarantee.all(including: [Guarantee]()))
    situations = trial.situations
    system = "the simulated broker"
  }

  private init(_ found: RunFindings, among guarantees: [Guarantee]) {
    let failures = RunFailures(found, among: guarantees)
    (findings, documented) = (failures.findings, failures.documented)
    doubt = found.inconclusive
    if findings.isEmpty { inconclusive = doubt }
  }

  /// Every violated guarantee, including the documented losses.
  package var signatures: [FindingSignature] { findings.flatMap(\.signatures) + documented }

  /// Whether the run reproduces a finding or a documented loss.
  package func shows(_ signature: FindingSignature) -> Bool {
    findings.contains { $0.shows(signature) } || documented.contains(signature)
  }
}
