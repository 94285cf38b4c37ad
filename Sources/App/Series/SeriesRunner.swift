import Evidence
package import Execution
import Planning
package import Program
import CanonicalJSON
import Environment
import Glibc
import Harness
package import Judging
import Locks
import Report
import Store

/// Supplies a fixed list of runs to a pool, and records how far each got.
package final class SeriesRunner: Sendable {
  /// What the series reports between its runs; `index` is a position in `requests`.
  package enum Event: Sendable {
    case finished(index: Int, RunRequest.Outcome)
    case failed(index: Int, CommandFailure)
    /// This run and those after it are not started.
    case budgetSpent(index: Int)
  }

  /// What the runs produced together.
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
      let page = CampaignReport(
        results, lost: LostMessages.ofRepeats(in: results), unfinished: unfinished,
        links: RunLinks(page: path).paths(to: results))
      try first.write(Array(page.html.utf8), to: path)
      return path
    }
  }

  /// When and where a run takes place. Consecutive runs of one batch start together, each on its
  /// own worker, after all earlier runs have ended.
  package struct Placement: Hashable, Sendable {
    let batch: Int
    let worker: Int
  }

  /// How far one run got.
  enum Progress: Sendable {
    case finished(CompareResult)
    case unfinished(UnfinishedRun)
  }

  private struct State: Sendable {
    var record: SeriesRecord
    /// Nil until the first run has a directory.
    var recordPath: String?
    var recordError: String?
    /// By index.
    var results: [Int: CompareResult] = [:]
    var codes: Set<Int32> = []
    var firstError: Int32?
  }

  private let requests: [RunRequest]
  private let budget: Duration?
  private let state: Lock<State>

  /// No run but the first starts after `budget`.
  package init(_ requests: [RunRequest], budget: Duration? = nil) {
    var numbered = requests
    var repeats: [TestPlan: Int] = [:]
    for (index, request) in requests.enumerated() {
      let number = repeats[request.spec.plan, default: 0] + 1
      repeats[request.spec.plan] = number
      numbered[index].settings.append(
        EnvironmentSetting(EnvironmentSetting.series, "run \(index + 1) of \(requests.count)"))
      if number > 1 {
        numbered[index].settings.append(
          EnvironmentSetting(EnvironmentSetting.repetition, "\(number)"))
      }
    }
    let entries = requests.map {
      SeriesRecord.Entry(schedule: $0.spec.plan.schedule.name, seed: $0.spec.plan.seed)
    }
    self.requests = numbered
    self.budget = budget
    state = Lock(State(record: SeriesRecord(entries: entries)))
  }

  /// What the series has produced so far; a run that is running counts as interrupted.
  package var outcome: Outcome {
    let now = state.withLock { $0 }
    let code: Int32 =
      now.codes.contains(1) ? 1 : now.codes.subtracting([0]).min() ?? now.firstError ?? 0
    return Outcome(
      results: requests.indices.compactMap { now.results[$0] },
      unfinished: now.recordPath.map { now.record.unfinishedRuns(beside: $0) } ?? [],
      exitCode: code, recordError: now.recordError)
  }

  /// One element per run. `reason` explains the runs that are running or have not been reached.
  func progress(endedBecause reason: String) -> [Progress] {
    let now = state.withLock { $0 }
    return now.record.entries.enumerated().map { index, entry -> Progress in
      if let result = now.results[index] { return .finished(result) }
      var run = UnfinishedRun(
        schedule: entry.schedule, seed: entry.seed, state: .notStarted,
        reason: entry.reason.isEmpty ? reason : entry.reason)
      if entry.state == .started { run.state = .interrupted }
      if entry.state == .failed { run.state = .failed }
      return .unfinished(run)
    }
  }

  /// Whether the next run would fail too: for the same option, file or missing program.
  static func isFatal(_ status: Int32) -> Bool {
    [ExitStatus.usage, ExitStatus.corrupt, ExitStatus.unavailable].contains(status)
  }

  /// Skips each run for whose index `refusal` returns a reason when its turn comes. One that
  /// exceeds its `timeout` counts as interrupted, and ends the series. Throws only if the pool is
  /// stopped. Without `placements`, one for each run, a worker takes the next run when it is idle.
  package func run(
    on pool: RunPool, placements: [Placement]? = nil, timeout: () -> Duration? = { nil },
    refusal: (Int) -> String? = { _ in nil },
    observe: (Event) -> Void = { _ in }
  ) async throws(CancellationError) -> Outcome {
    let clock = MonotonicClock()
    var pending = state.withLock { state in requests.indices.filter { state.results[$0] == nil } }[
      ...]
    var (admitted, running) = ([Int](), 0)
    await pool.run { worker -> (@Sendable () async -> Event?)? in
      if let budget, let index = pending.first, index > 0, clock.now() - .zero >= budget {
        skip(exchange(&pending, with: []), because: "the time budget was spent")
        observe(.budgetSpent(index: index))
      }
      while admitted.isEmpty, placements == nil || running == 0, let first = pending.first {
        let batch = placements.map { all in pending.prefix { all[$0].batch == all[first].batch } }
        for index in batch ?? [first] {
          pending.removeFirst()
          if let reason = refusal(index) {
            skip([index], because: reason)
          } else {
            admitted.append(index)
          }
        }
      }
      let place = admitted.firstIndex { placements?[$0].worker ?? worker.index == worker.index }
      guard let index = place.map({ admitted.remove(at: $0) }) else { return nil }
      running += 1
      return { [limit = timeout()] in await self.run(index, on: worker, timeout: limit) }
    } finish: { event in
      running -= 1
      guard let event else { return pending = [] }
      observe(event)
      if case .failed(_, let failure) = event, Self.isFatal(failure.status) {
        skip(exchange(&pending, with: []), because: "an earlier run failed")
      }
    }
    if pool.isStopped { throw CancellationError() }
    if let halt = RunPool.halt { skip(pending, because: halt.message) }
    return outcome
  }

  /// Nil if the run was cut short.
  private func run(_ index: Int, on worker: RunWorker, timeout: Duration?) async -> Event? {
    do {
      let outcome = try await worker.run(requests[index], timeout: timeout) {
        self.start(index, in: $0)
      }
      finish(index, with: outcome)
      return .finished(index: index, outcome)
    } catch {
      if worker.isStopped || error is RunTimeout { return nil }
      let failure = CommandFailure(error)
      update { state in
        state.record.entries[index].state = .failed
        state.record.entries[index].reason = failure.message
        state.firstError = state.firstError ?? failure.status
      }
      return .failed(index: index, failure)
    }
  }

  /// Counts a run that an earlier process finished. Returns its plan; nil if it is not a missing
  /// run of this series.
  func adopt(_ result: CompareResult) -> TestPlan? {
    let known = state.withLock { $0.results }
    let index = requests.indices.first { index in
      known[index] == nil && requests[index].spec.plan.seed == result.run.identity.seed
        && requests[index].adapted().spec.plan.digest == result.run.origin?.plan.digest
          ?? result.run.identity.planDigest
    }
    guard let index else { return nil }
    start(index, in: result.run.identity.directory)
    finish(
      index, with: .init(result: result, isExpectationExplicit: requests[index].expectation != nil))
    return requests[index].spec.plan
  }

  private func finish(_ index: Int, with outcome: RunRequest.Outcome) {
    update { state in
      state.record.entries[index].state = .finished
      state.results[index] = outcome.result
      state.codes.insert(outcome.writeError == nil ? outcome.exitCode : ExitStatus.failure)
    }
  }

  private func start(_ index: Int, in directory: String) {
    update { state in
      state.record.entries[index].state = .started
      state.record.entries[index].directory = directory.lastPathName
      state.recordPath = state.recordPath ?? directory + SeriesRecord.suffix
    }
  }

  private func skip(_ skipped: ArraySlice<Int>, because reason: String) {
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
