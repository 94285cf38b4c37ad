import Workloads
package import Program
package import Harness
import Hosts
import Judging
import Management

/// Executes the runs of every command. Its workers own the clusters, their reuse, timeouts and
/// clean-up; a command only chooses what runs next. It never prints and never ends the process.
package final class RunPool: Sendable {
  /// What workers report, from any thread.
  package enum Event: Sendable {
    /// Such as that the plan will probably not do what its author means.
    case warning(String)
    /// The run of this plan is about to boot.
    case began(TestPlan)
    case progress(RunProgress)
    /// The run is over, with or without a result.
    case ended
  }

  /// What the workers have in common.
  struct Settings: Sendable {
    let runsDirectory: String
    let reuse: ClusterReuse
    let scratch: ScratchRuns?
    let linksLatest: Bool
    let observe: @Sendable (Event) -> Void
    let leases: HostLeases
    let bootGate = BootGate()
  }

  package let workers: [RunWorker]
  private let leases: HostLeases

  /// With `scratch`, the directories of shared clusters are removed, and failed runs are healed.
  /// With `linksLatest`, the link `latest` follows the finished runs. With `holdsHosts`, remote
  /// hosts stay locked until `stop`.
  package init(
    size: Int = 1, runsDirectory: String, reuse: ClusterReuse = .never, scratch: ScratchRuns? = nil,
    linksLatest: Bool = false, holdsHosts: Bool = false,
    observe: @escaping @Sendable (Event) -> Void = { _ in }
  ) {
    precondition(size >= 1, "a pool has a worker")
    leases = HostLeases(holds: holdsHosts)
    let settings = Settings(
      runsDirectory: Paths.absolute(runsDirectory), reuse: reuse, scratch: scratch,
      linksLatest: linksLatest,
      observe: observe, leases: leases)
    workers = (0..<size).map { RunWorker(index: $0, settings) }
  }

  package var size: Int { workers.count }
  package var isStopped: Bool { workers[0].isStopped }

  /// Why no pool of this process starts another run: a fault command may have reached another
  /// cluster, or an attached cluster could not be restored. Its status is the least exit code.
  package static var halt: CommandFailure? {
    FaultInterlock.ofProcess.trip.map {
      CommandFailure($0 == .failedRepair ? ExitStatus.failure : ExitStatus.unknown, $0.description)
    }
  }

  /// Keeps the workers busy until `next` has nothing for any of them and none is running. A worker
  /// that got nothing is offered again after each `finish`. The two are never called concurrently.
  package func run<Outcome: Sendable>(
    next: (RunWorker) -> (@Sendable () async -> Outcome)?, finish: (Outcome) async -> Void
  ) async {
    await withTaskGroup(of: (RunWorker, Outcome).self) { group in
      var idle = workers
      while true {
        for worker in idle where !isStopped && Self.halt == nil {
          guard let run = next(worker) else { continue }
          idle.removeAll { $0 === worker }
          group.addTask { (worker, await run()) }
        }
        guard let (worker, outcome) = await group.next() else { return }
        // It may have a cluster that the next run can use.
        idle.insert(worker, at: 0)
        await finish(outcome)
      }
    }
  }

  /// Makes the current runs end soon, and refuses further ones.
  package func cancel() {
    for worker in workers { worker.cancel() }
  }

  /// Stops all clusters, also in the middle of a run, and refuses further runs. Returns what could
  /// not be stopped or undone.
  package func stop() async -> [String] {
    for worker in workers { worker.refuseRuns() }
    let left = await withTaskGroup(of: [String].self) { group in
      for worker in workers { group.addTask { await worker.stop() } }
      return await group.reduce([], +)
    }
    return await left + leases.end()
  }

  /// Deletes the directory of a scratch run, unless `stoat heal` may need it.
  package func discard(_ directory: String?) async {
    if let directory { await workers[0].discard(directory) }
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
