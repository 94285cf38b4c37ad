import Environment
package import Judging
import Report
import Store

/// Jobs that run one after the other.
package struct JobSeries: Sendable {
  /// What the series reports between its jobs; `index` is a position in `jobs`.
  package enum Event: Sendable {
    case finished(index: Int, Job.Outcome)
    case failed(index: Int, CommandFailure)
    /// This job and those after it are not started.
    case budgetSpent(index: Int)
  }

  /// What the jobs produced together.
  package struct Outcome: Sendable {
    package var results: [CompareResult]
    /// 1 if a run was invalid or not as expected, else 2 if one was undecided, else that of the
    /// first error, else 0.
    package var exitCode: Int32

    /// Writes the page about all runs beside the first one and returns its path; nil without runs.
    package func writePage() throws -> String? {
      guard let result = results.first else { return nil }
      let first = RunDirectory(existing: result.run.identity.directory)
      let path = first.path + "-and-\(results.count - 1)-more.html"
      let page = CampaignPage(results, lost: LostMessages.ofRepeats(in: results)).text
      try first.write(Array(page.utf8), to: path)
      return path
    }
  }

  private let jobs: [Job]
  private let budget: Duration?

  /// No job but the first starts after `budget`.
  package init(_ jobs: [Job], budget: Duration? = nil) {
    self.jobs = jobs
    self.budget = budget
  }

  /// Throws only if the runner is stopped.
  package func run(
    with runner: JobRunner, observe: (Event) -> Void = { _ in }
  ) async throws(CancellationError) -> Outcome {
    let clock = MonotonicClock()
    var results: [CompareResult] = []
    var codes: Set<Int32> = []
    var firstError: Int32?
    for (index, job) in jobs.enumerated() {
      if let budget, index > 0, clock.now() - .zero >= budget {
        observe(.budgetSpent(index: index))
        break
      }
      do {
        let outcome = try await runner.run(job)
        results.append(outcome.result)
        codes.insert(outcome.writeError == nil ? outcome.exitCode : ExitStatus.failure)
        observe(.finished(index: index, outcome))
      } catch {
        if runner.isStopped { throw CancellationError() }
        let failure = CommandFailure(error)
        observe(.failed(index: index, failure))
        firstError = firstError ?? failure.status
        // The next job would lack the same option or program.
        if [ExitStatus.usage, ExitStatus.unavailable].contains(failure.status) { break }
      }
    }
    let code = codes.contains(1) ? 1 : codes.subtracting([0]).min() ?? firstError ?? 0
    return Outcome(results: results, exitCode: code)
  }
}
