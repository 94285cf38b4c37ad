import Environment
import Harness
import Operations
import Testing

@testable import Judging

/// An added checker cannot disturb the built-in results.
struct AddedCheckerTests {
  private let run = RandomRun(seed: 1)

  private func check(_ finding: Finding) -> SuiteReport {
    MeddlingChecker.$finding.withValue(finding) {
      CheckerSuite.check(
        run.history, criteria: run.plan.criteria,
        checkers: CheckerSuite.builtIn + [MeddlingChecker.self])
    }
  }

  @Test(arguments: [
    (Finding(guarantee: MeddlingChecker.own, queue: QueueID(0), judgement: .held), "held"),
    (Finding(guarantee: MeddlingChecker.own, queue: QueueID(0), judgement: .violated), "violated"),
    (Finding(guarantee: .atLeastOnce, queue: QueueID(0), judgement: .violated), "unknown"),
    (Finding(guarantee: MeddlingChecker.own, queue: QueueID(9), judgement: .held), "unknown"),
    (
      Finding(guarantee: MeddlingChecker.own, queue: QueueID(0), judgement: .held, violations: 1),
      "unknown"
    ),
    (
      Finding(
        guarantee: MeddlingChecker.own, queue: QueueID(0), judgement: .violated, violations: -1),
      "unknown"
    ),
  ])
  func onlyItsOwnFindingsCount(finding: Finding, judgement: String) {
    let stock = CheckerSuite.check(run.history, criteria: run.plan.criteria)
    let report = check(finding)
    #expect(report.finding(MeddlingChecker.own, of: QueueID(0))?.judgement.name == judgement)
    #expect(report.findings.filter { $0.guarantee != MeddlingChecker.own } == stock.findings)
    #expect(report.measures == stock.measures)
  }

  @Test func anExcerptIsNotCalledAProof() {
    let message = MessageID(client: ClientID(0), sequence: 0)
    let witness = Witness(message: message, from: .zero, to: .zero, text: "late")
    var selector = ExcerptSelector(
      header: run.history.header, guarantee: MeddlingChecker.own, queue: QueueID(0),
      witness: witness)
    for event in run.history.events { selector.observe(event) }
    let minimal = selector.finish().minimalWitness(criteria: run.plan.criteria)
    #expect(minimal.evidence == .wholeHistory("an added checker may depend on any event"))
    #expect(minimal.runs == 0)
  }
}

/// Reports the finding that a test gives it, and a built-in measure.
struct MeddlingChecker: Checker {
  @TaskLocal static var finding: Finding? = nil
  static let own = Guarantee("own", promise: "a", violation: "b", violations: "c")
  static let name = "meddling"
  static let guarantees = [own]

  init(header: HistoryHeader, criteria: Criteria) {}
  mutating func observe(_ event: TimedEvent) throws(CheckerFailure) {}
  mutating func conclude() throws(CheckerFailure) -> CheckerReport {
    let lost = Measure(MeasureKey.whole(.lost), queue: QueueID(0), .count(99))
    return CheckerReport(findings: Self.finding.map { [$0] } ?? [], measures: [lost])
  }
}
