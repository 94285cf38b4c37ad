import Execution
import Planning
import Testing

@testable import Nightly

@Suite struct NightPlannerTests {
  private func planner(_ settings: String, cells: [String] = ["a", "b"]) throws -> NightPlanner {
    let runnable = cells.map { name in
      RunnableCell(sampleCell(name)) { _ in
        RunRequest(
          RunSpec(PlanOptions(), withControl: true, system: SystemSpec(.embedded)), reproduce: "")
      }
    }
    return try NightPlanner(
      file: MatrixFiles.file("\(settings)\nmatrix: {nodes: 3}"), cells: runnable,
      canary: Canary.cell())
  }

  private func plan(
    _ settings: String, night: String = "one", open: [TrackedFinding] = []
  ) throws -> NightPlan {
    let id = try #require(NightID(night))
    return try planner(settings).plan(id: id, started: 0, open: open)
  }

  private func finding(_ name: String, seeds: [UInt64]) throws -> TrackedFinding {
    let cell = sampleCell(name)
    let records = seeds.map { sampleRecord(cell, seed: $0, findings: [sampleLoss]) }
    var tracker = FindingTracker()
    _ = tracker.add(sampleNight(1, cells: [cell], records: records))
    return try #require(tracker.open.first)
  }

  @Test func theCanaryAndRetestsPrecedeTheRounds() throws {
    var accepted = try finding("a", seeds: [30])
    accepted.acceptance = "known"
    let open = try [
      finding("b", seeds: [10, 11]), finding("b", seeds: [11]), accepted,
      finding("removed", seeds: [40]), finding("a", seeds: [2]),
    ]
    let runs = try plan("seeds: 1..2", open: open).runs
    #expect(runs.map(\.key) == ["canary-\(Canary.seed)", "b-11", "a-2", "a-1", "b-1", "b-2"])
    #expect(runs.map(\.purpose.rawValue).prefix(3) == ["canary", "retest", "fresh"])
    #expect(runs[2].round == 1)
  }

  @Test func freshSeedsAreShortAndDependOnTheNight() throws {
    let seeds = try ["one", "one", "two"].map { night in
      Set(try plan("seeds: 50", night: night).runs.dropFirst().map(\.seed))
    }
    #expect(seeds[0].count == 50)
    #expect(seeds[0] == seeds[1])
    #expect(seeds[0].isDisjoint(with: seeds[2]))
    #expect(seeds[0].allSatisfy { $0 < 1_000_000_000 })
  }

  @Test func onlyABudgetWithoutSeedsIsOpenEnded() throws {
    let (open, counted) = try (plan("budget: 1h"), plan("budget: 1h\nseeds: 3"))
    #expect(open.isOpenEnded)
    #expect(!counted.isOpenEnded)
    #expect(try !plan("").isOpenEnded)
    #expect(NightPlanner.round(0, of: open) == Array(open.runs.dropFirst()))
    #expect(NightPlanner.round(2, of: open) == Array(counted.runs.suffix(2)))
    #expect(NightPlanner.round(3, of: counted).isEmpty)
  }

  @Test func theDigestCoversCellsAndSeeds() throws {
    let digest = try planner("seeds: 2").digest
    #expect(try planner("seeds: 2\njobs: 4\nbudget: 1h", cells: ["b", "a"]).digest == digest)
    let others = try [
      planner("seeds: 2", cells: ["a"]), planner("seeds: 3"), planner("seeds: [2]"), planner(""),
      planner("budget: 1h"),
    ]
    #expect(Set(others.map(\.digest) + [digest]).count == 6)
  }

  @Test func aReusedClusterSavesTheBootAndTheControl() {
    let spec = RunSpec(PlanOptions(), withControl: true, system: SystemSpec(.rabbitmq))
    let reused = RunEstimate.duration(of: spec, bootsCluster: false)
    #expect(RunEstimate.duration(of: spec, bootsCluster: true) > reused * 2)
  }
}
