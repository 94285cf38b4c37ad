import Execution
import Harness
import Judging
import Operations
import Planning
import Scenarios
import TestNeeds
import TestSupport
import Testing

@testable import Series

/// An assessment whose two versions run at the same time.
@Suite struct PairedRunsTests {
  private func plan(_ scenarios: [String]) async throws -> AssessmentPlan {
    func side(_ kind: QueueKind) async throws -> AssessmentPlan {
      try await AssessmentPlan(
        system: SystemSpec(.simulated).resolved(), version: nil, chosen: scenarios
      ) { name in
        var options = try ScenarioFile.options(of: ScenarioFile.find(name), aimedAtOneOf: [kind])
        options.kinds = [kind]
        return options
      }
    }
    var both = try await side(.plain)
    both.add(target: try await side(.quorum))
    return both
  }

  @Test func theBaselineAndABootOfAllNodesRunAlone() async throws {
    let paired = PairedRuns(try await plan(["kill-leader", "kill-all"]).runs(rounds: 2))
    #expect(paired.runs.map(\.entry.owner) == [0, 0, 1, 1, 2, 2, 1, 1, 2, 2])
    #expect(paired.placements.map(\.batch) == [0, 1, 2, 2, 4, 5, 6, 6, 8, 9])
    #expect(paired.placements.map(\.worker) == [0, 1, 0, 1, 0, 1, 0, 1, 0, 1])
  }

  /// A skipped run must neither stall its partner nor let the next batch start early.
  @Test(.needs(.time)) func aBatchStartsAfterTheEarlierOnesHaveEnded() async throws {
    let scratch = try ScratchDirectory()
    let paired = PairedRuns(try await plan(["kill-leader", "reset-clients"]).runs(rounds: 1))
    let series = SeriesRunner(paired.runs.map { RunRequest($0.spec, reproduce: "") })
    var finishedBefore: [Int] = []
    let outcome = try await series.run(
      on: RunPool(size: 2, runsDirectory: scratch.path), placements: paired.placements,
      refusal: { index in
        finishedBefore.append(series.outcome.results.count)
        return [1, 4].contains(index) ? "no time" : nil
      })
    #expect(finishedBefore == [0, 1, 1, 1, 3, 3])
    #expect(outcome.results.map(\.run.kinds) == [[.plain], [.plain], [.quorum], [.quorum]])
  }
}
