import Diagnosis
import Capabilities
import Execution
import Planning
import Environment
import Generation
import Harness
import Judging
import Operations
import Scenarios

/// One search: repeats the original, reduces it in rounds of trials, and repeats the result.
struct ShrinkSearch {
  /// So many trials in a row that do not run to their end stop the search.
  private static let errorLimit = 6
  /// The seeds that are tried if the original seed does not fail in the simulator.
  private static let seedLimit = 500

  private static let maxFrames = 4

  private let pool: RunPool
  private let system: SystemSpec
  private let budget: Duration
  private let isInterrupted: @Sendable () -> Bool
  private let observe: @Sendable (Shrinker.Event) -> Void
  private let clock = MonotonicClock()

  private var reducer: Reducer<ShrinkCase>
  private var result: ShrinkResult
  /// The trial whose run directory is the evidence.
  private var kept: DraftResult?
  private var errors: [String] = []
  /// How long recent rounds took.
  private var roundTime = Duration.zero
  /// The cases that were the best before the current one, latest last.
  private var predecessors: [ScenarioDraft] = []
  /// The result that `makeMoreReliable` replaced, which is restored if it failed more often.
  private var fallback: ShrinkResult?
  /// Whether a repetition has passed, or a trial has failed in another way.
  private var isIntermittent = false
  private var hasTripled = false

  init(
    _ failing: ShrinkCase, of run: FailingRun, target: ShrinkTarget, pool: RunPool,
    system: SystemSpec, budget: Duration, isInterrupted: @escaping @Sendable () -> Bool,
    observe: @escaping @Sendable (Shrinker.Event) -> Void
  ) {
    self.pool = pool
    self.system = system
    let isSimulated = system.traits.isVirtual
    self.budget = budget
    self.isInterrupted = isInterrupted
    self.observe = observe
    let seed = run.plan.seed
    reducer = Reducer(failing, seed: seed, mode: isSimulated ? .deterministic : .intermittent)
    result = ShrinkResult(
      original: failing.draft, draft: failing.draft, seed: seed, target: target, evidence: run)
  }

  mutating func run() async -> ShrinkResult {
    if isSimulated || !startsWithEdits { await repeatBest(min(pool.size, finalRuns)) }
    if isSimulated, !result.isReproduced { await searchSeeds() }
    if isIntermittent, !isSimulated { await holdFrames() }
    if result.isReproduced || !isSimulated { await reduce() }
    while result.repetitions < finalRuns, stopReason == nil, isSimulated || remaining > roundTime {
      let count = min(pool.size, finalRuns - result.repetitions)
      await repeatBest(count)
      if result.repetitions - result.failedRepetitions > 1 { makeMoreReliable() }
    }
    if let fallback, !isMoreReliable(than: fallback) {
      (result.draft, result.repetitions) = (fallback.draft, fallback.repetitions)
      result.failedRepetitions = fallback.failedRepetitions
    }
    if !result.isReproduced { result.draft = result.original }
    if isSimulated, result.isReproduced { await recordBest() }
    result.ending = stopReason ?? result.ending
    result.duration = elapsed
    return result
  }

  private var isSimulated: Bool { system.traits.isVirtual }
  private var finalRuns: Int { isSimulated ? 3 : 5 }
  /// The time since the search was created, which is the origin of its clock.
  private var elapsed: Duration { clock.now() - Instant.zero }
  private var remaining: Duration { budget - elapsed }
  private var best: DraftRun {
    DraftRun(draft: result.draft, seed: result.seed, system: system)
  }

  /// With time for few rounds, the first is better spent on edits, as long as time remains to
  /// repeat the result.
  private var startsWithEdits: Bool {
    let original = result.evidence.result.run.identity.duration
    return (original * 3...original * 8).contains(budget)
  }

  private var stopReason: ShrinkResult.Ending? {
    if isInterrupted() { return .interrupted }
    guard errors.count >= Self.errorLimit, let last = errors.last else { return nil }
    return .error(last)
  }

