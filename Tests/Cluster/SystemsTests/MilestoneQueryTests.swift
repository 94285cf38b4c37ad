import Harness
import SystemControl
import TestNeeds
import Testing

@testable import Systems

@Suite(.needs(.processes)) struct MilestoneQueryTests {
  private let query = MilestoneQuery(queues: ["q"])

  @Test(
    arguments: [
      ("7 0 0 4 2 0 5 1 0 3", []), ("7 0 0 4 3 0 5 1 0 3", [.milestone(.electionStarted)]),
      ("7 0 0 4 2 1 5 1 0 3", [.milestone(.electionWon)]),
      ("7 0 0 4 2 0 6 2 0 3", [.milestone(.snapshotTaken), .milestone(.snapshotInstalled)]),
      ("7 1 0 0 0 0 0 0 0 0", [.milestone(.boot)]),
      ("8 0 0 0 1 0 0 0 0 3", [.milestone(.boot), .milestone(.electionStarted)]),
      ("7 0 1 5 2 0 5 1 0 3", [.operation(.mirrorSync), .operation(.deadLetter)]),
      ("7 0 0 4 2 0 5 1 1 2", [.operation(.snapshotTransfer), .operation(.membershipChange)]),
    ] as [(String, [Occasion])])
  func growingCountersAreMilestones(line: String, expected: [Occasion]) throws {
    let old = try #require(query.reading(["7 0 0 4 2 0 5 1 0 3"]))
    let new = try #require(query.reading([line]))
    #expect(query.milestones(from: old, to: new).map(\.occasion) == expected)
  }

  @Test func anIncompleteAnswerIsNoReading() {
    #expect(query.reading(["7 0 2"]) == nil)
  }
}
