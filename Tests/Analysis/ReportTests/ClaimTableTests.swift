import Environment
import Harness
import Operations
import TestSupport
import Testing

@testable import Judging
@testable import Report

@Suite struct ClaimTableTests {
  private func cell(_ claim: Claim, _ kind: QueueKind, in result: CompareResult) throws
    -> ClaimTable.Cell
  {
    let table = ClaimTable(result)
    let column = try #require(table.columns.first { $0.kind == kind })
    return try #require(table.cell(claim, in: column))
  }

  /// A quorum queue on 3.13.7 whose traces show this failure, and which reached two rules.
  private func raftRun(_ failure: RaftFailure?) -> CompareResult {
    var result = CompareResult(run: SampleResult.faulted)
    result.run.identity.systemVersion = "3.13.7"
    var witness = Witness(from: SampleResult.at(6), to: SampleResult.at(7), text: "index 157")
    witness.raftFailure = failure
    result.run.queues[2].claimed = [.stateMachineSafety]
    result.run.queues[2].findings.append(
      failure == nil
        ? SampleResult.finding(2, .stateMachineSafety, .held)
        : SampleResult.finding(
          2, .stateMachineSafety, .violated, violations: 1, witnesses: [witness]))
    result.run.timeline.exercises = [
      RuleExercise(.durableCommit, queues: 1, detail: "index 157"),
      RuleExercise(.logMatching, queues: 1, detail: "index 3"),
      RuleExercise(.oneVote, queues: 0, detail: "no queue reached the situation"),
    ]
    return result
  }

  @Test(arguments: [
    (Guarantee.atLeastOnce, QueueKind.mirrored, ClaimStatus.violated),
    (.atLeastOnce, .quorum, .held), (.flaggedRedelivery, .mirrored, .notPromised),
    (.exclusiveHold, .quorum, .notTested), (.exclusiveHold, .mirrored, .notTested),
    (.stateMachineSafety, .mirrored, .notPromised), (.stateMachineSafety, .quorum, .notTested),
  ])
  func cellsSayWhatWasFound(guarantee: Guarantee, kind: QueueKind, status: ClaimStatus) throws {
    #expect(try cell(.guarantee(guarantee), kind, in: SampleResult.compare).status == status)
  }

  @Test(arguments: [FaultStage.began, .unproved, .failed])
  func nothingHoldsUnderAnUnverifiedFault(stage: FaultStage) throws {
    var result = SampleResult.compare
    let place = try #require(result.run.timeline.faults.lastIndex { $0.event.fault == FaultID(0) })
    result.run.timeline.faults[place].event.stage = stage
    let quorum = try cell(.noLoss, .quorum, in: result)
    #expect(quorum.status == .notTested && quorum.detail.hasPrefix("fault 0 (isolate)"))
    #expect(try cell(.noLoss, .mirrored, in: result).status == .violated)
  }

  @Test func aViolationOfTheControlRunCounts() throws {
    var result = SampleResult.compare
    result.control?.queues[2].findings = [
      SampleResult.finding(2, .atLeastOnce, .violated, violations: 1)
    ]
    let quorum = try cell(.noLoss, .quorum, in: result)
    #expect(quorum.status == .violated && quorum.link == "#control")
  }

  @Test func anUnknownQueueKeepsItsTypeFromHolding() throws {
    var (result, second) = (SampleResult.compare, SampleResult.quorum)
    second.description.id = QueueID(3)
    second.findings = [SampleResult.finding(3, .atLeastOnce, .unknown("not drained"))]
    result.run.queues.append(second)
    #expect(try cell(.noLoss, .quorum, in: result).status == .notTested)
  }

  @Test(arguments: [
    (RaftFailure?.none, [ClaimStatus.held, .held, .notTested]),
    (.outdatedAck, [.violated, .notTested, .notTested]),
    (.doubleVote, [.notTested, .notTested, .violated]),
    (.lostCommit, [.notTested, .notTested, .notTested]),
  ])
  func aRuleHoldsOnlyIfReachedWithoutAFailure(failure: RaftFailure?, statuses: [ClaimStatus]) throws
  {
    let rules: [ReplicationRule] = [.durableCommit, .logMatching, .oneVote]
    #expect(try rules.map { try cell(.rule($0), .quorum, in: raftRun(failure)).status } == statuses)
  }

