import Harness
import Judging
import Operations
import TestSupport
import Testing

@Suite struct SimulatorViolationTests {
  @Test(arguments: [
    ("simulator-violation-1/results.json", SimulatorViolation.blockedPublisher),
    ("simulator-violation-1/results-8cb222e7.json", SimulatorViolation.runCompletes),
  ])
  func storedResultsNameTheViolation(path: String, name: String) throws {
    let stored = try ResultsFile.read(ProjectFiles.text("Tests/Fixtures/" + path))
    for result in [stored, try ResultsFile.read(ResultsFile.text(stored))] {
      #expect(RunFindings(result, for: .search).findings.map(\.signature.guarantee) == [name])
    }
  }

  @Test func theTextOfAnEventDecidesNothing() {
    var event = SimulatorViolation(name: "commit rule", detail: "on n1").event
    event.detail = "reworded"
    #expect(SimulatorViolation(event)?.name == "commit rule")
    let line = LogLine(pattern: "crash", line: "boom")
    let lookalike = BrokerEvent(
      kind: .logged, detail: "simulator: commit rule: on n1", evidence: .log(.matched(line)))
    #expect(SimulatorViolation(lookalike) == nil)
  }

  @Test func aHistoryOfAnEarlierReleaseHasNameAndDetailInOneLine() {
    let line = LogLine(pattern: "simulator", line: "commit rule: n1: entry 4")
    let event = BrokerEvent(kind: .logged, evidence: .log(.matched(line)))
    let expected = SimulatorViolation(name: "commit rule", detail: "n1: entry 4")
    #expect(SimulatorViolation(event) == expected)
  }
}
