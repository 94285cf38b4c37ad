import CanonicalJSON
import Exploration
import Harness
import Judging
import Operations
import TestSupport
import Testing

@testable import Diagnosis
@testable import Nightly

/// A night says of each finding what is known about it, and what to do.
@Suite struct FindingAdviceTests {
  private static func summary(_ explanation: FindingExplanation?, isAccepted: Bool = false)
    -> NightSummary
  {
    let cell = sampleCell("losing")
    var record = sampleRecord(cell, seed: 1, findings: [sampleLoss])
    record.outcome?.explanations = [explanation].compactMap(\.self)
    var night = sampleNight(1, cells: [cell], records: [record])
    if isAccepted { night.plan.accepted = [AcceptedFinding(queueType: .mirrored, reason: "Ours.")] }
    var tracker = FindingTracker()
    return tracker.add(night)
  }

  @Test(arguments: [2, 3]) func manyCrashesFollowTheClaims(count: Int) throws {
    let cell = sampleCell("losing")
    var record = sampleRecord(cell, seed: 1, findings: [])
    record.outcome?.details = RunDetails(crashes: (1...count).map { "Process \($0) crashed." })
    var tracker = FindingTracker()
    let summary = tracker.add(sampleNight(1, cells: [cell], records: [record]))
    let page = NightPage(summary, directory: "").text
    let crash = try #require(page.firstRange(of: "Process \(count) crashed."))
    #expect(page[..<crash.lowerBound].contains("id=\"claims\"") == (count == 3))
    #expect(page.contains("Broker crashes") == (count == 3))
  }

  private static func explanation(
    _ kind: FindingExplanation.Kind, fixedIn version: String? = nil, selector: String? = nil
  ) -> FindingExplanation {
    FindingExplanation(
      signature: sampleLoss.signature, kind: kind, sentence: "Messages were lost.",
      fixedVersion: version, selector: selector)
  }

