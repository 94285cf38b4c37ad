import CanonicalJSON
import Evidence
import Execution
import Harness
import Judging
import Operations
import Planning
import Program
import Scenarios
import Store
import TestNeeds
import TestSupport
import Testing

@testable import Series

@Suite struct AssessmentResumptionTests {
  private let scratch: ScratchDirectory

  init() throws { scratch = try ScratchDirectory() }

  /// A baseline and two scenarios in the simulator.
  private func series(resumes: Bool, seed: UInt64 = 1, budget: Int = 3_600) async throws
    -> AssessmentSeries
  {
    let plan = try await AssessmentPlan(
      system: SystemSpec(.simulated).resolved(), version: nil,
      chosen: ["kill-leader", "reset-clients"]
    ) { name in
      var options = try PlanOptions(#require(ScenarioLibrary.named(name)))
      (options.seed, options.kinds) = (seed, [.quorum])
      return options
    }
    return try await AssessmentSeries(
      plan, budget: .seconds(budget), addsSeeds: false, resumes: resumes, command: "",
      resumeCommand: "stoat assess",
      runsDirectory: scratch.path, makeRequest: { spec, _ in RunRequest(spec, reproduce: "") })
  }

  private func interruptAfterOneRun() async throws -> String {
    let first = try await series(resumes: false)
    let pool = RunPool(runsDirectory: first.directory)
    await #expect(throws: CancellationError.self) {
      try await first.run(on: pool, observe: { _ in pool.cancel() }, skipped: { _ in })
    }
    return first.directory
  }

  @Test(.needs(.time, gate: .migration)) func aResumedAssessmentMakesOnlyTheMissingRuns()
    async throws
  {
    let directory = try await interruptAfterOneRun()
    let unfinished = try RunDirectory.create(under: directory, name: "cut", seed: 1, unixSeconds: 0)
    try unfinished.write([], to: unfinished.spec)
    #expect(try await !series(resumes: true, seed: 2).isResumed)

    let resumed = try await series(resumes: true)
    #expect(resumed.isResumed && resumed.directory == directory)
    #expect(try await !series(resumes: true).isResumed, "another process is working on it")
    #expect(try await resumed.recover() == [])
    #expect(Paths.isDirectory(unfinished.path))
    var made: [Int] = []
    let pool = RunPool(size: 2, runsDirectory: directory)
    _ = try await resumed.run(
      on: pool, observe: { if case .finished(let index, _) = $0 { made.append(index) } },
      skipped: { _ in })
    #expect(made.sorted() == [1, 2])
    let scenarios = resumed.assessment(endedBecause: "").scenarios
    #expect(scenarios.map { $0.results.map(\.run.schedule.name) } == scenarios.map { [$0.name] })
    #expect(!Paths.isFile(directory + "/.progress.json"))
  }

  @Test(.needs(.time, gate: .migration)) func anAssessmentThatRanOutOfBudgetIsSealedAndContinues()
    async throws
  {
    func run(_ series: AssessmentSeries) async throws -> (made: [Int], found: Assessment) {
      var made: [Int] = []
      _ = try await series.recover()
      _ = try await series.run(
        on: RunPool(runsDirectory: series.directory),
        observe: { if case .finished(let index, _) = $0 { made.append(index) } }, skipped: { _ in })
      let found = series.assessment(endedBecause: "")
      try series.write(found)
      let files = AssessmentFiles(RunDirectory(existing: series.directory))
      #expect(
        AssessmentVerification(of: files, isBundle: false).points.allSatisfy {
          $0.status != .failed
        })
      #expect(Paths.isFile(series.directory + "/manifest.json"))
      return (made, found)
    }
    // The baseline is estimated at about 20 s, and each scenario at about a minute.
    let first = try await run(series(resumes: false, budget: 50))
    #expect(
      first.made == [0] && first.found.missing.map(\.name) == ["kill-leader", "reset-clients"])
    let minutes = try #require(
      first.found.continuation?.wholeMatch(of: #/stoat assess --budget (\d+)m --resume/#)?.1)
    let second = try await run(series(resumes: true, budget: 60 * #require(Int(minutes))))
    #expect(second.made == [1, 2] && second.found.results.count == 3)
    #expect(second.found.continuation == nil)
    #expect(try await !series(resumes: true).isResumed)
  }

  @Test func theFirstVersionOfTheProgressFileOpens() throws {
    let text = try ProjectFiles.text("Tests/Fixtures/assessment-progress-1.json")
    let progress = try AssessmentDirectory.Progress(JSONReader(JSONValue(parsing: text), path: "$"))
    #expect(progress.elapsed == .seconds(95) && progress.json.text(pretty: true) == text)
  }
}
