import Harness
import Testing

@testable import Systems

@Suite struct MilestoneQueryTests {
  private let query = MilestoneQuery(queues: ["q"])

  @Test(
    arguments: [
      ("7 0 2 0 5 1", []), ("7 0 3 0 5 1", [.electionStarted]), ("7 0 2 1 5 1", [.electionWon]),
      ("7 0 2 0 6 2", [.snapshotTaken, .snapshotInstalled]), ("7 1 0 0 0 0", [.boot]),
      ("8 0 1 0 0 0", [.boot, .electionStarted]),
    ] as [(String, [Milestone])])
  func growingCountersAreMilestones(line: String, expected: [Milestone]) throws {
    let old = try #require(query.reading(["7 0 2 0 5 1"]))
    let new = try #require(query.reading([line]))
    #expect(query.milestones(from: old, to: new).map(\.milestone) == expected)
  }

  @Test func anIncompleteAnswerIsNoReading() {
    #expect(query.reading(["7 0 2"]) == nil)
  }
}
