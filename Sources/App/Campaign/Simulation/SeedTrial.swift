import Checkers
import Environment
import Glibc
package import Harness
import Judging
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
  package let processorTime: Duration
  /// What the faults came to and what the nodes logged, line by line; empty if nothing went wrong.
  package private(set) var story: [String] = []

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
    let judged = try HistoryJudge.judge(outcome.history, plan: plan)
    verdict = judged.verdict
    confirmed = judged.run.queues.reduce(0) { $0 + ($1.totals?.confirmed ?? 0) }
    for queue in judged.run.queues {
      for finding in queue.findings
      where finding.judgement == .violated && queue.concerns(finding.guarantee) {
        complaints.append(
          Complaint(
            .guarantee(finding.guarantee),
            "\(queue.description.name): \(finding.guarantee.rawValue) violated "
              + "\(finding.violations) times"
              + (finding.witnesses.first.map { ", first: \($0.text)" } ?? "")))
      }
    }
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
  fileprivate static var ofThread: Duration {
    var time = timespec()
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time)
    return .seconds(time.tv_sec) + .nanoseconds(time.tv_nsec)
  }
}
