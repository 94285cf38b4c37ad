package import Campaign
import Environment
import Harness
import Hosts
import Judging
import Locks
package import Scenarios
import Store

/// Runs drafts on one system, one at a time and without control runs. A trial that fails or hangs
/// ends with an error in its result, and the next one gets a new cluster.
package final class TrialRunner: Sendable {
  private struct State: Sendable {
    var runner: JobRunner?
    /// The directory of the current trial.
    var directory: String?
    /// The directories of shared clusters that have not been removed, oldest first.
    var clusters: [String] = []
    var left: [String] = []
    var isStopped = false
  }

  /// The default time for boot, recovery, drain and checking.
  static let grace = Duration.seconds(600)

  private let system: SystemSpec
  private let overrides: PlanOverrides
  private let directories: TrialDirectories
  private let bootGate: BootGate
  private let warn: @Sendable (String) -> Void
  private let state = Lock(State())

  /// Runners that work side by side share a `bootGate`. `markers` is a directory that lists the run
  /// directories in use.
  package init(
    system: SystemSpec, runsDirectory: String, bootGate: BootGate = BootGate(),
    overrides: PlanOverrides = PlanOverrides(), markers: String? = nil,
    warn: @escaping @Sendable (String) -> Void = { _ in }
  ) {
    self.system = system
    self.overrides = overrides
    self.bootGate = bootGate
    self.warn = warn
    directories = TrialDirectories(runsDirectory: Paths.absolute(runsDirectory), markers: markers)
  }

  package var isStopped: Bool { state.withLock { $0.isStopped } }

  /// A trial on real nodes writes a run directory, and is stopped after `timeout`.
  package func run(
    _ draft: ScenarioDraft, seed: UInt64, timeout: Duration? = nil
  ) async -> TrialResult {
    do {
      return await run(try overrides.spec(of: draft, seed: seed, on: system), timeout: timeout)
    } catch {
      return TrialResult(error: CommandFailure(error).message)
    }
  }

  /// Runs a spec as it is, without the runner's overrides.
  package func run(_ spec: RunSpec, timeout: Duration? = nil) async -> TrialResult {
    guard spec.system.broker == .simulated else { return await record(spec, timeout: timeout) }
    if isStopped { return TrialResult(error: "interrupted") }
    let clock = MonotonicClock()
    do {
      let trial = try await onOwnThread { try SimulatedTrial(spec) }
      var result = TrialResult(trial)
      result.duration = clock.now() - Instant.zero
      return result
    } catch {
      return TrialResult(error: CommandFailure(error).message)
    }
  }

  /// Like `run`, but a simulated trial also writes a run directory.
  package func record(_ draft: ScenarioDraft, seed: UInt64) async -> TrialResult {
    do {
      return await record(try overrides.spec(of: draft, seed: seed, on: system))
    } catch {
      return TrialResult(error: CommandFailure(error).message)
    }
  }

  package func record(_ spec: RunSpec, timeout: Duration? = nil) async -> TrialResult {
    if isStopped { return TrialResult(error: "interrupted") }
    let clock = MonotonicClock()
    let limit = timeout ?? spec.plan.load + spec.plan.loadExtension + Self.grace
    var result = await execute(spec, within: limit)
    let directory = state.withLock { $0.directory.take() }
    if result.error != nil {
      await stopCluster()
      if let directory { note(left: await AbandonedRun.heal(directory)) }
    }
    // Each run has a copy of its part of the cluster's logs.
    await removeClusters(keepingLast: result.error == nil)
    if let directory { directories.unmark(directory) }
    result.directory = directory ?? result.directory
    result.duration = clock.now() - Instant.zero
    return result
  }

  /// Deletes the run directory of a trial, unless `stoat heal` may need it.
  package func discard(_ result: TrialResult) async {
    guard let directory = result.directory else { return }
    note(left: await directories.healAndRemove(directory))
  }

  /// Makes the current trial end soon, and refuses further ones.
  package func cancel() { state.withLock { $0.isStopped = true } }

  /// Stops all that the runner has started. Returns what could not be stopped.
  package func stop() async -> [String] {
    cancel()
    await stopCluster()
    await removeClusters(keepingLast: false)
    return state.withLock { state -> [String] in
      let left = state.left
      state.left = []
      return left
    }
  }

  private func execute(_ spec: RunSpec, within limit: Duration) async -> TrialResult {
    let runner = currentRunner()
    return await withTaskGroup(of: TrialResult?.self, returning: TrialResult.self) { group in
      group.addTask { await self.result(of: spec, on: runner) }
      group.addTask {
        let clock = MonotonicClock()
        while clock.now() - Instant.zero < limit, !self.isStopped {
          guard (try? await Task.sleep(for: .milliseconds(200))) != nil else { break }
        }
        return nil
      }
      defer { group.cancelAll() }
      if let first = await group.next(), let result = first { return result }
      note(left: await runner.stop())
      return TrialResult(
        error: isStopped ? "interrupted" : "the run timed out after \(Readable.duration(limit))")
    }
  }

  private func result(of spec: RunSpec, on runner: JobRunner) async -> TrialResult {
    var job = Job(spec, reproduce: "")
    job.reproduceFromDirectory = { "\(ProgramName.quoted) replay " + ShellWord.quoted($0) }
    do {
      let outcome = try await runner.run(job) { path in
        self.directories.mark(path)
        self.state.withLock { $0.directory = path }
      }
      if let damage = outcome.result.run.warnings.first(where: { $0.kind == .historyWrite }) {
        return TrialResult(error: damage.text)
      }
      var result = TrialResult(outcome.result)
      result.findings.removeAll { overrides.waives($0.signature) }
      let directory = RunDirectory(existing: outcome.result.run.identity.directory)
      do {
        result.situations = try await onOwnThread { try Situations(ofRun: directory) }
      } catch {
        warn("cannot read the situations of \(directory.path): \(CommandFailure(error).message)")
      }
      return result
    } catch {
      // The directory that the failure names may be removed.
      let cause = (error as? ComparisonFailure)?.cause ?? error
      return TrialResult(error: CommandFailure(cause).message)
    }
  }

  private func currentRunner() -> JobRunner {
    if let runner = state.withLock({ $0.runner }) { return runner }
    let runner = JobRunner(
      runsDirectory: directories.runsDirectory, shared: SharedCluster.whileHealthy(),
      bootGate: bootGate
    ) { event in
      guard case .progress(.clusterDirectory(let path)) = event else { return }
      self.directories.mark(path)
      self.state.withLock { $0.clusters.append(path) }
    }
    state.withLock { $0.runner = runner }
    return runner
  }

  private func stopCluster() async {
    guard let runner = state.withLock({ $0.runner }) else { return }
    note(left: await runner.stop())
    state.withLock { $0.runner = nil }
  }

  private func removeClusters(keepingLast: Bool) async {
    let stopped = state.withLock { state -> [String] in
      let stopped = Array(state.clusters.dropLast(keepingLast ? 1 : 0))
      state.clusters.removeFirst(stopped.count)
      return stopped
    }
    for path in stopped { note(left: await directories.healAndRemove(path)) }
  }

  private func note(left: [String]) {
    state.withLock { state in
      for text in left where !state.left.contains(text) { state.left.append(text) }
    }
  }
}
