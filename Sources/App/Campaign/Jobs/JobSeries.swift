import CanonicalJSON
import Environment
import Glibc
import Harness
package import Judging
import Locks
import Report
import Store

/// Jobs that run one after the other.
package final class JobSeries: Sendable {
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
    package var unfinished: [UnfinishedRun]
    /// 1 if a run was invalid or not as expected, else 2 if one was undecided, else that of the
    /// first error, else 0.
    package var exitCode: Int32
    /// Why the series record could not be written; nil if it was.
    package var recordError: String?

    /// Writes the page about all runs beside the first one and returns its path; nil without runs.
    package func writePage() throws -> String? {
      guard let result = results.first else { return nil }
      let first = RunDirectory(existing: result.run.identity.directory)
      let path = first.path + "-and-\(results.count - 1)-more.html"
      let page = CampaignPage(
        results, lost: LostMessages.ofRepeats(in: results), unfinished: unfinished,
        links: RunLinks(page: path).paths(to: results))
      try first.write(Array(page.text.utf8), to: path)
      return path
    }
  }

  /// How far one job got.
  enum Progress: Sendable {
    case finished(CompareResult)
    case unfinished(UnfinishedRun)
  }

  private struct State: Sendable {
    var record: SeriesRecord
    /// Nil until the first run has a directory.
    var recordPath: String?
    var recordError: String?
    var results: [CompareResult] = []
    var codes: Set<Int32> = []
    var firstError: Int32?
  }

  private let jobs: [Job]
  private let budget: Duration?
  private let state: Lock<State>

  /// No job but the first starts after `budget`.
  package init(_ jobs: [Job], budget: Duration? = nil) {
    var numbered = jobs
    var repeats: [TestPlan: Int] = [:]
    for (index, job) in jobs.enumerated() {
      let number = repeats[job.spec.plan, default: 0] + 1
      repeats[job.spec.plan] = number
      numbered[index].settings.append(
        EnvironmentSetting(EnvironmentSetting.series, "run \(index + 1) of \(jobs.count)"))
      if number > 1 {
        numbered[index].settings.append(
          EnvironmentSetting(EnvironmentSetting.repetition, "\(number)"))
      }
    }
    let entries = jobs.map {
      SeriesRecord.Entry(schedule: $0.spec.plan.schedule.name, seed: $0.spec.plan.seed)
    }
    self.jobs = numbered
    self.budget = budget
    state = Lock(State(record: SeriesRecord(entries)))
  }

  /// What the series has produced so far; a job that is running counts as interrupted.
  package var outcome: Outcome {
    let now = state.withLock { $0 }
    let code: Int32 =
      now.codes.contains(1) ? 1 : now.codes.subtracting([0]).min() ?? now.firstError ?? 0
    return Outcome(
      results: now.results,
      unfinished: now.recordPath.map { now.record.unfinishedRuns(beside: $0) } ?? [],
      exitCode: code, recordError: now.recordError)
  }

  /// One element per job. `reason` explains the jobs that are running or have not been reached.
  func progress(endedBecause reason: String) -> [Progress] {
    let now = state.withLock { $0 }
    var results = now.results[...]
    return now.record.entries.map { entry -> Progress in
      if entry.state == .finished, let result = results.popFirst() { return .finished(result) }
      var run = UnfinishedRun(
        schedule: entry.schedule, seed: entry.seed, state: .notStarted,
        reason: entry.reason.isEmpty ? reason : entry.reason)
      if entry.state == .started { run.state = .interrupted }
      if entry.state == .failed { run.state = .failed }
      return .unfinished(run)
    }
  }

  /// Whether the next job would fail too: for the same option, file or missing program.
  static func isFatal(_ status: Int32) -> Bool {
    [ExitStatus.usage, ExitStatus.corrupt, ExitStatus.unavailable].contains(status)
  }

  /// Throws only if the runner is stopped.
  package func run(
    with runner: JobRunner, observe: (Event) -> Void = { _ in }
  ) async throws(CancellationError) -> Outcome {
    try await run(with: runner, refusal: { _ in nil }, observe: observe)
  }

  /// Skips each job for whose index `refusal` returns a reason when its turn comes.
  func run(
    with runner: JobRunner, refusal: (Int) -> String?, observe: (Event) -> Void
  ) async throws(CancellationError) -> Outcome {
    let clock = MonotonicClock()
    for (index, job) in jobs.enumerated() {
      if let budget, index > 0, clock.now() - .zero >= budget {
        skip(from: index, because: "the time budget was spent")
        observe(.budgetSpent(index: index))
        break
      }
      if let reason = refusal(index) {
        update { $0.record.entries[index].reason = reason }
        continue
      }
      do {
        let finished = try await runner.run(job, onDirectory: { self.start(index, in: $0) })
        update { state in
          state.record.entries[index].state = .finished
          state.results.append(finished.result)
          state.codes.insert(finished.writeError == nil ? finished.exitCode : ExitStatus.failure)
        }
        observe(.finished(index: index, finished))
      } catch {
        if runner.isStopped { throw CancellationError() }
        let failure = CommandFailure(error)
        update { state in
          state.record.entries[index].state = .failed
          state.record.entries[index].reason = failure.message
          state.firstError = state.firstError ?? failure.status
        }
        observe(.failed(index: index, failure))
        if Self.isFatal(failure.status) {
          skip(from: index + 1, because: "an earlier run failed")
          break
        }
      }
    }
    return outcome
  }

  private func start(_ index: Int, in directory: String) {
    update { state in
      state.record.entries[index].state = .started
      state.record.entries[index].directory = directory.lastPathName
      state.recordPath = state.recordPath ?? directory + SeriesRecord.suffix
    }
  }

  private func skip(from first: Int, because reason: String) {
    let skipped = first..<jobs.count
    update { state in
      for index in skipped { state.record.entries[index].reason = reason }
    }
  }

  /// Changes the state and stores the record, so that it is current even after SIGKILL.
  private func update(_ change: @Sendable (inout State) -> Void) {
    state.withLock { state in
      change(&state)
      state.recordError = Self.store(state.record, at: state.recordPath)
    }
  }

  /// Returns what went wrong. The record of a complete series is removed.
  private static func store(_ record: SeriesRecord, at path: String?) -> String? {
    guard let path else { return nil }
    if record.isComplete, unlink(path) == 0 { return nil }
    do throws(StoreError) {
      try SmallFile.replace(path, with: Array(record.json.text(pretty: true).utf8))
      return nil
    } catch {
      return error.description
    }
  }
}
