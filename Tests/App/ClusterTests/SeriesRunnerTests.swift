import Evidence
import Execution
import Planning
import Program
import Series
import Glibc
import Harness
import Hosts
import Judging
import Operations
import Scenarios
import Store
import TestNeeds
import TestSupport
import Testing

/// Series run as a library: in this process, on the embedded broker, without the command line.
@Suite(.needs(.processes)) struct SeriesRunnerTests {
  private let scratch: ScratchDirectory

  init() throws {
    // As in `stoat`: a stopped node leaves sockets that nobody reads.
    signal(SIGPIPE, SIG_IGN)
    scratch = try ScratchDirectory()
  }

  private func job(seed: UInt64 = 1) throws -> RunRequest {
    var options = try PlanOptions(ScenarioLibrary.none)
    (options.seed, options.kinds, options.load) = (seed, [.quorum], .seconds(4))
    return RunRequest(RunSpec(plan: options.plan(), system: SystemSpec(.embedded)), reproduce: "")
  }

  @Test func aSeriesStoresTheSpecOfEachRunAndKeepsToItsBudget() async throws {
    let jobs = try [job(seed: 4), job(seed: 5)]
    var skipped: [Int] = []
    let runner = RunPool(runsDirectory: scratch.path)
    let outcome = try await SeriesRunner(jobs, budget: .seconds(1)).run(
      on: runner, observe: { if case .budgetSpent(let index) = $0 { skipped.append(index) } })
    #expect(outcome.exitCode == 0)
    #expect(outcome.results.map(\.verdict) == [.valid])
    #expect(skipped == [1])
    #expect(outcome.unfinished.map(\.seed) == [5])
    let directory = try #require(outcome.results.first).run.identity.directory
    #expect(try RunSpec(in: RunDirectory(existing: directory)) == jobs[0].spec)
    #expect(try RunVerification(of: directory).isGood == true)
  }

  @Test func aUsageErrorEndsASeriesBeforeAnythingStarts() async throws {
    var failed: [Int] = []
    let upgrade = try PlanOptions(#require(ScenarioLibrary.named("rolling-upgrade"))).plan()
    let refused = RunRequest(RunSpec(plan: upgrade, system: SystemSpec(.embedded)), reproduce: "")
    let series = SeriesRunner(try [refused, job()])
    let outcome = try await series.run(
      on: RunPool(runsDirectory: scratch.path),
      observe: { if case .failed(let index, _) = $0 { failed.append(index) } })
    #expect(outcome.exitCode == ExitStatus.usage)
    #expect(failed == [0])
    #expect(LocalHost().directoryEntries(scratch.path) == [])
  }

  /// `.began` comes before the system exists, `.boot` after it.
  @Test(arguments: [false, true])
  func aStoppedRunnerEndsItsNodesAndWritesNoResults(isBooting: Bool) async throws {
    let (booting, continuation) = AsyncStream<Void>.makeStream()
    let runner = RunPool(runsDirectory: scratch.path) { event in
      if case .began = event, !isBooting { continuation.finish() }
      if case .progress(.boot) = event { continuation.finish() }
    }
    let series = SeriesRunner(try [job(seed: 1), job(seed: 2)])
    async let left: [String] = {
      for await _ in booting {}
      return await runner.stop()
    }()
    await #expect(throws: CancellationError.self) { try await series.run(on: runner) }
    continuation.finish()
    #expect(await left == [])
    let runs = LocalHost().directoryEntries(scratch.path).filter { $0 != "latest" }
    #expect(runs.count(where: { !$0.hasSuffix(SeriesRecord.suffix) }) == 1)
    #expect(series.outcome.unfinished.map(\.state) == [.interrupted, .notStarted])
    #expect(!runs.contains { Paths.isFile(scratch.file("\($0)/results.json")) })
  }
}