  private var finalTime: Duration { roundTime * ((finalRuns + pool.size - 1) / pool.size) }

  /// Whether another round leaves time for two series of final runs, or for 40% of the budget.
  private var hasTimeForRound: Bool { remaining > roundTime + min(finalTime * 2, budget * 2 / 5) }

  private func isMoreReliable(than other: ShrinkResult) -> Bool {
    result.failedRepetitions * other.repetitions > other.failedRepetitions * result.repetitions
  }

  /// An edit can be accepted on a lucky run. More queues are tried first, and then earlier cases.
  private mutating func makeMoreReliable() {
    guard !isSimulated, result.draft != result.original, remaining > finalTime else { return }
    if fallback.map(isMoreReliable) ?? true { fallback = result }
    if !tripleQueues(), let earlier = predecessors.popLast() { replaceResult(with: earlier) }
  }

  /// At most once. Some of the queues are likely to stall instead, so the drain stays short.
  @discardableResult
  private mutating func tripleQueues() -> Bool {
    guard !isSimulated, !hasTripled,
      let tripled = reducer.best.tripled(deadlines: impatient(reducer.best.draft).deadlines)
    else { return false }
    hasTripled = true
    reducer.refine(tripled)
    replaceResult(with: tripled.draft)
    return true
  }

  private mutating func replaceResult(with draft: ScenarioDraft) {
    (result.draft, result.repetitions, result.failedRepetitions) = (draft, 0, 0)
    observe(.shrunk(draft, trials: result.trials))
  }

  /// A crash that stays away is often a race, which a delay in one of its frames makes likely.
  private mutating func holdFrames() async {
    guard let crash = result.target.crash, let node = crash.node else { return }
    var cases = crash.frames.prefix(Self.maxFrames).compactMap { frame in
      ErlangFunction(frame).flatMap { reducer.best.holding($0, on: node) }
    }[...]
    while !cases.isEmpty, stopReason == nil, hasTimeForRound, remaining > budget / 2 {
      let batch = Array(cases.prefix(pool.size))
      cases = cases.dropFirst(batch.count)
      let runs = await round(
        batch.map { DraftRun(draft: impatient($0.draft), seed: result.seed, system: system) })
      let winner = report(runs).firstIndex(of: true)
      for (index, run) in runs.enumerated() where index != winner {
        await pool.discard(run.directory)
      }
      guard let winner else { continue }
      reducer = Reducer(batch[winner], seed: result.seed, mode: .intermittent)
      return await accept(runs[winner])
    }
  }

  private mutating func reduce() async {
    var confirmations = CandidateBatch.Confirmations()
    while stopReason == nil {
      // A failure that often stays away misleads the search.
      if isIntermittent, result.target.isPerQueue, remaining > finalTime { tripleQueues() }
      let batches = CandidateBatch.propose(
        pool.size, from: &reducer, sharing: !isSimulated && result.target.isPerQueue)
      if batches.isEmpty { return }
      guard hasTimeForRound else {
        result.ending = .budget
        return
      }
      let runs = await round(
        batches.map {
          DraftRun(draft: impatient($0.draft), seed: $0.trials[0].seed, system: system)
        })
      let outcomes = report(runs).enumerated().flatMap { index, failed in
        batches[index].outcomes(
          failingGroups: failed ? failingGroups(of: runs[index]) : nil, &confirmations
        ).map {
          (run: index, outcome: $0)
        }
      }
      for run in runs where !run.findings.isEmpty && !result.target.isShown(by: run) {
        isIntermittent = true
      }
      let winner = reducer.record(outcomes.map(\.outcome)).map { outcomes[$0].run }
      for (index, run) in runs.enumerated() where index != winner {
        await pool.discard(run.directory)
      }
      if let winner { await accept(runs[winner]) }
    }
  }

