import Campaign
import Environment
import Judging

/// Executes a night's jobs, one at a time.
protocol JobWorker: Sendable {
  /// Throws `CancellationError` after `stop`, and `DamagedRun` instead of a doubtful verdict.
  func run(
    _ job: Job, onDirectory: @escaping @Sendable (String) -> Void
  ) async throws -> JudgedRun
  /// Whether a cluster is waiting for the next job.
  func hasCluster() async -> Bool
  /// Returns what could not be stopped.
  func stop() async -> [String]
}

/// What a finished run adds to its record.
struct JudgedRun: Sendable {
  var outcome: RunOutcome
  var clusterDirectory: String?
}

/// A run whose files could not all be written.
struct DamagedRun: Error, CustomStringConvertible {
  var description: String
}

extension JudgedRun {
  /// Throws `DamagedRun` if part of the history is missing.
  init(_ result: CompareResult, of job: Job) throws {
    let warnings = result.run.warnings + (result.control?.warnings ?? [])
    if let damage = warnings.first(where: { $0.kind == .historyWrite }) {
      throw DamagedRun(description: damage.text)
    }
    self.init(
      outcome: RunOutcome(result, isExpectationExplicit: job.expectation != nil),
      clusterDirectory: result.clusterDirectory?.lastPathName)
  }
}

/// A worker on real nodes, which reuses a healthy local RabbitMQ cluster.
struct ClusterWorker: JobWorker {
  private let cluster: SharedCluster
  private let runner: JobRunner

  init(runsDirectory: String, bootGate: BootGate, warn: @escaping @Sendable (String) -> Void) {
    let cluster = SharedCluster.whileHealthy()
    self.cluster = cluster
    runner = JobRunner(runsDirectory: runsDirectory, shared: cluster, bootGate: bootGate) { event in
      if case .warning(let text) = event { warn(text) }
    }
  }

  func run(
    _ job: Job, onDirectory: @escaping @Sendable (String) -> Void
  ) async throws -> JudgedRun {
    // A report that could not be written is among the result's warnings.
    let outcome = try await runner.run(job, onDirectory: onDirectory)
    return try JudgedRun(outcome.result, of: job)
  }

  func hasCluster() async -> Bool { await cluster.isRunning }

  func stop() async -> [String] { await runner.stop() }
}
