package import Planning
import Hosts
import Checkers
import Environment
import Glibc
package import Harness
package import Judging
import Operations
import Running
package import Simulator

/// One seed's run in virtual time, judged: what is wrong with our own broker there, if anything is.
package struct SeedTrial: Sendable {
  /// The seed.
  package let seed: UInt64
  /// The findings that the classifier does not excuse.
  package let complaints: [Complaint]
  /// What the checkers say; a guarantee may be unknown without a complaint.
  package let verdict: Verdict
  /// The SHA-256 of the history and of every step of every node.
  package let digest: String
  /// How many messages were confirmed.
  package let confirmed: Int
  /// How many of them are not known to be delivered, dropped or lost.
  package let unaccounted: Int
  /// How much virtual time passed.
  package let duration: Duration
  /// How much time of a processor the run took, the checkers included.
  package private(set) var processorTime = Duration.zero
  /// The figures of each queue type and policy; empty if an outcome is unknown.
  package private(set) var samples: [SimulatedComparison.Sample] = []
  /// The expected losses of mirrored queues, by cause. They do not fail the seed.
  package private(set) var attributedLosses: [SimulatedComparison.CauseCount] = []
  /// What the faults came to and what the nodes logged, line by line; empty if nothing went wrong.
  package private(set) var story: [String] = []

  /// Runs a spec in the simulator, on a thread of its own. Any number may run at the same time.
  package static func simulate(_ spec: RunSpec) async throws -> SeedTrial {
    let adapted = spec.adaptedToSimulator
    let settings = try adapted.simulationSettings()
    return try await onOwnThread { try SeedTrial(adapted.plan, settings: settings) }
  }

  /// Runs a plan on the thread that calls, and judges what comes of it.
  package init(_ plan: TestPlan, settings: SimulationSettings) throws {
    let start = Duration.ofThread
    let run = try JudgedSimulation(plan, settings: settings)
    let outcome = run.outcome
    seed = plan.seed
    digest = outcome.digest
    duration = outcome.duration
    complaints = run.findings.findings.filter { !$0.isExpected }.map { Complaint($0) }
    verdict = run.judged.verdict
    confirmed = run.judged.run.queues.reduce(0) { $0 + ($1.count(.confirmed) ?? 0) }
    unaccounted = run.judged.run.queues.reduce(0) { $0 + $1.unaccounted }
    attributedLosses = SimulatedComparison.merged(run.queues.flatMap(\.causes))
    if case .success = outcome.ending { samples = QueueTrial.samples(of: run.queues, in: plan) }
    processorTime = Duration.ofThread - start
    if !complaints.isEmpty { story = Self.story(of: outcome) }
  }

  private static func story(of outcome: SimulatedRun.Outcome) -> [String] {
    let faults = outcome.history.events.compactMap { event -> String? in
      guard case .fault(let fault) = event.event else { return nil }
      // Simulated histories store a node's incarnation as "life N".
      let detail = fault.displayDetail.replacing("life ", with: "incarnation ")
      return "\(event.at.text) \(fault.name) \(fault.nodes) \(fault.stage): \(detail)"
    }
    return faults + outcome.log
  }
}

extension Duration {
  /// How much time of a processor the calling thread has had.
  static var ofThread: Duration {
    var time = timespec()
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time)
    return .seconds(time.tv_sec) + .nanoseconds(time.tv_nsec)
  }
}
