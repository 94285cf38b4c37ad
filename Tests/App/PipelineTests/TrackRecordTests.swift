import Judging
import Scenarios
import TestSupport
import Testing

/// The known bugs, the library, the matrix file and docs/reports/README.md name the same scenarios.
@Suite struct TrackRecordTests {
  @Test(arguments: KnownBug.all.map(\.scenario))
  func aBugHasAScenarioACellAndARow(scenario: String) throws {
    #expect(ScenarioLibrary.named(scenario) != nil)
    let matrix = try ProjectFiles.text("scripts/matrices/track-record.yaml")
    #expect(matrix.contains("{scenario: \(scenario),"))
    let rows = try ProjectFiles.text("docs/reports/README.md").split(separator: "\n")
    let row = try #require(rows.first { $0.hasPrefix("|") && $0.contains("`\(scenario)`") })
    let bug = try #require(KnownBug.all.first { $0.scenario == scenario })
    #expect(bug.links.allSatisfy { row.contains($0) })
    #expect(row.contains(bug.isCauseConfirmed ? "| confirmed |" : "| inferred |"))
  }

  @Test func everyReproductionBelongsToABug() {
    let reproductions = ScenarioLibrary.portable.dropFirst(ScenarioLibrary.general.count).map(
      \.name)
    #expect(Set(reproductions).isSubset(of: KnownBug.all.map(\.scenario)))
  }
}
