import Harness
import Operations
import Scenarios
import Testing

@testable import Planning

/// What a schedule will hardly do is said before it runs.
struct ScheduleDoubtsTests {
  private func doubts(_ steps: String) throws -> [String] {
    let text = "name: mine\nsummary: A test.\nsteps:\n\(steps)"
    let options = try PlanOptions(Scenario(yaml: text, file: "mine.yaml"))
    return ScheduleDoubts(options.plan()).sentences
  }

  @Test func whatIsUndoneIsFine() throws {
    #expect(
      try doubts(
        """
          - {at: 5s, fault: isolate, target: leader of quorum}
          - {at: 20s, fault: heal}
          - {at: 23s, fault: kill, target: step 0}
          - {at: 27s, fault: start, target: step 0}
        """) == [])
  }

  @Test func aPartitionThatIsNeverHealed() throws {
    let doubts = try doubts("  - {at: 5s, fault: isolate, target: n1}")
    #expect(doubts.count == 1)
    #expect(doubts[0].hasPrefix("step 0 (isolate n1) is never undone: without a later heal step"))
    #expect(doubts[0].hasSuffix("for up to 5 min 00 s"))
  }

  @Test func onlyOneOfTwoIsStartedAgain() throws {
    let doubts = try doubts(
      """
        - {at: 5s, fault: kill, target: n1}
        - {at: 6s, fault: kill, target: n2}
        - {at: 9s, fault: start, target: n2}
      """)
    #expect(doubts.count == 1 && doubts[0].hasPrefix("step 0 (kill n1) is never undone"))
  }

  @Test func aStartThatNamesAKillUndoesNoOther() throws {
    let steps = """
        - {at: 5s, fault: kill, target: n3}
        - {at: 6s, fault: kill, target: leader}
        - {at: 9s, fault: start, target: step 1}

      """
    #expect(try doubts(steps).first?.hasPrefix("step 0 (kill n3) is never undone") == true)
    #expect(try doubts(steps + "  - {at: 12s, fault: start, target: step 0}") == [])
  }

  @Test(arguments: ["all", "[n1, n2, n3]", "half"])
  func nodesMayStartOneAfterAnother(target: String) throws {
    let steps = """
        - {at: 5s, fault: kill, target: \(target)}
        - {at: 7s, fault: start, target: [n2, n3]}

      """
    #expect(try doubts(steps + "  - {at: 9s, fault: start, target: n1}") == [])
    #expect(try doubts(steps).count == (target == "half" ? 0 : 1))
  }

  @Test func aStartWithoutAKill() throws {
    #expect(
      try doubts("  - {at: 5s, fault: start, target: n1}") == [
        "step 0 (start n1) has nothing to undo: no earlier step injects a matching fault"
      ])
  }

  @Test(arguments: ScenarioLibrary.all.map(\.name)) func theLibraryRaisesNone(name: String) throws {
    let scenario = try #require(ScenarioLibrary.named(name))
    #expect(ScheduleDoubts(try PlanOptions(scenario).plan()).sentences == [])
  }
}