  @Test(
    arguments: [
      (explanation(.documented), .accept, "{finding: "),
      (explanation(.knownBug), .accept, "{finding: "),
      (explanation(.knownBug, fixedIn: "4.1.3"), .replay, "runs/losing-1 --rabbitmq 4.1.3"),
      (
        explanation(.unexplained, selector: "a b"), .shrink,
        "runs/losing-1 --finding 'a b' --output"
      ),
      (explanation(.unexplained), .rerun, "stoat compare --scenario losing"),
      (nil, .rerun, "stoat compare --scenario losing"),
    ] as [(FindingExplanation?, FindingAdvice.Step, String)])
  func everySummaryGivesTheSameStep(
    explanation: FindingExplanation?, step: FindingAdvice.Step, command: String
  ) throws {
    let summary = Self.summary(explanation)
    let advice = FindingAdvice(FindingGroup.all(of: summary.findings)[0])
    #expect(advice.step == step && advice.commands.first?.contains(command) == true)
    let tasks = try #require(summary.tasks)
    for text in [
      summary.markdown, summary.terminalText(store: "s"), NightPage(summary, directory: "").text,
      IndexPage(recent: [summary], earlier: []).text,
    ] {
      #expect(
        [summary.findings[0].sentence, advice.consequence ?? "-", tasks].allSatisfy(text.contains))
    }
  }

  @Test func aFixedBugCanBeAcceptedUntilTheUpgrade() throws {
    var explanation = Self.explanation(.knownBug, fixedIn: "4.1.3")
    explanation.bugNames = ["a-bug"]
    let summary = Self.summary(explanation)
    let entry = "{finding: \"\(summary.findings[0].id)\", bug: a-bug, reason: Known bug}"
    #expect(summary.markdown.contains(entry) && summary.terminalText(store: "s").contains(entry))
    #expect(NightPage(summary, directory: "").text.contains("bug: a-bug, reason"))
  }

  @Test func oneLineNamesAllKnownBugsThatFailTheNight() {
    let cells = (1...30).map { sampleCell("scenario-\($0)") }
    let records = cells.enumerated().map { number, cell in
      var record = sampleRecord(cell, seed: 1, findings: [sampleLoss])
      var explanation = Self.explanation(.knownBug)
      explanation.bugNames = ["bug-\(number / 10)"]
      explanation.bugs = ["reference \(number)"]
      record.outcome?.explanations = [explanation]
      return record
    }
    var tracker = FindingTracker()
    let summary = tracker.add(sampleNight(1, cells: cells, records: records))
    #expect(summary.terminalText(store: "s").contains("bug-0, bug-1, bug-2"))
  }

  @Test func aDocumentedLossHasItsSourceAndTheNightToRepeat() {
    let summary = Self.summary(Self.explanation(.documented))
    for text in [summary.markdown, summary.terminalText(store: "s")] {
      #expect(text.contains("https://www.rabbitmq.com/docs/3.13/partitions"))
      #expect(text.contains("--night \(summary.night.plan.id)"))
    }
  }

  @Test(arguments: [("a", [2]), ("b", [1, 1])])
  func theSymptomsOfOneBugShareTheirStep(otherBug: String, entries: [Int]) {
    let stall = RunFinding(
      FindingSignature(queueType: .mirrored, guarantee: "progress"), detail: "")
    let cell = sampleCell("losing")
    var record = sampleRecord(cell, seed: 1, findings: [sampleLoss, stall])
    record.outcome?.explanations = [(sampleLoss, "a"), (stall, otherBug)].map {
      FindingExplanation(signature: $0.signature, kind: .knownBug, sentence: $0.detail, bugs: [$1])
    }
    var tracker = FindingTracker()
    let summary = tracker.add(sampleNight(1, cells: [cell], records: [record]))
    #expect(
      FindingGroup.all(of: summary.findings).map { FindingAdvice($0).commands.count } == entries)
  }

  @Test func aDocumentedLossInOneRunDoesNotHideANewOneInAnother() {
    let cell = sampleCell("losing")
    let records = [FindingExplanation.Kind.unexplained, .documented].enumerated().map {
      seed, kind in
      var record = sampleRecord(cell, seed: UInt64(seed), findings: [sampleLoss])
      record.outcome?.explanations = [Self.explanation(kind)]
      return record
    }
    var tracker = FindingTracker()
    let summary = tracker.add(sampleNight(1, cells: [cell], records: records))
    #expect(summary.findings.map(\.explanation?.kind) == [.unexplained])
  }

  @Test func anAcceptedFindingKeepsItsTask() {
    let summary = Self.summary(Self.explanation(.unexplained, selector: "a"), isAccepted: true)
    #expect(FindingAdvice(FindingGroup.all(of: summary.findings)[0]).commands.isEmpty)
    #expect(summary.tasks?.contains("find the cause") == true)
  }

  @Test func aLossThatTheSimulatorCannotExplainIsNew() throws {
    let text = try ProjectFiles.text("Tests/App/CommandLineTests/Runs/nofaults/results.json")
    var run = RunFailures(of: try ResultsFile.read(text).run, in: "")
    #expect(FindingCause(of: sampleLoss.signature, in: run).isDocumented)
    let invariant = FindingSignature(queueType: nil, guarantee: SimulatorViolation.unexplainedLoss)
    run.findings = [TrialFinding(invariant, detail: "")]
    let cause = FindingCause(of: sampleLoss.signature, in: run)
    #expect(!cause.isDocumented && cause.selector == invariant.text)
  }

  @Test(arguments: [(false, FindingExplanation.Kind.unexplained), (true, .documented)])
  func aLossIsDocumentedOnlyUnderFaults(hasFaults: Bool, kind: FindingExplanation.Kind) throws {
    let directory = "Tests/App/CommandLineTests/Runs/nofaults"
    var result = try ResultsFile.read(ProjectFiles.text(directory + "/results.json"))
    if !hasFaults { result.run.timeline.faults = [] }
    let outcome = RunOutcome(result, isExpectationExplicit: false)
      .explained(by: result, in: ProjectFiles.root + "/" + directory)
    let loss = try #require(outcome.explanations.first { $0.signature == sampleLoss.signature })
    #expect(loss.kind == kind && loss.sentence.hasPrefix("Mirrored queues lost "))
  }

  @Test func theFirstVersionOfAnExplanationOpens() throws {
    let text = try ProjectFiles.text("Tests/Fixtures/explained-record-1.json")
    let record = try RunRecord(JSONReader(JSONValue(parsing: text), path: "$"))
    #expect(record.outcome?.explanations.first?.kind == .knownBug)
    #expect(record.json.text(pretty: true) == text)
  }
}
