import Environment
import Execution
import Harness
import Hosts
import Locks
import NIOPosix
import Planning
import Procedures
import Program
import Store
import SystemControl
import Systems

/// Makes the runs of a rehearsal, each on new clusters, and writes its directory.
package final class Rehearser: Sendable {
  /// Its progress.
  package enum Event: Sendable {
    /// A run begins to boot. They count from 1.
    case run(Int, of: Int, title: String)
    case step(String)
    case ended(RehearsalResult.Run)
    /// These items of `--inject` get no run.
    case outOfBudget([String])
  }

  package let files: RehearsalFiles
  private let plan: RehearsalPlan
  private let pool: RunPool
  private let observe: @Sendable (Event) -> Void
  private let result: Lock<RehearsalResult>

  /// Makes its directory under `runsDirectory`. `command` repeats it.
  package init(
    _ plan: RehearsalPlan, runsDirectory: String, command: String,
    observe: @escaping @Sendable (Event) -> Void
  ) throws {
    try OpenFileLimit.raise(to: 8 * (plan.load?.queues.count ?? 0) + 512, for: "this rehearsal")
    let directory = try RunDirectory.create(
      under: Paths.absolute(runsDirectory), name: "rehearsal-" + plan.procedure.route.rawValue,
      seed: 1, unixSeconds: Int(WallClock.unixNanoseconds() / 1_000_000_000))
    (self.plan, self.observe, files) = (plan, observe, RehearsalFiles(directory))
    pool = RunPool(size: 2, runsDirectory: directory.path)
    result = Lock(RehearsalResult(plan, command: command))
    try files.writeProcedures(of: plan)
    try files.write(result.withLock { $0 }, of: plan, isFinal: false)
  }

  /// Makes no run with settings that a version rejects, and no further one after the run without
  /// a fault has failed, or once the budget is spent. Throws if the first could not be made.
  package func run() async throws -> RehearsalResult {
    let injections = [nil] + plan.injections.map(Optional.some)
    let clock = MonotonicClock()
    for (index, injection) in injections.enumerated() where plan.settingsCheck.rejections.isEmpty {
      if let budget = plan.input.budget, index > 0, clock.now() - .zero >= budget {
        observe(.outOfBudget(plan.injections.dropFirst(index - 1).map(\.description)))
        break
      }
      let name = "run-\(index + 1)"
      observe(.run(index + 1, of: injections.count, title: injection?.description ?? "no faults"))
      try await record(name, with: injection)
      if pool.isStopped { throw CancellationError() }
      let run = RehearsalResult.Run(
        name: name, injection: injection?.description,
        account: try files.account(of: name, by: .current))
      result.withLock { $0.runs.append(run) }
      try files.write(result.withLock { $0 }, of: plan, isFinal: false)
      observe(.ended(run))
      if injection == nil, run.account.verdict != .valid { break }
    }
    return try conclude()
  }

  /// Writes the runbook with the runs that have ended.
  @discardableResult
  package func conclude() throws -> RehearsalResult {
    let current = result.withLock { $0 }
    try files.write(current, of: plan, isFinal: true)
    return current
  }

  /// Stops the clusters. Returns what could not be stopped.
  package func stop() async -> [String] { await pool.stop() }

  package var isStopped: Bool { pool.isStopped }

  /// A run that fails after its first step keeps its history, which says why.
  private func record(_ name: String, with injection: Injection?) async throws {
    let directory = RunDirectory(existing: files.path(name))
    try Paths.makeDirectory(directory.path)
    let hasBegun = Lock(false)
    let report: @Sendable (Event) -> Void = { [observe] event in
      hasBegun.withLock { $0 = true }
      observe(event)
    }
    func execute(on old: any SystemControl.System, _ new: (any SystemControl.System)?) async throws
    {
      guard let old = old as? RabbitMQSystem else {
        throw SystemFailure(.failed, "the nodes are not RabbitMQ")
      }
      do {
        try await RehearsalRun.record(
          plan, injection: injection, on: RehearsalClusters(old: old, new: new as? RabbitMQSystem),
          script: files.testedScript, in: directory,
          loop: MultiThreadedEventLoopGroup.singleton.next(), observe: report)
      } catch  where hasBegun.withLock({ $0 }) {}
    }
    try await pool.workers[0].withCluster(of: plan.old, named: name + "-old") { old in
      guard let spec = plan.new else { return try await execute(on: old, nil) }
      try await pool.workers[1].withCluster(of: spec, named: name + "-new") {
        try await execute(on: old, $0)
      }
    }
  }
}
