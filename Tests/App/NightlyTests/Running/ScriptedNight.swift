import Execution
import Planning
import Program
import Harness
import Judging
import Locks
import Store
import TestSupport
import Testing

@testable import Nightly

/// A stored night whose jobs start no process. Each takes a minute of a clock of its own.
final class ScriptedNight: Sendable {
  /// Decides an attempt, given the run's key and the number of its earlier attempts.
  typealias Script = @Sendable (_ key: String, _ earlier: Int) throws -> Void

  struct State: Sendable {
    /// The key of each attempt.
    var attempts: [String] = []
    var now = Duration.zero
    var freeBytes = Int.max
    /// Whether attempts wait until they are cancelled.
    var hangs = false
  }

  let scratch: ScratchDirectory
  let store: NightStore
  let id: NightID
  let state = Lock(State())
  private let cells: [Cell]

  /// The canary, and the cells `a` and `b` with the seeds from 1 to `seeds`.
  init(seeds: Int = 2, budget: Duration? = nil, isOpenEnded: Bool = false) throws {
    let scratch = try ScratchDirectory()
    let store = try NightStore(creating: scratch.file("store"))
    let id = try #require(NightID("night"))
    let matrix = [sampleCell("a"), sampleCell("b")]
    var runs = [PlannedRun(cell: Canary.cellID, seed: 1, purpose: .canary)]
    for round in 0..<seeds {
      for cell in matrix {
        runs.append(
          PlannedRun(cell: cell.id, seed: UInt64(round + 1), purpose: .fresh, round: round))
      }
    }
    var plan = NightPlan(id: id, started: 1, digest: "0123456789abcdef", cells: matrix, runs: runs)
    plan.budget = budget
    plan.isOpenEnded = isOpenEnded
    try store.save(plan)
    self.scratch = scratch
    self.store = store
    self.id = id
    cells = matrix + [sampleCell("canary")]
  }

  var attempts: [String] { state.withLock { $0.attempts } }
  var directories: [String] { Paths.readableEntries(of: store.runsDirectory(of: id)) ?? [] }

  func stored() throws -> Night { try store.night(id) }

  func record(_ key: String) throws -> RunRecord? {
    try stored().records.first { $0.run.key == key }
  }

  func runner(
    jobs: Int = 1, shard: Shard? = nil, script: @escaping Script = { _, _ in }
  ) -> NightRunner {
    let runnable = cells.map { cell in
      RunnableCell(cell) { seed in
        var spec = RunSpec(PlanOptions(), withControl: false, system: SystemSpec(.embedded))
        spec.summary = "\(cell.id)-\(seed)"
        return RunRequest(spec, reproduce: "")
      }
    }
    let worker = Worker(night: self, directory: store.runsDirectory(of: id), script: script)
    let machine = NightMachine(
      run: { request, _, onDirectory in try await worker.run(request, onDirectory: onDirectory) },
      now: { self.state.withLock { $0.now } },
      freeBytes: { _ in self.state.withLock { $0.freeBytes } }, retryPause: .zero)
    return NightRunner(
      store: store, night: id, cells: runnable, jobs: jobs, shard: shard, machine: machine,
      observe: { _ in })
  }

  private struct Worker {
    let night: ScriptedNight
    let directory: String
    let script: Script

    func run(
      _ job: RunRequest, onDirectory: @escaping @Sendable (String) -> Void
    ) async throws -> JudgedRun {
      let key = job.spec.summary ?? ""
      let earlier = night.state.withLock { state -> Int in
        let earlier = state.attempts.filter { $0 == key }.count
        state.attempts.append(key)
        state.now += .seconds(60)
        return earlier
      }
      let run = try RunDirectory.create(under: directory, name: key, seed: 0, unixSeconds: 0)
      onDirectory(run.path)
      try script(key, earlier)
      while night.state.withLock({ $0.hangs }) { try await Task.sleep(for: .milliseconds(10)) }
      let outcome = RunOutcome(verdict: .valid, system: "scripted", reproduce: "")
      return JudgedRun(outcome: outcome, clusterDirectory: nil)
    }

  }
}
