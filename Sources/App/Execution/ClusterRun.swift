import RunFiles
import Healing
package import Planning
import Program
import CanonicalJSON
import Clients
import Environment
package import Harness
package import Hosts
import Judging
import Locks
import NIOCore
import NIOPosix
package import Running
import Operations
import Store
package import SystemControl

/// Records one run on real nodes: boots a cluster, runs the control and the plan on it, and stops
/// it.
package struct ClusterRun: Sendable {
  private let spec: RunSpec
  /// Where the run's directory is to be made.
  private let base: String
  /// The command that does the same again.
  private let reproduce: String
  /// Makes the system; called once the run's directory and its undo journal exist.
  private let makeSystem: SystemFactory

  /// Nil if the cluster boots without waiting for others.
  var bootGate: BootGate?
  var monitor = HostMonitor([])
  /// The time in the last run ID of this process.
  private static let lastTokenTime = Lock<Int64>(0)

  private var plan: TestPlan { spec.plan }

  package init(
    _ spec: RunSpec, base: String, reproduce: String, makeSystem: @escaping SystemFactory
  ) {
    self.spec = spec
    self.base = base
    self.reproduce = reproduce
    self.makeSystem = makeSystem
  }

  /// `tell` receives the progress, from any thread. The run's directory stays, also when this
  /// throws.
  package func record(tell: @escaping @Sendable (RunProgress) -> Void) async throws -> RecordedRun {
    let clock = MonotonicClock()
    let lifetime = try RunLength(spec.plans).relayLifetime()
    let (directory, stages) = try await prepare(withControl: true, tell: tell)
    let system = try await make(in: directory, relayLifetime: lifetime)
    tell(.system(system))
    let finished: [RecordedStage]
    do {
      tell(.boot)
      try await start(system)
      finished = try await run(stages, on: system, tell: tell)
    } catch {
      let cause = await monitor.cause(of: error)
      tell(.teardown)
      let left = await stop(system)
      throw ClusterRunFailure(cause: cause, directory: directory.path, left: left)
    }
    var recording = RecordedRun(stages: finished, reproduce: reproduce)
    await recording.checkBeforeTeardown(of: system)
    tell(.teardown)
    recording.leftovers = await stop(system).map { RunWarning(.leftovers, $0) }
    recording.duration = clock.now() - .zero
    return recording
  }

  /// The same on a cluster that other runs use before and after; the control is run only if the
  /// cluster has had none of this workload, or `shared` needs it for `expectation`.
  func record(
    on shared: SharedCluster, expecting expectation: Expectation?,
    tell: @escaping @Sendable (RunProgress) -> Void
  ) async throws -> RecordedRun {
    let clock = MonotonicClock()
    let standing = await shared.fitting(spec)
    let hasControl = plan.allGroups.allSatisfy {
      standing?.controlled.contains($0.workload) == true
    }
    var (directory, stages) = try await prepare(
      withControl: !hasControl || shared.repeatsControl(for: expectation), tell: tell)
    do {
      let cluster = if let standing { standing } else { try await boot(shared, tell: tell) }
      for place in stages.indices {
        stages[place].settings = [
          Setting(SharedCluster.settingName, cluster.directory),
          Setting("earlier runs in the cluster", "\(cluster.runs)"),
        ]
      }
      let finished = try await run(stages, on: cluster.system, tell: tell)
      // Nodes that were being ended under it say nothing of the broker.
      if await shared.isOver { throw CancellationError() }
      var recording = RecordedRun(
        stages: finished, reproduce: reproduce, duration: clock.now() - .zero, sharedCluster: shared
      )
      await recording.checkBeforeTeardown(of: cluster.system)
      return recording
    } catch {
      await shared.handOn(after: [], in: directory, result: nil)
      throw error as? ClusterRunFailure
        ?? ClusterRunFailure(cause: error, directory: directory.path, left: [])
    }
  }

  private func boot(
    _ shared: SharedCluster, tell: (RunProgress) -> Void
  ) async throws -> SharedCluster.Standing {
    let lifetime = try shared.reuse.seriesLifetime ?? RunLength(spec.plans).relayLifetime()
    let directory = try makeDirectory(named: "cluster")
    let cluster = SharedCluster.Standing(
      system: try await make(in: directory, relayLifetime: lifetime), spec: spec,
      directory: directory.path, lifetime: lifetime)
    try await shared.adopt(cluster)
    tell(.clusterDirectory(directory.path))
    tell(.boot)
    try await start(cluster.system)
    return cluster
  }

  private func start(_ system: any SystemControl.System) async throws {
    try await bootGate?.enter()
    defer { bootGate?.leave() }
    monitor.attach(system)
    try await monitor.guarding { try await system.start() }
  }

  /// Returns what is left. A failed host is the one cause of all that.
  private func stop(_ system: any SystemControl.System) async -> [String] {
    let left = await system.stop()
    guard !left.isEmpty, monitor.failure != nil else { return left }
    return ["the next run or stoat heal --hosts removes what is left: " + left[0]]
  }

  /// A run ID. Concurrent runs of one seed must not get the same, however coarse the clock is.
  private func makeToken() -> String {
    let time = Self.lastTokenTime.withLock { last -> Int64 in
      last = max(last + 1, WallClock.unixNanoseconds())
      return last
    }
    return "stoat-\(time)-\(String(plan.seed, radix: 16))"
  }

  func makeDirectory(named name: String) throws -> RunDirectory {
    try RunDirectory.create(
      under: base, name: name, seed: plan.seed,
      unixSeconds: Int(WallClock.unixNanoseconds() / 1_000_000_000))
  }

  /// Makes the run's directory, with the spec and the plans in it.
  private func prepare(
    withControl: Bool, tell: (RunProgress) -> Void
  ) async throws -> (RunDirectory, [RunStage]) {
    let directory = try makeDirectory(named: plan.name)
    tell(.directory(directory.path))
    let machine = HostsAtHand.controller
    let surroundings = await onOwnThread { Surroundings(of: machine, directory: directory.path) }
    try directory.write(Array(spec.json.text(pretty: true).utf8), to: directory.spec)
    var places = [(plan, directory)]
    if withControl, let control = spec.control {
      places.insert((control, try RunDirectory.nested(in: directory, name: "control")), at: 0)
    }
    let stages = try places.map { plan, directory in
      try directory.write(Array(plan.canonicalText.utf8), to: directory.plan)
      return RunStage(
        plan: plan, directory: directory, machine: machine, client: spec.system.client,
        surroundings: surroundings, monitor: monitor)
    }
    return (directory, stages)
  }

  func make(
    in directory: RunDirectory, relayLifetime: Duration
  ) async throws -> any SystemControl.System {
    let request = SystemRequest(
      cluster: plan.cluster, directory: directory.path,
      journal: UndoLog(try JournalFile(directory.undo)),
      token: makeToken(),
      relayLifetime: relayLifetime)
    do {
      return try await makeSystem(request)
    } catch {
      throw ClusterRunFailure(
        cause: await monitor.cause(of: error), directory: request.directory, left: [])
    }
  }

  private func run(
    _ stages: [RunStage], on system: any SystemControl.System,
    tell: @escaping @Sendable (RunProgress) -> Void
  ) async throws -> [RecordedStage] {
    let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
    var finished: [RecordedStage] = []
    do {
      for stage in stages {
        tell(.run(stage.plan))
        let recorded = try await stage.execute(on: system, loop: group.next()) { signal in
          monitor.observe(signal)
          tell(.signal(signal))
        }
        finished.append(recorded)
        if finished.count < stages.count { await recorded.saveStatesOfFailures(in: system) }
      }
    } catch {
      try? await group.shutdownGracefully()
      throw error
    }
    try await group.shutdownGracefully()
    return finished
  }
}

