import Diagnosis
import Capabilities
import Evidence
import Healing
import Program
package import Planning
import Environment
import Harness
import Hosts
import Judging
import Locks
import RemoteHosts
import Store
package import SystemControl

/// A run that its worker stopped because it took too long.
package struct RunTimeout: Error, CustomStringConvertible {
  let limit: Duration
  package var description: String { "the run timed out after \(Readable.duration(limit))" }
}

/// A place in a `RunPool`. It takes one run at a time through its steps: preflight, record, check
/// and report. After a run that fails or times out, the next one gets a new cluster.
package final class RunWorker: Sendable {
  /// Receives the path of the run directory as soon as that exists.
  package typealias DirectoryHandler = @Sendable (String) -> Void

  private struct State: Sendable {
    var shared: SharedCluster
    var system: (any SystemControl.System)?
    var hosts: ReachedHosts?
    /// The directory of the current run.
    var directory: String?
    /// The scratch directories of shared clusters, oldest first.
    var clusters: [String] = []
    /// What could not be stopped or undone.
    var left: [String] = []
    /// Whether the current run has lost its nodes, so that it says nothing about the broker.
    var isAborted = false
    var isCancelled = false
    var isStopped = false
  }

  private static let pollInterval = Duration.milliseconds(200)
  /// Held while a worker replaces the link `latest`.
  private static let latestLink = Lock(())

  package let index: Int
  private let settings: RunPool.Settings
  private let state: Lock<State>

  init(index: Int, _ settings: RunPool.Settings) {
    self.index = index
    self.settings = settings
    state = Lock(State(shared: SharedCluster(settings.reuse)))
  }

  package var isStopped: Bool { state.withLock { $0.isStopped } }

  /// Whether a cluster is waiting for the next run.
  package func hasCluster() async -> Bool { await state.withLock { $0.shared }.isRunning }

  /// Throws `RunTimeout`, or `CancellationError` if the pool is stopped before the run is checked.
  package func run(
    _ request: RunRequest, timeout: Duration? = nil,
    onDirectory: @escaping DirectoryHandler = { _ in }
  ) async throws -> RunRequest.Outcome {
    if isStopped { throw CancellationError() }
    if let halt = RunPool.halt { throw halt }
    let request = request.adapted()
    let doubts = ScheduleDoubts(request.spec.plan).sentences
    for doubt in doubts { settings.observe(.warning(doubt)) }
    defer {
      if let path = state.withLock({ $0.directory.take() }) { settings.scratch?.unmark(path) }
    }
    do {
      let result = try await supervise(timeout: timeout) {
        defer { self.settings.observe(.ended) }
        let recording = try await self.record(request) { self.report($0, onDirectory) }
        return try await self.check(recording, of: request)
      }
      var outcome = request.outcome(of: result, doubts: doubts)
      outcome.halt = RunPool.halt
      await writeReports(of: &outcome)
      // Each run has a copy of its part of the cluster's logs.
      await removeClusters(keepingLast: true)
      return outcome
    } catch {
      if settings.scratch != nil || error is RunTimeout { await releaseCluster() }
      throw error
    }
  }

  /// Boots a local cluster for `body` alone. Its logs stay in a directory with this name.
  package func withCluster<Value>(
    of spec: RunSpec, named name: String, _ body: (any SystemControl.System) async throws -> Value
  ) async throws -> Value {
    let factory = try await spec.system.resolved().factory()
    let run = ClusterRun(spec, base: settings.runsDirectory, reproduce: "", makeSystem: factory)
    let system = try await run.make(
      in: run.makeDirectory(named: name), relayLifetime: RunLength(spec.plans).relayLifetime())
    let result: Result<Value, any Error>
    do {
      guard adopt({ $0.system = system }) else { throw CancellationError() }
      try await system.start()
      result = .success(try await body(system))
    } catch {
      result = .failure(error)
    }
    note(left: await system.stop())
    _ = adopt { $0.system = nil }
    return try result.get()
  }

  // MARK: Running

  /// Takes the nodes from a run that is cancelled or out of time, then cancels its task, which
  /// would otherwise use up all its deadlines.
  private func supervise(
    timeout: Duration?, _ run: @escaping @Sendable () async throws -> CompareResult
  ) async throws -> CompareResult {
    try await withThrowingTaskGroup(of: CompareResult?.self) { group in
      group.addTask { try await run() }
      group.addTask {
        let clock = MonotonicClock()
        while !self.state.withLock({ $0.isCancelled }) {
          if let timeout, clock.now() - .zero >= timeout { break }
          try await Task.sleep(for: Self.pollInterval)
        }
        return nil
      }
      defer { group.cancelAll() }
      if let result = try await group.next() ?? nil { return result }
      await abort()
      if let timeout, !isStopped { throw RunTimeout(limit: timeout) }
      throw CancellationError()
    }
  }

  /// Reaches the hosts, if there are any, for as long as the nodes run.
  private func record(
    _ request: RunRequest, tell: @escaping @Sendable (RunProgress) -> Void
  ) async throws -> RecordedRun {
    let spec = request.spec
    if spec.system.traits.isVirtual { return try await simulate(request, tell: tell) }
    try RunPool.ensureDescriptors(for: spec.plans)
    var hosts: ReachedHosts?
    if let inventory = spec.system.hosts {
      hosts = try await settings.leases.take(inventory) { settings.observe(.warning($0)) }
    }
    guard adopt({ $0.hosts = hosts }) else {
      await hosts?.close()
      throw CancellationError()
    }
    // Before the monitor starts, which would take a busy link for an outage.
    let copies = try await copyRabbitMQ(of: spec.system, to: hosts)
    let schedule = spec.plan.schedule
    let monitor = HostMonitor(
      hosts?.hosts ?? [],
      faultsEndNodes: schedule.hasFailpoints || schedule.needsFaultFileSystem
        || schedule.steps.contains(where: \.fault.kind.damagesDisk))
    let recording: Result<RecordedRun, any Error> = await monitor.watching {
      do {
        let system = try await preflight(spec, on: hosts, copies: copies)
        return .success(try await record(request, on: system, monitor: monitor, tell: tell))
      } catch {
        return .failure(error is ClusterRunFailure ? error : await monitor.cause(of: error))
      }
    }
    guard adopt({ ($0.system, $0.hosts) = (nil, nil) }) else {
      // A probe may have connected again.
      await hosts?.close()
      throw CancellationError()
    }
    if let hosts, let inventory = spec.system.hosts {
      let isClean = monitor.failure == nil && (try? recording.get())?.leftovers.isEmpty == true
      await settings.leases.giveBack(hosts, of: inventory, isClean: isClean)
    }
    return try recording.get()
  }

  /// Gives the hosts back if it fails. Throws `HostFailure` if it makes sense to wait for them.
  private func copyRabbitMQ(of system: SystemSpec, to hosts: ReachedHosts?) async throws
    -> RabbitMQCopies?
  {
    guard let hosts, let inventory = system.hosts else { return nil }
    do {
      let copies = try await RabbitMQCopies(for: system, on: hosts)
      for copy in copies.all { try await copy.send { self.settings.observe(.warning($0)) } }
      return copies
    } catch {
      await settings.leases.giveBack(hosts, of: inventory, isClean: false)
      guard adopt({ $0.hosts = nil }) else { throw CancellationError() }
      guard let failure = error as? SystemFailure, failure.isTemporary else { throw error }
      throw HostFailure(.beforeRun, failure.description, status: CommandFailure(failure).status)
    }
  }

  /// The command has checked this too, but without the hosts, and a stored spec has no command.
  private func preflight(_ spec: RunSpec, on hosts: ReachedHosts?, copies: RabbitMQCopies? = nil)
    async throws -> ResolvedSystem
  {
    let system = try await spec.system.resolved(on: hosts, copies: copies)
    for plan in spec.plans { try system.admit(plan) }
    return system
  }

  private func simulate(
    _ request: RunRequest, tell: (RunProgress) -> Void
  ) async throws -> RecordedRun {
    _ = try await preflight(request.spec, on: nil)
    let directory = try SimulatedRunDirectory(request.spec, under: settings.runsDirectory)
    settings.observe(.began(request.spec.plan))
    tell(.directory(directory.path))
    let reproduce = request.reproduceFromDirectory?(directory.path) ?? request.reproduce
    return try await onOwnThread { try directory.record(reproduce: reproduce) }
  }

  private func record(
    _ request: RunRequest, on system: ResolvedSystem, monitor: HostMonitor,
    tell: @escaping @Sendable (RunProgress) -> Void
  ) async throws -> RecordedRun {
    let spec = request.spec
    let factory = try await system.factory(for: spec.plan)
    // An application's exchanges and processes go only with its cluster.
    if spec.plan.application != nil { await state.withLock { $0.shared }.takeDown() }
    let cluster =
      settings.reuse.serves(spec.system) && spec.plan.application == nil
      ? state.withLock { $0.shared } : nil
    var run = ClusterRun(spec, base: settings.runsDirectory, reproduce: request.reproduce) {
      let system = try await factory($0)
      // A shared cluster stops its own system.
      if cluster != nil || self.adopt({ $0.system = system }) { return system }
      _ = await system.stop()
      throw CancellationError()
    }
    run.monitor = monitor
    if spec.system.isLocalRabbitMQ { run.bootGate = settings.bootGate }
    settings.observe(.began(spec.plan))
    guard let cluster else { return try await run.record(tell: tell) }
    return try await run.record(on: cluster, expecting: request.anyExpectation, tell: tell)
  }

  /// The result decides whether a shared cluster serves the next run.
  private func check(_ recording: RecordedRun, of request: RunRequest) async throws -> CompareResult
  {
    if !request.spec.system.traits.isVirtual { settings.observe(.progress(.check)) }
    guard let cluster = recording.sharedCluster else {
      return try await RunCheck.result(of: recording)
    }
    var result: CompareResult
    do {
      result = try await RunCheck.result(of: recording)
    } catch {
      await cluster.handOn(after: [], in: recording.directory, result: nil)
      throw ClusterRunFailure(cause: error, directory: recording.directory.path, left: [])
    }
    await cluster.handOn(
      after: recording.stages.map(\.stage.plan), in: recording.directory, result: result,
      expecting: request.anyExpectation)
    result.run.warnings += await cluster.takeLeft().map { RunWarning(.leftovers, $0) }
    return result
  }

  /// Writes results.json and the reports. A failure leaves the verdict as it is.
  private func writeReports(of outcome: inout RunRequest.Outcome) async {
    outcome.result.causes = await onOwnThread { [result = outcome.result] in
      RunDiagnosis.causes(of: result, in: result.run.identity.directory)
    }
    let result = outcome.result
    outcome.writeError = await onOwnThread { ResultFiles.write(result) }
    if let error = outcome.writeError {
      outcome.result.run.warnings.append(RunWarning(.historyWrite, error))
    }
    guard settings.linksLatest else { return }
    do {
      let directory = RunDirectory(existing: result.run.identity.directory)
      try Self.latestLink.withLock { _ in try LatestLink.update(to: directory) }
    } catch {
      settings.observe(.warning("\(error)"))
    }
  }

  private func report(_ progress: RunProgress, _ onDirectory: DirectoryHandler) {
    if case .directory(let path) = progress {
      settings.scratch?.mark(path)
      state.withLock { $0.directory = path }
      onDirectory(path)
    } else if case .clusterDirectory(let path) = progress, let scratch = settings.scratch {
      scratch.mark(path)
      state.withLock { $0.clusters.append(path) }
    }
    settings.observe(.progress(progress))
  }

  /// Changes what `abort` has to stop; false if that came first.
  private func adopt(_ record: (inout State) -> Void) -> Bool {
    state.withLock { state in
      if !state.isAborted { record(&state) }
      return !state.isAborted
    }
  }

  // MARK: Stopping

  func refuseRuns() { state.withLock { $0.isStopped = true } }

  func cancel() { state.withLock { ($0.isStopped, $0.isCancelled) = (true, true) } }

  func stop() async -> [String] {
    await abort()
    cancel()
    await removeClusters(keepingLast: false)
    return state.withLock { exchange(&$0.left, with: []) }
  }

  func discard(_ directory: String) async {
    note(left: await settings.scratch?.healAndRemove(directory) ?? [])
  }

  private func abort() async {
    let (shared, system, hosts) = state.withLock { state in
      state.isAborted = true
      return (state.shared, state.system, state.hosts)
    }
    await shared.end()
    note(left: await (system?.stop() ?? []) + shared.takeLeft())
    await hosts?.close()
    // Only now, so that a concurrent call also waits for the nodes to stop.
    state.withLock { ($0.system, $0.hosts) = (nil, nil) }
  }

  /// Stops the cluster and undoes what a failed run left behind. The next run boots another.
  package func releaseCluster() async {
    await abort()
    if let path = state.withLock({ $0.directory }) { note(left: await AbandonedRun.heal(path)) }
    await removeClusters(keepingLast: false)
    state.withLock { state in
      if !state.isStopped {
        (state.shared, state.isAborted) = (SharedCluster(settings.reuse), false)
      }
    }
  }

  private func removeClusters(keepingLast: Bool) async {
    let stopped = state.withLock { state -> [String] in
      let stopped = Array(state.clusters.dropLast(keepingLast ? 1 : 0))
      state.clusters.removeFirst(stopped.count)
      return stopped
    }
    for path in stopped { await discard(path) }
  }

  private func note(left: [String]) {
    state.withLock { state in
      for text in left where !state.left.contains(text) { state.left.append(text) }
    }
  }
}
