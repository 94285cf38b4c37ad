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
  /// What went wrong; empty if nothing did.
  package private(set) var complaints: [Complaint]
  /// What the checkers say; a guarantee may be unknown without a complaint.
  package let verdict: Verdict
  /// The SHA-256 of the history and of every step of every node.
  package let digest: String
  /// How many messages were confirmed.
  package let confirmed: Int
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
    let outcome = try SimulatedRun(plan, settings: settings).run()
    seed = plan.seed
    digest = outcome.digest
    duration = outcome.duration
    complaints = outcome.violations.map {
      Complaint($0.invariant.map(Complaint.Finder.invariant) ?? .run, $0.description)
    }
    switch outcome.ending {
    case .success(let ending): complaints += ending.warnings.map { Complaint(.run, $0) }
    // A broken invariant ends the run.
    case .failure where outcome.violations.contains(where: { $0.invariant != nil }): break
    case .failure(let error):
      complaints.append(Complaint(.run, "the run did not finish: \(error)"))
    }
    var judgedPlan = plan
    // Attribution needs a witness for every lost message.
    if !settings.mirroredQueues.isEmpty { judgedPlan.criteria.witnessLimit = .max }
    let judged = try HistoryJudge.judge(outcome.history, plan: judgedPlan)
    verdict = judged.verdict
    confirmed = judged.run.queues.reduce(0) { $0 + ($1.totals?.confirmed ?? 0) }
    let queues = judged.run.queues.map { QueueTrial($0, attribution: outcome.attribution) }
    complaints += queues.flatMap(\.complaints)
    attributedLosses = SimulatedComparison.merged(queues.flatMap(\.causes))
    if case .success = outcome.ending { samples = QueueTrial.samples(of: queues, in: plan) }
    // Checkers accuse nobody of what they cannot tell; here all can be told, and has to be.
    for queue in judged.run.queues where complaints.isEmpty && queue.totals?.undrainedConfirmed != 0
    {
      complaints.append(
        Complaint(.run, "\(queue.description.name): not all confirmed messages are accounted for"))
    }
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
