import Capabilities
import Hosts
import Execution
import Program
import Environment
import Generation
import Glibc
import Judging
import Scenarios

/// Supplies the runs of a search to its pool, and keeps those that show something new.
struct SearchLoop {
  /// How far the simulator plans ahead of its results, which also limits its parallelism.
  private static let window = 64
  private static let saveInterval = Duration.seconds(30)
  /// The wait after an error on a real cluster, so that an outage does not use up the runs.
  private static let errorPause = Duration.seconds(3)

  private let settings: SearchSettings
  private let file: CorpusFile?
  private let directory: SearchDirectory
  private let pool: RunPool
  private let observe: @Sendable (Explorer.Event) -> Void
  private let clock = MonotonicClock()
  private let processorStart = Duration.ofProcess
  private var state: SearchState
  private var queue: CandidateQueue
  private var kept: [ExplorationSummary.KeptRun] = []
  private var governor: JobGovernor?
  private var lastSave = Duration.zero
  /// The least time that a finished run took beyond its load phase.
  private var overhead: Duration?
  private var ending: ExplorationSummary.Ending?

  init(
    _ settings: SearchSettings, corpus: Corpus, file: CorpusFile?, directory: SearchDirectory,
    pool: RunPool, observe: @escaping @Sendable (Explorer.Event) -> Void
  ) {
    self.settings = settings
    self.file = file
    self.directory = directory
    self.pool = pool
    self.observe = observe
    state = SearchState(
      corpus: corpus, seed: settings.seed, isSimulated: settings.isSimulated,
      distinctSeeds: settings.keepsCleanRuns)
    queue = CandidateQueue(
      window: settings.isSimulated ? Self.window : nil, limit: settings.runLimit,
      firstNumber: corpus.runs)
    governor = settings.jobLimit.map { JobGovernor(jobs: settings.jobs, limit: $0) }
  }

  private var jobs: Int { governor?.jobs ?? settings.jobs }
  private var elapsed: Duration { clock.now() - Instant.zero }
  private var time: SearchTime {
    SearchTime(elapsed: elapsed, processor: Duration.ofProcess - processorStart)
  }

  mutating func run() async -> ExplorationSummary {
    // Near the end of the budget, a shorter draft may still fit.
    var misfits = 0
    var running = 0
    measureLoad(lag: .zero)
    await pool.run { worker in
      let isFree = running < jobs && worker.index < pool.size - 1 && misfits < 20 * jobs
      let work = isFree ? nextWork(for: worker) : nil
      if work != nil { running += 1 }
      return work
    } finish: { finished in
      running -= 1
      guard let finished else { return misfits += 1 }
      // After a reduction, the load is still that of the earlier number of jobs.
      if running < jobs { measureLoad(lag: finished.result.lag) }
      queue.finish(finished)
      while let next = queue.nextResult(planningWith: &state) { await count(next) }
    }
    if RunPool.halt == nil { await verifyFindings() } else { ending = ending ?? .errors }
    if ending == nil, pool.isStopped { ending = .interrupted }
    if ending == nil { ending = state.tally.runs == settings.runLimit ? .runs : .budget }
    saveCorpus()
    return summary
  }

  private mutating func measureLoad(lag: Duration) {
    guard governor != nil, let figures = LocalHost().figures() else { return }
    let time = elapsed
    governor?.observe(figures, lag: lag, at: time)
  }

  private mutating func verifyFindings() async {
    guard let other = settings.verification else { return }
    saveCorpus()
    for (index, finding) in state.findings.enumerated() where !pool.isStopped {
      observe(.verifying(finding, elapsed: elapsed))
      var counts: [VersionCount] = []
      var draft = finding.draft
      let original = try? finding.directory.map(FailingRun.init(in:))
      let faults = original.map { DraftResult($0.result).injectedFaults } ?? []
      // Steps that aim at a queue type would be skipped on a version that lacks it.
      if let kinds = try? await other.resolved().capabilities.queueTypes,
        !draft.kinds.allSatisfy(kinds.contains), let original
      {
        draft = draft.pinned(to: original.steps)
      }
      for system in [settings.system, other] {
        let run = DraftRun(
          draft: draft, seed: finding.seed, system: system, overrides: settings.overrides)
        // Every run in a night's store needs a record.
        let keepsRuns = settings.summaryDirectory == nil
        counts.append(
          await VersionCount(
            of: finding.first, repeating: run, faults: faults, on: pool, jobs: jobs,
            keepsRuns: keepsRuns))
      }
      state.setVersions(counts, ofFinding: index)
    }
    if pool.isStopped { ending = .interrupted }
  }

  private var summary: ExplorationSummary {
    ExplorationSummary(
      settings: settings, directory: directory.path, ending: ending ?? .running, time: time,
      tally: state.tally, findings: state.findings, keptRuns: kept, corpusFile: file?.path,
      halt: RunPool.halt)
  }

