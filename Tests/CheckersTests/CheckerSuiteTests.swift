import Checkers
import Environment
import Harness
@testable import Judging
@testable import Stories
import Operations
import Testing

@Suite struct CheckerSuiteTests {
  @Test func everyGuaranteeHasExactlyOneChecker() {
    let judged = CheckerSuite.all.flatMap { $0.guarantees }
    let repeated = Guarantee.allCases.filter { one in judged.count { $0 == one } > 1 }
    #expect(
      repeated == [.atLeastOnce, .integrity, .channelOrder], "streams have their own checker")
    #expect(judged.count == Guarantee.allCases.count + repeated.count)
    #expect(Set(judged) == Set(Guarantee.allCases))
  }

  @Test func checkersAreFoundByName() throws {
    #expect(
      CheckerSuite.names == [
        "ledger", "eventual-drain", "linearizable-queue", "confirm-protocol", "delivery-protocol",
        "prefetch",
        "availability", "log-patterns", "redelivery", "replica-agreement", "promotion",
        "orphans", "single-active", "queue-lifecycle", "cluster-recovery", "progress",
        "stream-log", "binding-routes", "replica-traces", "disk-space", "internal-errors",
        "limits", "dead-letter-order", "priority-order", "final-removal", "behaviours",
      ])
    let found = try CheckerSuite.choices(named: ["availability", "ledger", "ledger"])
    #expect(found.map(\.name) == ["availability", "ledger"])
    #expect(found[1].guarantees == Ledger.guarantees)
    #expect(throws: UnknownChecker(name: "leger")) {
      try CheckerSuite.choices(named: ["ledger", "leger"])
    }
    #expect(
      UnknownChecker(name: "leger").description
        == "unknown checker or guarantee `leger`; checkers: "
        + CheckerSuite.names.joined(separator: ", ") + "; guarantees: "
        + Guarantee.allCases.map(\.rawValue).joined(separator: ", ")
        + ". A checker added with StoatKit needs its own program")
  }

  @Test(arguments: Guarantee.allCases) func guaranteesChooseTheirChecker(guarantee: Guarantee)
    throws
  {
    let choices = try CheckerSuite.choices(named: [guarantee.rawValue])
    let choice = try #require(choices.first)
    #expect(choice.guarantees.contains(guarantee))
    #expect(
      choice.guarantees.allSatisfy { chosen in
        choice.checkers.contains { $0.guarantees.contains(chosen) }
      })
  }

  @Test func onlyTheChosenCheckersRun() {
    let report = CheckerSuite.check(
      Story().history, criteria: Story.criteria, checkers: [ConfirmProtocol.self])
    #expect(Set(report.findings.map(\.guarantee)) == [.confirmProtocol])
    #expect(report.totals.isEmpty && report.availability.isEmpty)
    #expect(report.finding(.integrity, of: QueueID(0)) == nil)
  }

  /// A second completion contradicts the history; whatever that checker judges becomes unknown.
  @Test func aCheckerThatThrowsYieldsUnknown() throws {
    var story = Story()
    let message = story.publish()
    story.drained()
    story.add(
      .sessionOpened(
        SessionOpening(
          session: SessionID(2), client: ClientID(2), node: NodeID(1))))
    story.end(message)
    let report = CheckerSuite.check(
      story.history, criteria: Story.criteria, checkers: [Ledger.self, Availability.self])
    #expect(report.failures.map(\.checker) == ["ledger", "availability"])
    #expect(report.failures.first?.reason == "session 2 is opened twice")
    #expect(report.findings.count == 2 * Ledger.guarantees.count)
    #expect(
      report.findings.allSatisfy {
        $0.judgement.reason.hasPrefix("checker ") && $0.judgement.verdict == .unknown
      })
  }
}
