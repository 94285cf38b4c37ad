import Program
import Environment
import Glibc
import Locks
import Store
import Testing

@testable import Nightly

@Suite struct NightRunnerTests {
  private static let keys = ["canary-1", "a-1", "b-1", "a-2", "b-2"]

  @Test(arguments: [1, 3])
  func `each planned run is made once`(jobs: Int) async throws {
    let night = try ScriptedNight()
    let status = try await night.runner(jobs: jobs).run()
    _ = try await night.runner(jobs: jobs).run()
    #expect(status.phase == .ended && status.reason.isEmpty)
    #expect(night.attempts.sorted() == Self.keys.sorted())
    #expect(try night.stored().records.compactMap(\.directory).sorted() == night.directories)
    #expect(night.directories.count == 5)
  }

  @Test(arguments: [(1, RunRecord.State.finished), (2, .finished), (3, .failed)])
  func `an infrastructure error is retried twice`(
    errors: Int, state: RunRecord.State
  ) async throws {
    let night = try ScriptedNight()
    let runner = night.runner { key, earlier in
      if key == "a-1", earlier < errors { throw SystemFailure(.timedOut, "no boot") }
    }
    _ = try await runner.run()
    #expect(try night.record("a-1")?.state == state)
    #expect(try night.record("a-1")?.errors == [String](repeating: "no boot", count: errors))
    #expect(night.directories.count == 5)

    _ = try await night.runner().run()
    #expect(try night.record("a-1")?.state == .finished)
    #expect(night.attempts.count == 5 + errors)
    #expect(night.directories.count == 5)
  }

  @Test(arguments: [SystemFailure.Kind.rejected, .addressInUse, .unavailable])
  func `a fatal error ends only its cell`(kind: SystemFailure.Kind) async throws {
    let night = try ScriptedNight()
    let runner = night.runner { key, _ in
      if key.hasPrefix("a-") { throw SystemFailure(kind, "no") }
    }
    let status = try await runner.run()
    #expect(night.attempts == ["canary-1", "a-1", "b-1", "b-2"])
    #expect(try night.record("a-1")?.state == .failed)
    #expect(status.phase == .ended && status.reason.hasPrefix("a "))
  }

  @Test func `the budget counts over resumptions`() async throws {
    let night = try ScriptedNight(budget: .seconds(150))
    let status = try await night.runner().run()
    #expect(status.phase == .ended && status.reason == NightLedger.spentBudget)
    let again = try await night.runner().run()
    #expect(again.elapsed == .seconds(180))
    #expect(night.attempts == ["canary-1", "a-1", "b-1"])
    #expect(try night.stored().plan.runs.count == 5)
  }

  @Test func `the canary runs without a budget left`() async throws {
    let night = try ScriptedNight(budget: .seconds(1))
    var spent = NightStatus()
    spent.elapsed = .seconds(2)
    try night.store.save(spent, of: night.id)
    _ = try await night.runner().run()
    #expect(night.attempts == ["canary-1"])
  }

  @Test func `an open-ended night adds rounds and ends complete`() async throws {
    let night = try ScriptedNight(seeds: 1, budget: .seconds(350), isOpenEnded: true)
    let status = try await night.runner().run()
    let stored = try night.stored()
    #expect(status.phase == .ended && status.reason.isEmpty)
    #expect(stored.plan.runs.map(\.round) == [0, 0, 0, 1, 1, 2])
    #expect(stored.records.map(\.run) == stored.plan.runs)
  }

  @Test func `an open-ended night ends when no cell can run`() async throws {
    let night = try ScriptedNight(seeds: 1, budget: .seconds(36_000), isOpenEnded: true)
    let runner = night.runner { key, _ in
      if key != "canary-1" { throw SystemFailure(.failed, "no boot") }
    }
    _ = try await runner.run()
    #expect(try night.stored().records.filter { $0.state == .failed }.count == 6)
  }

