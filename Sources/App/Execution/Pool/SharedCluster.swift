package import Planning
import Environment
package import Harness
package import Judging
import Operations
import Store
import SystemControl

/// When consecutive runs of a worker share a cluster. Each must be free of warnings and have undone
/// its faults.
package struct ClusterReuse: Sendable {
  /// Runs on other systems get their own clusters.
  package var serves: @Sendable (SystemSpec) -> Bool
  /// How long the relay of a series has to live.
  var seriesLifetime: Duration?

  package static let never = ClusterReuse(serves: { _ in false })
  /// Also after expected violations, as long as it passes `HealthProbe` and its relay lives.
  package static let whileHealthy = ClusterReuse(serves: \.isReusable)

  /// After the valid runs of these plans. Throws if no relay lives long enough for all.
  package static func series(_ plans: [TestPlan]) throws(RunTooLong) -> ClusterReuse {
    ClusterReuse(serves: { _ in true }, seriesLifetime: try RunLength(plans).relayLifetime())
  }
}

/// One cluster for consecutive runs, each with fresh queues.
///
/// If a run leaves the cluster unfit for the next one, it is stopped, and the next run boots
/// another. A cluster has a directory beside those of its runs, with the logs of its nodes and the
/// undo journal for `stoat heal`.
actor SharedCluster {
  /// A cluster that was made and not ended.
  struct Standing: Sendable {
    var system: any SystemControl.System
    /// The spec of the run that booted it.
    var spec: RunSpec
    var directory: String
    /// How long its relay lives, by `clock`.
    var lifetime: Duration
    let clock = MonotonicClock()
    /// How many runs it has behind it.
    var runs = 0
    /// The workloads that have had their control in it.
    var controlled: [WorkloadPlan] = []
    var logs = ClusterLogs()
  }

  /// The setting in a run's environment that names the cluster's directory.
  static let settingName = "shared cluster"

  nonisolated let reuse: ClusterReuse
  private var standing: Standing?
  /// Whether it was ended for good.
  private(set) var isOver = false
  /// What could not be ended.
  private var left: [String] = []

  init(_ reuse: ClusterReuse) { self.reuse = reuse }

  var isRunning: Bool { standing != nil }
  private nonisolated var probesHealth: Bool { reuse.seriesLifetime == nil }

  /// Whether a run needs a control of its own, although the cluster has had one.
  nonisolated func repeatsControl(for expectation: Expectation?) -> Bool {
    guard probesHealth, let expectation else { return false }
    return expectation.terms.contains { $0.subject == .control }
  }

  /// The running cluster, if it can serve this spec; otherwise it is stopped.
  func fitting(_ spec: RunSpec) async -> Standing? {
    guard let cluster = standing else { return nil }
    // The file system for disk faults can only be mounted before a node boots.
    var fits = cluster.spec.hasSameCluster(as: spec) && !spec.plan.schedule.needsFaultFileSystem
    if fits, probesHealth {
      let age: Duration = cluster.clock.now() - Instant.zero
      fits = age + RunLength(spec.plans).longest < cluster.lifetime
      // It may have been idle for long.
      if fits { fits = await HealthProbe(system: cluster.system).passes() }
    }
    if !fits { await takeDown() }
    return standing
  }

  /// Takes a cluster over that is about to boot; throws after `end`.
  func adopt(_ cluster: Standing) throws(CancellationError) {
    if isOver { throw CancellationError() }
    standing = cluster
  }

  /// Makes the cluster ready for the next run, or stops it and gives the run the logs of the nodes.
  /// `result` is nil if the run ended in an error.
  func handOn(
    after plans: [TestPlan], in run: RunDirectory, result: CompareResult?,
    expecting expectation: Expectation? = nil
  ) async {
    guard var cluster = standing else { return }
    let directory = RunDirectory(existing: cluster.directory)
    guard let result, allowsReuse(after: plans, result: result, expectation: expectation),
      await reset(cluster.system, queues: plans.flatMap(\.queues)),
      !probesHealth || cluster.logs.copyNewLines(of: directory, into: run)
    else {
      await takeDown()
      return ClusterLogs.link(of: directory, into: run)
    }
    cluster.runs += 1
    if result.control != nil { cluster.controlled += plans.flatMap(\.allGroups).map(\.workload) }
    if standing != nil { standing = cluster }
  }

  private func allowsReuse(
    after plans: [TestPlan], result: CompareResult, expectation: Expectation?
  ) -> Bool {
    let leavesTraces = plans.contains { plan in
      !ScheduleDoubts(plan).sentences.isEmpty
        || plan.schedule.needsFaultFileSystem
        || plan.schedule.steps.contains { $0.fault.kind.changesClusterForGood }
    }
    guard result.run.warnings.isEmpty, !leavesTraces else { return false }
    guard probesHealth else { return result.verdict == .valid }
    // The probe reads only what was logged after the control.
    let events = result.control?.timeline.brokerEvents ?? []
    if events.contains(where: { $0.event.kind == .logged }) { return false }
    return result.verdict == .valid || expectation?.accounts(for: result) == true
  }

  /// Deletes the queues. Their policies are replaced when the next run prepares its own.
  private func reset(_ system: any SystemControl.System, queues: [QueuePlan]) async -> Bool {
    guard let removal = system as? any QueueRemoval, (try? await removal.remove(queues)) != nil
    else { return false }
    guard probesHealth else { return true }
    return await HealthProbe(system: system).passes(without: queues.map(\.name))
  }

  /// What could not be ended since the last call, for people.
  func takeLeft() -> [String] { exchange(&left, with: []) }

  /// Ends the cluster for good.
  func end() async {
    isOver = true
    await takeDown()
  }

  func takeDown() async {
    let rest = await standing?.system.stop() ?? []
    left += rest
    standing = nil
  }
}

extension SystemSpec {
  /// Whether `ClusterReuse.whileHealthy` keeps such a cluster. Kept databases belong to one run,
  /// and an idle cluster must not occupy addresses that another run asks for.
  package var isReusable: Bool { isLocalRabbitMQ && !keepsData && netOctet == nil }
}

extension RunSpec {
  /// Whether both boot the same cluster.
  package func hasSameCluster(as other: RunSpec) -> Bool {
    system == other.system && plan.cluster.hasSameNodes(as: other.plan.cluster)
      && plan.schedule.needsFaultFileSystem == other.plan.schedule.needsFaultFileSystem
      && plan.schedule.changesClocks == other.plan.schedule.changesClocks
      && plan.hasStreams == other.plan.hasStreams
      && plan.mayDeclareTransientQueues == other.plan.mayDeclareTransientQueues
      && plan.schedule.disordersPackets == other.plan.schedule.disordersPackets
  }
}

extension CompareResult {
  /// The directory of the shared cluster on which the run took place; nil if it had its own.
  package var clusterDirectory: String? {
    run.setting(SharedCluster.settingName)
  }
}
