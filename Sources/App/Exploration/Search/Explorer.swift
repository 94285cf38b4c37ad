import Execution
import Locks

/// Searches a system for failures within a budget. It never prints and never ends the process.
package final class Explorer: Sendable {
  /// What a search reports while it works.
  package enum Event: Sendable {
    case warning(String)
    /// A run has been counted.
    case progress(SearchTally, findings: Int, elapsed: Duration)
    case found(ExploredFinding)
    /// A finding is about to be run on both versions.
    case verifying(ExploredFinding, elapsed: Duration)
  }

  private struct State: Sendable {
    var pool: RunPool?
    var isCancelled = false
  }

  private let settings: SearchSettings
  private let observe: @Sendable (Event) -> Void
  private let state = Lock(State())

  package init(_ settings: SearchSettings, observe: @escaping @Sendable (Event) -> Void = { _ in })
  {
    precondition(settings.jobs >= 1, "a search has a worker")
    self.settings = settings
    self.observe = observe
  }

  /// Heals after killed searches, searches, stops all clusters and writes the summary.
  package func run() async throws -> ExplorationSummary {
    let corpus = try settings.corpusDirectory.map {
      try CorpusFile(directory: $0, configuration: settings.configurationID)
    }
    let stored = try corpus?.load() ?? Corpus()
    let observe = self.observe
    let warn: @Sendable (String) -> Void = { observe(.warning($0)) }
    let directory = try await SearchDirectory.create(for: settings, warn: warn)
    // The last worker writes the run directories of simulated findings.
    let pool = RunPool.forDrafts(
      size: (settings.jobLimit ?? settings.jobs) + 1, runsDirectory: settings.runsDirectory,
      markers: directory.markers)
    let isCancelled = state.withLock { state -> Bool in
      state.pool = pool
      return state.isCancelled
    }
    if isCancelled { cancel() }

    var loop = SearchLoop(
      settings, corpus: stored, file: corpus, directory: directory,
      pool: pool, observe: observe)
    let summary = await loop.run()
    for left in await pool.stop() { warn("not cleaned up: \(left); run stoat heal") }
    try directory.finish(with: summary)
    return summary
  }

  /// Makes `run` stop its clusters and return what it has found so far.
  package func cancel() {
    state.withLock { state in
      state.isCancelled = true
      state.pool?.cancel()
    }
  }
}