  @Test func `a shard makes only its own runs`() async throws {
    let night = try ScriptedNight()
    let shard = Shard(index: 2, count: 2)
    let status = try await night.runner(shard: shard).run()
    #expect(status.shard == shard)
    #expect(night.attempts == ["b-1", "b-2"])
  }

  @Test(arguments: ["error", "damage", "low space"])
  func `a full disk interrupts the night and leaves no verdict`(sign: String) async throws {
    let night = try ScriptedNight()
    let runner = night.runner { key, _ in
      guard key == "b-1" else { return }
      let full = StoreError.system(action: "write", path: "history", code: EDQUOT)
      if sign == "error" { throw full }
      if sign == "damage" { throw DamagedRun(description: full.description) }
      night.state.withLock { $0.freeBytes = 0 }
      throw SystemFailure(.timedOut, "no boot")
    }
    let status = try await runner.run()
    #expect(status.phase == .interrupted && status.reason.contains("disk is full"))
    #expect(night.attempts == ["canary-1", "a-1", "b-1"])
    #expect(try night.stored().records.map(\.state) == [.finished, .finished, .started])
    #expect(night.directories.count == 2)

    night.state.withLock { $0.freeBytes = Int.max }
    let resumed = try await night.runner().run()
    #expect(resumed.phase == .ended)
    #expect(night.directories.count == 5)
  }

  @Test func `a stop ends a run that is waiting for its nodes`() async throws {
    let night = try ScriptedNight()
    night.state.withLock { $0.hangs = true }
    let runner = night.runner()
    let running = Task { try await runner.run() }
    while night.attempts.isEmpty { try await Task.sleep(for: .milliseconds(10)) }
    _ = await runner.stop()
    let status = try await running.value
    #expect(status.phase == .interrupted && status.reason == NightLedger.interruption)
    #expect(try night.record("canary-1")?.errors == [])
  }

  @Test func `a failed write ends the run in progress`() async throws {
    let night = try ScriptedNight()
    night.state.withLock { $0.hangs = true }
    // A directory in place of the temporary file makes each write of the record fail.
    let records = night.store.recordsDirectory(of: night.id)
    try Paths.makeDirectory(records + "/canary-1.json.new")
    let runner = night.runner { _, _ in _ = rmdir(records + "/canary-1.json.new") }
    let status = try await runner.run()
    #expect(status.phase == .interrupted && status.reason.contains("canary-1.json"))
    #expect(!status.reason.contains(night.store.path))
    #expect(night.attempts == ["canary-1"])
  }

  @Test func `no run starts on a full disk`() async throws {
    let night = try ScriptedNight()
    night.state.withLock { $0.freeBytes = DiskSpace.minimum - 1 }
    let status = try await night.runner().run()
    #expect(status.phase == .interrupted)
    #expect(night.attempts.isEmpty)
  }

  @Test func `resuming removes interrupted attempts and nothing else`() async throws {
    let night = try ScriptedNight()
    let runs = night.store.runsDirectory(of: night.id)
    let recorded = try RunDirectory.create(under: runs, name: "old", seed: 1, unixSeconds: 0)
    _ = try RunDirectory.create(under: runs, name: "old", seed: 2, unixSeconds: 0)
    try Paths.makeDirectory(runs + "/notes")
    var record = RunRecord(run: try night.stored().plan.runs[1], state: .started, started: 1)
    record.directory = recorded.path.lastPathName
    try night.store.save(record, of: night.id)

    _ = try await night.runner().run()
    #expect(night.attempts == Self.keys)
    let names = try night.stored().records.compactMap(\.directory)
    #expect(night.directories == names.sorted() + ["notes"])
    #expect(!night.directories.contains { $0.contains("-old-") })
  }

  @Test func `a stopped runner starts nothing and leaves the night interrupted`() async throws {
    let night = try ScriptedNight()
    let runner = night.runner()
    let left = await runner.stop()
    let status = try await runner.run()
    #expect(left.isEmpty && night.attempts.isEmpty)
    #expect(status.phase == .interrupted)
    #expect(try night.stored().status.phase == .interrupted)
  }
}
