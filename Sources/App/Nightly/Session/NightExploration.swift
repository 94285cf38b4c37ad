import Diagnosis
import Operations
import Program
import Digests
import Environment
package import Exploration
import Hosts
import Judging
import Locks
import Report
import Store

/// The search of a night. It becomes a cell of the night's plan, with a record for each run that it
/// keeps, so its findings are tracked like those of the matrix.
package final class NightExploration: Sendable {
  private struct State: Sendable {
    var explorer: Explorer?
    var isCancelled = false
  }

  package let cell: Cell
  private let settings: SearchSettings
  private let keepsSeed: Bool
  private let observe: @Sendable (Explorer.Event) -> Void
  private let state = Lock(State())

  /// `options` are those of the file, without credentials.
  package init(
    _ settings: SearchSettings, options: [Cell.Setting],
    observe: @escaping @Sendable (Explorer.Event) -> Void
  ) {
    let defining = options.filter { !["jobs", "runs", "seed", "verify-on"].contains($0.name) }
    let lines: [String] = ["explore"] + defining.map { "\($0.name) \($0.value)" }.sorted()
    let digest = SHA256Digest.of(Array(lines.joined(separator: "\n").utf8))
    let label = options.isEmpty ? "explore" : "explore, " + CellLabels.label(of: options)
    cell = Cell(
      id: CellID(digest: digest.description), label: label,
      settings: [Cell.explorationSetting] + options)
    self.settings = settings
    self.observe = observe
    keepsSeed = options.contains { $0.name == "seed" }
  }

  /// Searches, unless the night has already done so. A cancelled search records nothing; the corpus
  /// makes the next one retest its findings.
  func run(_ id: NightID, in store: NightStore) async throws {
    let night = try store.night(id)
    if night.plan.cells.contains(where: \.isExploration) { return }
    let directories = NightDirectories(path: store.runsDirectory(of: id))
    let named = night.records.directoryNames
    for name in Paths.readableEntries(of: directories.path) ?? [] where !named.contains(name) {
      for left in await directories.discard(name) { observe(.warning("not cleaned up: \(left)")) }
    }
    var settings = self.settings
    if !keepsSeed { settings.seed = FNV1a.hash64(id.description.utf8) }
    settings.runsDirectory = directories.path
    settings.summaryDirectory = store.directory(of: id) + "/explore"
    settings.corpusDirectory = store.path + "/corpus"
    settings.keepsCleanRuns = true
    let explorer = Explorer(settings, observe: observe)
    let isCancelled = state.withLock { state -> Bool in
      state.explorer = explorer
      return state.isCancelled
    }
    if isCancelled { return }
    let started = Int(WallClock.unixNanoseconds() / 1_000_000_000)
    var records: [RunRecord]
    do {
      let summary = try await explorer.run()
      if summary.ending == .interrupted {
        for run in summary.keptRuns { _ = await directories.discard(run.directory.lastPathName) }
        return
      }
      records = try finishedRecords(of: summary, started: started)
      if let reason = summary.tally.shortfall ?? (records.isEmpty ? summary.headline : nil) {
        records.append(failedRecord(reason, started: started))
      }
    } catch {
      records = [failedRecord(CommandFailure(error).message, started: started)]
    }
    var plan = night.plan
    plan.cells.append(cell)
    plan.runs += records.map(\.run)
    try store.save(plan)
    for record in records { try store.save(record, of: id) }
  }

  func cancel() {
    let explorer = state.withLock { state -> Explorer? in
      state.isCancelled = true
      return state.explorer
    }
    explorer?.cancel()
  }

  /// Stands for a search with too few conclusive runs. The night goes on, but is incomplete.
  private func failedRecord(_ reason: String, started: Int) -> RunRecord {
    let run = PlannedRun(cell: cell.id, seed: 0, purpose: .fresh)
    var record = RunRecord(run: run, state: .failed, started: started)
    record.errors = [reason]
    return record
  }

  /// A corpus names only the first guarantee of a finding. A clean retest also counts for the
  /// others that it tested on the same queue type.
  private static func held(in result: CompareResult, clearing cleared: [FindingSignature])
    -> [FindingSignature]
  {
    let named = cleared.map(\.withoutCrashSite)
    return named
      + RunFindings(result, for: .search).held.filter { signature in
        !named.contains(signature) && named.contains { $0.queueType == signature.queueType }
      }
  }

  private func finishedRecords(of summary: ExplorationSummary, started: Int) throws -> [RunRecord] {
    var records: [RunRecord] = []
    for kept in summary.keptRuns {
      guard !records.contains(where: { $0.run.seed == kept.seed }) else {
        LocalHost().remove(kept.directory)
        continue
      }
      let text = try Paths.text(of: RunDirectory(existing: kept.directory).results)
      let result = try ResultsFile.read(text)
      let run = PlannedRun(cell: cell.id, seed: kept.seed, purpose: .fresh)
      var record = RunRecord(run: run, state: .finished, started: started)
      record.duration = result.run.identity.duration
      record.directory = kept.directory.lastPathName
      record.outcome = RunOutcome(
        exploring: result, held: Self.held(in: result, clearing: kept.cleared)
      ).explained(by: result, in: kept.directory)
      records.append(record)
    }
    return records
  }
}

extension Cell {
  fileprivate static let explorationSetting = Setting("explore", "true")

  /// Whether its runs come from a search, so that the night cannot plan or repeat them.
  var isExploration: Bool { settings.contains(Self.explorationSetting) }
}

extension RunOutcome {
  /// Has every guarantee of every finding, so that accepting one hides no other. Only a retest of
  /// its own scenario is evidence that a finding is gone, so the caller says what `held`.
  init(exploring result: CompareResult, held: [FindingSignature]) {
    self.init(result, isExpectationExplicit: false)
    let trial = DraftResult(result)
    let found = RunFindings(result, for: .search)
    findings = []
    for cause in trial.findings {
      for signature in cause.signatures
      where !findings.contains(where: { $0.signature == signature }) {
        let own = found.violations.first { $0.signature == signature }
        findings.append(RunFinding(signature, detail: own?.detail ?? cause.detail))
      }
    }
    inconclusive = trial.inconclusive
    self.held = held
  }
}