/// What a system needs to be made.
package struct SystemRequest: Sendable {
  /// What the plan fixes about it.
  package var cluster: ClusterPlan
  /// The directory of the run.
  package var directory: String
  /// Where undos go.
  package var journal: any UndoJournal
  /// What marks every process that the run starts.
  package var token: String
  /// How long the relay has to live.
  package var relayLifetime: Duration

  /// A request.
  package init(
    cluster: ClusterPlan, directory: String, journal: any UndoJournal, token: String,
    relayLifetime: Duration
  ) {
    self.cluster = cluster
    self.directory = directory
    self.journal = journal
    self.token = token
    self.relayLifetime = relayLifetime
  }
}

/// What happens during a run.
package enum RunProgress: Sendable {
  /// The run's directory was made.
  case directory(String)
  /// The directory of a cluster that several runs share was made.
  case clusterDirectory(String)
  /// The system was made; it has to be stopped if the program ends early.
  case system(any SystemControl.System)
  /// The cluster boots.
  case boot
  /// A run of this plan begins.
  case run(TestPlan)
  /// Something happened in the run.
  case signal(RunSignal)
  /// The cluster is ended.
  case teardown
  /// The histories are checked.
  case check
}

/// A run that ended without a result.
package struct ClusterRunFailure: ExitStatusError, CustomStringConvertible {
  package var exitStatus: Int32 { CommandFailure(cause).status }
  /// What went wrong.
  package var cause: any Error
  /// The run's directory, which stays.
  package var directory: String
  /// What could not be ended.
  package var left: [String]

  /// For people.
  package var description: String {
    let rest = left.isEmpty ? "" : "; not cleaned up: \(left.joined(separator: ", "))"
    let prefix = cause is HostFailure ? "the test could not run: " : ""
    return "\(prefix)\(cause) (the run's files are in \(directory)\(rest))"
  }
}
