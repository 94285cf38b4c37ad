import Diagnosis
import Capabilities
import Coverage
import Execution
import Planning
import Program
import Environment
import Harness
import Hosts
import Judging
import Locks
import Scenarios
import Store

/// One run of a draft, without a control run. An error or a timeout becomes part of its result.
struct DraftRun: Sendable {
  /// The default time for boot, recovery, drain and checking.
  static let grace = Duration.seconds(600)

  var draft: ScenarioDraft
  var seed: UInt64
  var system: SystemSpec
  var overrides = PlanOverrides()
  var timeout: Duration?
  /// Whether even a simulated run writes a run directory.
  var isRecorded = false

  func result(on worker: RunWorker) async -> DraftResult {
    let clock = MonotonicClock()
    let directory = Lock<String?>(nil)
    var result: DraftResult
    do {
      let spec = try overrides.spec(of: draft, seed: seed, on: system)
      if system.traits.isVirtual, !isRecorded {
        result = DraftResult(try await onOwnThread { try SimulatedTrial(spec) })
      } else {
        result = try await record(spec, on: worker) { path in directory.withLock { $0 = path } }
      }
    } catch {
      // The directory that the failure names may be removed.
      let cause = (error as? ClusterRunFailure)?.cause ?? error
      result = DraftResult(error: worker.isStopped ? "interrupted" : CommandFailure(cause).message)
    }
    result.directory = directory.withLock { $0 }
    result.duration = clock.now() - Instant.zero
    return result
  }

  private func record(
    _ spec: RunSpec, on worker: RunWorker, onDirectory: @escaping RunWorker.DirectoryHandler
  ) async throws -> DraftResult {
    var request = RunRequest(spec, reproduce: "")
    request.reproduceFromDirectory = { "\(ProgramName.quoted) replay " + ShellWord.quoted($0) }
    let limit = timeout ?? spec.plan.load + spec.plan.loadExtension + Self.grace
    let checked = try await worker.run(request, timeout: limit, onDirectory: onDirectory).result
    if let damage = checked.run.warnings.first(where: { $0.kind == .historyWrite }) {
      return DraftResult(error: damage.text)
    }
    var result = DraftResult(checked)
    result.findings.removeAll { overrides.waives($0.signature) }
    let directory = RunDirectory(existing: checked.run.identity.directory)
    result.findings = Triage(checked.run, plan: spec.plan, in: directory.path).apply(
      to: result.findings)
    do {
      result.situations = try await onOwnThread { try Situations(ofRun: directory) }
    } catch {
      result.warning =
        "cannot read the situations of \(directory.path): \(CommandFailure(error).message)"
    }
    return result
  }
}

extension RunPool {
  static func forDrafts(size: Int, runsDirectory: String, markers: String? = nil) -> RunPool {
    RunPool(
      size: size, runsDirectory: runsDirectory, reuse: .whileHealthy,
      scratch: ScratchRuns(markers: markers))
  }

  /// In the order of the runs.
  func results(of runs: [DraftRun], jobs: Int = .max) async -> [DraftResult] {
    var results = runs.map { _ in DraftResult(error: "interrupted") }
    var pending = runs.indices[...]
    await run { worker -> (@Sendable () async -> (Int, DraftResult))? in
      guard worker.index < jobs, let index = pending.popFirst() else { return nil }
      return { (index, await runs[index].result(on: worker)) }
    } finish: {
      results[$0.0] = $0.1
    }
    if let halt = Self.halt {
      for index in pending { results[index] = DraftResult(error: halt.message) }
    }
    return results
  }
}
