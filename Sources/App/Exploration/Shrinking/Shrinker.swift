import Capabilities
import Execution
import Features
package import Planning
import Generation
import Harness
import Judging
import Locks
import Operations
package import Scenarios
import Workloads

/// Shrinks the scenario of a failing run within a time budget.
package final class Shrinker: Sendable {
  /// What the shrinker reports while it works.
  package enum Event: Sendable {
    /// A round of trials has ended: so many showed the failure.
    case round(failed: Int, of: Int)
    /// A smaller scenario has shown the failure.
    case shrunk(ScenarioDraft, trials: Int)
    case warning(String)
  }

  private let system: SystemSpec
  private let budget: Duration
  private let pool: RunPool
  private let observe: @Sendable (Event) -> Void
  private let interruption = Lock(false)

  /// Only the run directory of the last trial that showed the failure stays in `runsDirectory`.
  package init(
    system: SystemSpec, budget: Duration, jobs: Int, runsDirectory: String,
    observe: @escaping @Sendable (Event) -> Void
  ) {
    self.system = system
    self.budget = budget
    self.observe = observe
    pool = .forDrafts(size: max(1, jobs), runsDirectory: runsDirectory)
  }

  /// Returns the smallest scenario that has failed, also after `interrupt`.
  package func shrink(
    _ original: FailingRun, preserving target: ShrinkTarget
  ) async throws -> ShrinkResult {
    var draft = ScenarioDraft(plan: original.plan)
    draft.name = "shrunk"
    draft.summary = "Reproduces the finding \(Readable.printable(target.signature.text))."
    try draft.check()
    let capabilities = try await system.resolved().capabilities
    var cluster = GenerationTarget(
      capabilities, kinds: draft.kinds, workloads: WorkloadCatalogue.all)
    cluster.usesMnesia = capabilities.metadataStore == .mnesia
    let start = ShrinkCase(
      draft, observation: original.observation(of: target), target: cluster,
      isValid: { (try? $0.check()) != nil })
    var search = ShrinkSearch(
      start, of: original, target: target, pool: pool, system: system,
      budget: budget, isInterrupted: { self.interruption.withLock { $0 } }, observe: observe)
    var result = await search.run()
    // The simulator counts every finding by itself.
    if !system.traits.isVirtual { result.requireFinding() }
    for leftover in await pool.stop() { observe(.warning("left behind: \(leftover)")) }
    return result
  }

  /// Makes `shrink` return soon.
  package func interrupt() async {
    interruption.withLock { $0 = true }
    // Simulated trials are short, and the result still needs its run directory.
    if !system.traits.isVirtual { pool.cancel() }
  }
}

/// What shrinking has achieved.
package struct ShrinkResult: Sendable {
  /// Why the search ended.
  package enum Ending: Hashable, Sendable {
    /// No edit is left that is likely to keep the failure.
    case minimal
    case budget
    case interrupted
    /// Trials could not be run, for this reason.
    case error(String)
  }

  package var original: ScenarioDraft
  package var draft: ScenarioDraft
  package var seed: UInt64
  package var target: ShrinkTarget
  /// The last run that showed the failure; the original one unless `isReproduced`.
  package var evidence: FailingRun
  /// Whether any trial showed the failure.
  package var isReproduced = false
  /// The runs of the result, and how many of them failed. The trial that selected it is left out,
  /// because it would bias the rate.
  package var repetitions = 0
  package var failedRepetitions = 0
  package var trials = 0
  package var duration = Duration.zero
  package var ending = Ending.minimal

  /// Makes the scenario exit with 1 when the failure recurs. Trials run without this requirement,
  /// since any line that `clean-logs` matches would be a finding of theirs.
  mutating func requireFinding() {
    var signature = target.signature
    // The crash may be all that is left of the failure.
    if signature.crashSite != nil, evidence.result.run.verdict != .invalid {
      signature.guarantee = Guarantee.cleanLogs.rawValue
    }
    original = original.failing(on: signature)
    draft = draft.failing(on: signature)
  }
}