  /// The work gives nil if its run was interrupted or did not fit into the budget.
  private mutating func nextWork(for worker: RunWorker) -> (
    @Sendable () async -> FinishedCandidate?
  )? {
    let remaining = settings.budget - elapsed
    guard ending == nil, remaining > .zero,
      let candidate = queue.take(from: &state)
    else { return nil }
    let (settings, pool, isSimulated) = (settings, pool, settings.isSimulated)
    let overhead = self.overhead ?? Duration.zero
    return {
      let draft = candidate.draft(from: ScenarioGenerator(target: settings.target))
      guard isSimulated || draft.load + overhead < remaining else { return nil }
      let timeout = min(remaining, draft.load + draft.loadExtension + DraftRun.grace)
      let run = DraftRun(
        draft: draft, seed: candidate.seed, system: settings.system, overrides: settings.overrides,
        timeout: timeout)
      let result = await run.result(on: worker)
      if result.error != nil {
        if worker.isStopped || result.duration >= remaining {
          await pool.discard(result.directory)
          return nil
        }
        if !isSimulated { try? await Task.sleep(for: Self.errorPause) }
      }
      return FinishedCandidate(candidate: candidate, draft: draft, result: result)
    }
  }

  private mutating func count(_ trial: FinishedCandidate) async {
    let result = trial.result
    guard ending == nil || !pool.isStopped else { return await pool.discard(result.directory) }
    let now = time
    let effect = state.record(trial, at: now)
    if result.error == nil {
      let extra = max(Duration.zero, result.duration - trial.draft.load)
      overhead = min(overhead ?? extra, extra)
    }
    if let error = result.error, state.tally.errors <= 3 {
      observe(.warning("the run with seed \(trial.candidate.seed) failed: \(error)"))
    }
    if let warning = result.warning { observe(.warning(warning)) }
    if isWorthKeeping(result, effect) {
      await keep(trial, effect)
    } else {
      await pool.discard(result.directory)
    }
    observe(.progress(state.tally, findings: state.findings.count, elapsed: now.elapsed))
    if settings.stopsAtFirstFinding, !state.findings.isEmpty {
      end(.found)
    } else if state.tally.errors == state.tally.runs, state.tally.errors >= 10 {
      end(.errors)
    } else if !effect.newFindings.isEmpty || now.elapsed - lastSave >= Self.saveInterval {
      saveCorpus()
      attempt("write the summary") { try directory.write(summary) }
    }
  }

  private func isWorthKeeping(_ result: DraftResult, _ effect: SearchState.Effect) -> Bool {
    if !effect.newFindings.isEmpty { return true }
    guard settings.keepsCleanRuns, result.inconclusive == nil else { return false }
    return kept.isEmpty || !effect.cleared.isEmpty || effect.hasNewViolation
  }

  private mutating func keep(_ trial: FinishedCandidate, _ effect: SearchState.Effect) async {
    let seed = trial.candidate.seed
    var path = trial.result.directory
    if path == nil {
      let again = DraftRun(
        draft: trial.draft, seed: seed, system: settings.system, overrides: settings.overrides,
        isRecorded: true)
      let recorded = await again.result(on: pool.workers[pool.size - 1])
      if let error = recorded.error {
        observe(.warning("cannot write the run with seed \(seed): \(error)"))
        await pool.discard(recorded.directory)
      } else {
        path = recorded.directory
      }
    }
    if let path {
      kept.append(ExplorationSummary.KeptRun(directory: path, seed: seed, cleared: effect.cleared))
    }
    for index in effect.newFindings {
      var scenario: String?
      // The simulator counts every finding by itself.
      let signature = state.findings[index].signature
      let draft = settings.isSimulated ? trial.draft : trial.draft.failing(on: signature)
      attempt("write a scenario") { scenario = try directory.write(draft, ofFinding: index) }
      state.setFiles(ofFinding: index, directory: path, scenario: scenario)
      observe(.found(state.findings[index]))
    }
  }

  private mutating func end(_ reason: ExplorationSummary.Ending) {
    ending = reason
    // A cancelled pool could not verify the findings.
    if settings.verification == nil { pool.cancel() }
  }

  private mutating func saveCorpus() {
    lastSave = elapsed
    attempt("save the corpus") { try file?.save(state.corpus) }
  }

  /// A failed write does not end the search.
  private func attempt(_ action: String, _ body: () throws -> Void) {
    do {
      try body()
    } catch {
      observe(.warning("cannot \(action): \(CommandFailure(error).message)"))
    }
  }
}

extension Duration {
  /// The CPU time of all threads of this process.
  fileprivate static var ofProcess: Duration {
    var time = timespec()
    clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &time)
    return .seconds(time.tv_sec) + .nanoseconds(time.tv_nsec)
  }
}
