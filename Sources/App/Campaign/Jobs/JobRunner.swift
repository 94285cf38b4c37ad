package import Broker
import BrokerServer
import Environment
package import Harness
import Hosts
import Judging
import Locks
import RemoteHosts
import Simulator
import Store
import Workloads

/// Executes specs, one at a time: reaches the hosts, runs the plans, checks the histories and
/// writes the run directory. It never prints and never ends the process.
package final class JobRunner: Sendable {
  /// What the runner reports while it works, from any thread.
  package enum Event: Sendable {
    /// The plan will probably not do what its author means.
    case warning(String)
    /// The run of this plan is about to boot.
    case began(TestPlan)
    case progress(ComparisonSignal)
    /// The run is over, with or without a result.
    case ended
  }

  /// What `stop` has to end.
  private struct State: Sendable {
    var system: (any Harness.System)?
    var hosts: ReachedHosts?
    var isStopped = false
  }

  private let runsDirectory: String
  private let shared: SharedCluster?
  private let bootGate: BootGate?
  private let observe: @Sendable (Event) -> Void
  private let state = Lock(State())

  /// With `shared`, runs reuse one cluster, which lives until `stop`. Runners that work side by
  /// side in one directory have a `bootGate` in common, and do not write the link `latest`.
  package init(
    runsDirectory: String, shared: SharedCluster? = nil, bootGate: BootGate? = nil,
    observe: @escaping @Sendable (Event) -> Void = { _ in }
  ) {
    self.runsDirectory = Paths.absolute(runsDirectory)
    self.shared = shared
    self.bootGate = bootGate
    self.observe = observe
  }

  package var isStopped: Bool { state.withLock { $0.isStopped } }

  /// Runs a job on any system. Throws `CancellationError` if `stop` is called before it is judged.
  /// `onDirectory` gets the path of the run directory as soon as that exists.
  package func run(
    _ job: Job, onDirectory: @escaping @Sendable (String) -> Void = { _ in }
  ) async throws -> Job.Outcome {
    if isStopped { throw CancellationError() }
    let job = try Self.adapted(job)
    let doubts = ScheduleDoubts(job.spec.plan).sentences
    for doubt in doubts { observe(.warning(doubt)) }
    if job.spec.system.broker != .simulated { try Self.ensureDescriptors(for: job.spec.plans) }
    let hosts = try await job.spec.system.hosts?.reach()
    guard adopt({ $0.hosts = hosts }) else {
      await hosts?.close()
      throw CancellationError()
    }
    let comparison: Result<CompareResult, any Error>
    do {
      comparison = .success(try await compare(job, on: hosts, onDirectory: onDirectory))
    } catch {
      comparison = .failure(error)
    }
    // Nodes that were stopped under the run say nothing about the broker.
    if isStopped { throw CancellationError() }
    state.withLock { ($0.system, $0.hosts) = (nil, nil) }
    await hosts?.close()

    var result = try comparison.get()
    result.setOrigin(plan: job.spec.plan, control: job.spec.control, spec: job.spec)
    result.run.environment += job.settings
    if let command = job.reproduceFromDirectory?(result.run.identity.directory) {
      result.run.reproduce = command
    }
    let decision = job.expectation == nil ? job.scenarioExpectation?.decide(result) : nil
    result.expectation = job.expectation ?? decision?.expectation
    result.run.warnings += doubts.map { RunWarning(.other, $0) }
    let (files, error) = await onOwnThread { [result] in ResultFiles(result).write() }
    if let error { result.run.warnings.append(RunWarning(.historyWrite, error)) }
    do throws(StoreError) {
      let directory = RunDirectory(existing: result.run.identity.directory)
      if bootGate == nil { try LatestLink.update(to: directory) }
    } catch {
      observe(.warning(error.description))
    }
    return Job.Outcome(
      result: result, files: files, writeError: error, remark: decision?.remark,
      isExpectationExplicit: job.expectation != nil)
  }

  /// Ends all that the runner has started, also in the middle of a job, and refuses further jobs.
  /// Returns what could not be ended.
  package func stop() async -> [String] {
    let (system, hosts) = state.withLock { state in
      state.isStopped = true
      return (state.system, state.hosts)
    }
    await shared?.end()
    let left = await (system?.stop() ?? []) + (shared?.takeLeft() ?? [])
    await hosts?.close()
    return left
  }

  private func compare(
    _ job: Job, on hosts: ReachedHosts?, onDirectory: @escaping @Sendable (String) -> Void
  ) async throws -> CompareResult {
    let spec = job.spec
    if spec.system.broker == .simulated { return try await record(job, onDirectory: onDirectory) }
    try await spec.system.check(spec.plan, on: hosts)
    let factory = try await spec.system.factory(on: hosts, for: spec.plan)
    let cluster = shared?.serves(spec.system) == true ? shared : nil
    var comparison = Comparison(spec, base: runsDirectory, reproduce: job.reproduce) { request in
      let system = try await factory(request)
      // A shared cluster ends its own system.
      if cluster != nil || self.adopt({ $0.system = system }) { return system }
      _ = await system.stop()
      throw CancellationError()
    }
    if spec.system.isLocalRabbitMQ { comparison.bootGate = bootGate }
    observe(.began(spec.plan))
    defer { observe(.ended) }
    let tell: @Sendable (ComparisonSignal) -> Void = { signal in
      if case .directory(let path) = signal { onDirectory(path) }
      self.observe(.progress(signal))
    }
    guard let cluster else { return try await comparison.run(tell: tell) }
    let expectation = job.expectation ?? job.scenarioExpectation?.expectation
    return try await comparison.run(on: cluster, expecting: expectation, tell: tell)
  }

  /// The job as its system runs it; throws if the simulator cannot.
  private static func adapted(_ job: Job) throws -> Job {
    guard job.spec.system.broker == .simulated else { return job }
    try job.spec.system.checkSimulator(for: job.spec.plan)
    var adapted = job
    adapted.spec = job.spec.adaptedToSimulator
    return adapted
  }

  private func record(
    _ job: Job, onDirectory: @Sendable (String) -> Void
  ) async throws -> CompareResult {
    let directory = try SimulatedRunDirectory(job.spec, under: runsDirectory)
    observe(.began(job.spec.plan))
    defer { observe(.ended) }
    onDirectory(directory.path)
    observe(.progress(.directory(directory.path)))
    let reproduce = job.reproduceFromDirectory?(directory.path) ?? job.reproduce
    return try await onOwnThread { try directory.run(reproduce: reproduce) }
  }

  /// Records something that `stop` has to end; false if `stop` came first.
  private func adopt(_ record: (inout State) -> Void) -> Bool {
    state.withLock { state in
      if !state.isStopped { record(&state) }
      return !state.isStopped
    }
  }

  /// Runs a spec in the simulator, on a thread of its own. Any number may run at the same time.
  package static func simulate(_ spec: RunSpec) async throws -> SeedTrial {
    let adapted = spec.adaptedToSimulator
    let settings = try adapted.simulationSettings()
    return try await onOwnThread { try SeedTrial(adapted.plan, settings: settings) }
  }

  /// Raises the limit of open files for these plans. The relay needs two for each connection of a
  /// client or between nodes; the controller one for each client, and pipes to query the nodes.
  package static func ensureDescriptors(
    for plans: [TestPlan], called name: String = "this plan", concurrentRuns: Int = 1
  ) throws {
    var most = 0
    for plan in plans {
      guard let clients = plan.clients?.count else { continue }
      let nodes = plan.cluster.nodes
      most = max(most, clients + 16 * nodes + 128, 2 * clients + 4 * nodes * nodes + 64)
    }
    try OpenFileLimit.raise(to: most * concurrentRuns, for: name)
  }
}

extension PlantedBugs {
  /// Throws if a name is unknown.
  package init(names: [String]) throws {
    self = []
    for name in names {
      insert(try known("planted bug", name, among: Self.allNames) { PlantedBugs(named: $0) })
    }
  }
}
