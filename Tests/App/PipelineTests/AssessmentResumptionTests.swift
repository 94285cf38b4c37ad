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
import TestSupport
import Testing

@testable import Series

@Suite struct AssessmentResumptionTests {
  private let scratch: ScratchDirectory

  init() throws { scratch = try ScratchDirectory() }

  /// A baseline and two scenarios in the simulator.
  private func series(resumes: Bool, seed: UInt64 = 1) async throws -> AssessmentSeries {
    let plan = try await AssessmentPlan(
      system: SystemSpec(.simulated).resolved(), version: nil,
      chosen: ["kill-leader", "reset-clients"]
    ) { name in
      var options = try PlanOptions(#require(ScenarioLibrary.named(name)))
      (options.seed, options.kinds) = (seed, [.quorum])
      return options
    }
    return try await AssessmentSeries(
      plan, budget: .seconds(3_600), addsSeeds: false, resumes: resumes, command: "",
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

  @Test func aResumedAssessmentMakesOnlyTheMissingRuns() async throws {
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

  @Test func theFirstVersionOfTheProgressFileOpens() throws {
    let text = try ProjectFiles.text("Tests/Fixtures/assessment-progress-1.json")
    let progress = try AssessmentDirectory.Progress(JSONReader(JSONValue(parsing: text), path: "$"))
    #expect(progress.elapsed == .seconds(95) && progress.json.text(pretty: true) == text)
  }
}
