import Environment
import Glibc
package import Harness
import Judging
import Store

/// One cluster for run after run, each with fresh queues.
///
/// A run hands it on only if it was valid without a warning and has undone all that it did; after
/// any other the cluster is ended, and the next run boots another one. A cluster has a directory
/// beside those of its runs, with the logs of its nodes and the undos for `stoat heal`.
package actor SharedCluster {
  /// A cluster that was made and not ended.
  struct Standing: Sendable {
    var system: any Harness.System
    var plan: ClusterPlan
    var directory: String
    /// How many runs it has behind it.
    var runs = 0
    /// The workloads that have had their control in it.
    var controlled: [WorkloadPlan] = []
  }

  /// How long its relay has to live.
  nonisolated let relayLifetime: Duration
  private var standing: Standing?
  /// Whether it was ended for good.
  package private(set) var isOver = false
  /// What could not be ended.
  private var left: [String] = []

  /// No cluster yet, for runs of these plans. Throws if no relay lives so long.
  package init(for plans: [TestPlan]) throws(RunTooLong) {
    relayLifetime = try RunLength(plans).relayLifetime()
  }

  /// The cluster that stands, if it is one for this plan; another is ended.
  func fitting(_ plan: ClusterPlan) async -> Standing? {
    if standing?.plan.hasSameNodes(as: plan) != true { await takeDown() }
    return standing
  }

  /// Takes a cluster over that is about to boot; throws after `end`.
  func adopt(_ cluster: Standing) throws(CancellationError) {
    if isOver { throw CancellationError() }
    standing = cluster
  }

  /// Makes the cluster ready for the next run, or ends it; then the run, which somebody will want
  /// to look into, gets the logs of the nodes. `result` is nil if the run came to none.
  func handOn(after plans: [TestPlan], in run: RunDirectory, result: CompareResult?) async {
    let leavesTraces = plans.contains { plan in
      !ScheduleDoubts(plan).sentences.isEmpty
        || plan.schedule.steps.contains { $0.fault.kind == .upgrade }
    }
    guard let result, result.verdict == .valid, result.run.warnings.isEmpty, !leavesTraces,
      let system = standing?.system as? any QueueRemoval,
      (try? await system.remove(plans.flatMap(\.queues))) != nil
    else {
      guard let directory = standing?.directory else { return }
      await takeDown()
      return Self.linkLogs(of: RunDirectory(existing: directory), into: run)
    }
    standing?.runs += 1
    if result.control != nil { standing?.controlled += plans.map(\.workload) }
  }

  /// What cannot be linked is still where the run's environment says.
  private static func linkLogs(of cluster: RunDirectory, into run: RunDirectory) {
    for path in RunManifest.files(in: cluster) {
      let folders = path.fields(separatedBy: "/").dropLast()
      guard folders.last == "logs" else { continue }
      try? RunDirectory.makeDirectories("\(run.path)/\(folders.joined(separator: "/"))")
      _ = link("\(cluster.path)/\(path)", "\(run.path)/\(path)")
    }
  }

  /// What could not be ended since the last call, for people.
  package func takeLeft() -> [String] {
    defer { left = [] }
    return left
  }

  /// Ends the cluster for good.
  package func end() async {
    isOver = true
    await takeDown()
  }

  private func takeDown() async {
    let rest = await standing?.system.stop() ?? []
    left += rest
    standing = nil
  }
}