  /// A drain that stalls proves no loss and causes no crash, so a trial for either need not wait it
  /// out. One that makes progress is extended.
  private func impatient(_ draft: ScenarioDraft) -> ScenarioDraft {
    guard !isSimulated, result.target.signature.isLoss || result.target.crash != nil,
      draft.deadlines == nil
    else { return draft }
    var short = draft
    short.deadlines = Scenario.defaultDeadlines(netTick: draft.netTick)
    short.deadlines?.drain = draft.netTick * 4 + .seconds(15)
    return short
  }

  private func failingGroups(of run: DraftResult) -> [Int] {
    run.directory.flatMap { try? FailingRun(in: $0) }?.observation(of: result.target).failingGroups
      ?? []
  }

  /// Adopts the reducer's best case, which `run` has shown to fail.
  private mutating func accept(_ run: DraftResult) async {
    let draft = reducer.best.draft
    let hasOtherFaults = draft.steps != result.draft.steps || reducer.seed != result.seed
    predecessors.append(result.draft)
    result.seed = reducer.seed
    result.isReproduced = true
    replaceResult(with: draft)
    if !isSimulated {
      await keep(run)
    } else if hasOtherFaults {
      await recordBest()
    }
  }

  private mutating func repeatBest(_ count: Int) async {
    let runs = await round(Array(repeating: best, count: count))
    for (run, failed) in zip(runs, report(runs)) {
      if failed || run.error == nil {
        result.repetitions += 1
        if !isSimulated { reducer.recordRepetition(failed: failed) }
      }
      guard failed else {
        if run.error == nil { isIntermittent = true }
        await pool.discard(run.directory)
        continue
      }
      result.failedRepetitions += 1
      result.isReproduced = true
      await keep(run)
    }
  }

  /// The run may be one of another version of Stoat, whose seeds take another course.
  private mutating func searchSeeds() async {
    var next: UInt64 = 1
    while next <= Self.seedLimit, stopReason == nil, remaining > budget / 2 {
      let requests = (0..<pool.size).map {
        DraftRun(draft: result.draft, seed: next + UInt64($0), system: system)
      }
      next += UInt64(requests.count)
      let runs = await round(requests)
      guard let index = report(runs).firstIndex(of: true) else { continue }
      reducer = Reducer(reducer.best, seed: requests[index].seed, mode: .deterministic)
      await accept(runs[index])
      return
    }
  }

  private mutating func round(_ requests: [DraftRun]) async -> [DraftResult] {
    let began = clock.now()
    let runs = await pool.results(of: requests)
    let time = clock.now() - began
    roundTime = roundTime == .zero ? time : min(time, (roundTime * 3 + time) / 4)
    result.trials += runs.count
    for run in runs {
      if let warning = run.warning { observe(.warning(warning)) }
      guard let error = run.error else {
        errors = []
        continue
      }
      errors.append(error)
      if !isSimulated, !isInterrupted() { observe(.warning("a trial did not finish: \(error)")) }
    }
    return runs
  }

  /// Reports a round, and returns which of its runs showed the failure.
  private func report(_ runs: [DraftResult]) -> [Bool] {
    let failed = runs.map { result.target.isShown(by: $0) }
    if !isInterrupted() { observe(.round(failed: failed.count { $0 }, of: runs.count)) }
    return failed
  }

  private mutating func recordBest() async {
    var recorded = best
    recorded.isRecorded = true
    let run = await pool.results(of: [recorded])[0]
    if result.target.isShown(by: run) {
      await keep(run)
    } else {
      observe(.warning("seed \(result.seed) did not fail again: \(run.error ?? "no violation")"))
      await pool.discard(run.directory)
    }
  }

  /// Makes a failing run of the best case the evidence, and tells the reducer what it shows.
  private mutating func keep(_ run: DraftResult) async {
    guard let directory = run.directory else { return }
    do {
      result.evidence = try FailingRun(in: directory)
    } catch {
      observe(.warning("cannot read the run \(directory): \(error)"))
      return
    }
    if let kept { await pool.discard(kept.directory) }
    kept = run
    var observed = reducer.best
    observed.observe(result.evidence.observation(of: result.target))
    reducer.refine(observed)
  }
}