  @Test func aViolationGivesItsConsequenceThenCauseFixAndReport() throws {
    var result = raftRun(.outdatedAck)
    var cause = ViolationCause(
      of: FindingSignature(queueType: .quorum, guarantee: "state-machine-safety"), .knownBug)
    cause.bugs = ["outdated-ack"]
    result.causes = [cause]
    #expect(try ResultsFile.read(ResultsFile.text(result)).causes == [cause])
    let table = ClaimTable(result)
    let violation = try #require(table.violations.first { $0.column.kind == .quorum })
    let text = violation.lines.map(\.plainText).joined(separator: " ")
    let parts = [
      "lose confirmed messages", "known bug outdated-ack", "4.3.3", "reports/outdated-ack.md",
    ]
    let places = try parts.map { try #require(text.firstRange(of: $0)).lowerBound }
    #expect(places == places.sorted())
    #expect(table.lossAnswers.map(\.kind) == [.noneFound, .lost, .atRisk])
    let conclusion = try #require(table.conclusions.first)
    #expect(conclusion.hasPrefix("Quorum queues were safer") && conclusion.contains("outdated-ack"))
  }

  @Test(arguments: [("3.13.7", true), ("4.3.6", false)])
  func withoutStoredCausesABugIsOnlyALead(version: String, isLead: Bool) throws {
    var result = raftRun(.outdatedAck)
    result.run.identity.systemVersion = version
    let violation = try #require(ClaimTable(result).violations.first { $0.column.kind == .quorum })
    #expect(violation.bugs.isEmpty && (violation.cause?.lead?.contains("4.3.3") == true) == isLead)
  }

  @Test func knownBugsShareOneUpgradeAndOneListOfUnfixedBugs() {
    let violations = [
      ["removed-limit", "missed-cancel"], ["outdated-ack"],
      ["commit-after-reject", "missed-cancel"],
    ].map { bugs in
      var cause = ViolationCause(
        of: FindingSignature(queueType: .quorum, guarantee: "a"), .knownBug)
      cause.bugs = bugs
      return ClaimViolation(of: [.noLoss], by: .quorum, on: "rabbitmq 3.13.7", cause: cause)
    }
    let remedies = ClaimViolation.remedies(of: violations)
    #expect(remedies.count == 2 && remedies[0].contains("4.3.3"))
    #expect(remedies.last?.contains("commit-after-reject and missed-cancel, which have") == true)
  }

  @Test func theRemedyOfAnEarlierNightsFailureNamesThatNight() {
    var violation = ClaimViolation(of: [.noLoss], by: .quorum, on: "rabbitmq 4.3.6", cause: nil)
    violation.sightings = [.init(scenario: "failovers", link: nil)]
    #expect(violation.remedy == "find the cause of the failure in failovers")
    violation.night = "monday"
    #expect(violation.remedy == "find the cause of the failure that night monday saw in failovers")
  }

  @Test func everyLinkOfARunsTableLeadsToItsPage() throws {
    let result = raftRun(.outdatedAck)
    let page = RunReport(result).html
    let links = ClaimTable(result).rows.flatMap(\.cells).compactMap(\.link).uniqued()
    #expect(links.count > 3)
    for link in links { #expect(page.contains("id=\"\(link.dropFirst())\""), "\(link)") }
  }

  @Test func everyKnownBugHasItsReportAndEveryGuaranteeItsConsequence() {
    for bug in KnownBug.labelled {
      #expect(throws: Never.self) { try ProjectFiles.text("docs/" + bug.report) }
    }
    for guarantee in Guarantee.builtIn {
      #expect(
        !Claim.guarantee(guarantee).consequence.hasPrefix("Applications cannot"), "\(guarantee)")
    }
  }
}
