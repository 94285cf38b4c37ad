import CanonicalJSON
import Harness
import Judging
import Operations
import TestNeeds
import TestSupport
import Testing

@testable import Nightly

/// What a night says about generated queues.
struct BehaviourCoverageTests {
  private static let cell = sampleCell("generated")

  private static func record(seed: UInt64, _ behaviours: [BehaviourTally]) -> RunRecord {
    var record = sampleRecord(cell, seed: seed)
    record.outcome?.scope = RunOutcome.Scope(
      hosts: [], faults: ["drain", "kill"], answers: [], behaviours: behaviours,
      unsupportedBehaviours: ["policy-changes"])
    return record
  }

  private static func summary(_ records: [RunRecord], accepting: [AcceptedFinding] = [])
    -> NightSummary
  {
    var night = sampleNight(1, cells: [cell], records: records)
    night.plan.accepted = accepting
    var tracker = FindingTracker()
    return tracker.add(night)
  }

  private static let night = summary([
    record(seed: 41, [.init(name: "cancels", queues: 2), .init(name: "purges", queues: 1)]),
    record(seed: 42, [.init(name: "cancels", queues: 1, occurrences: 9)]),
  ])

  @Test(arguments: [
    ("cancels", BehaviourCoverage.Status.occurred), ("purges", .notObserved),
    ("discards", .notDrawn), ("policy-changes", .unsupported), ("maintenance-mode", .occurred),
    ("leader-transfers", .notDrawn), ("member-changes", .notDrawn),
  ])
  func eachBehaviourHasAStatus(name: String, status: BehaviourCoverage.Status) {
    let items = Self.night.comparison.behaviours.flatMap(\.items)
    #expect(items.filter { $0.tally.name == name }.map(\.status) == [status])
  }

  @Test func theSummariesNameTheSeedsAndWhatDidNotOccur() throws {
    let text = Self.night.terminalText(store: "store")
    #expect(text.contains("seeds 41, 42") && text.contains("purges"), "\(text)")
    #expect(!text.contains("cancels") && Self.night.markdown.contains("`cancels`"))
    let validator = try SchemaValidator(document: "nightly-summary.schema.json").closed
    #expect(try validator.accepts(Self.night.json))
    #expect(Self.night.json["behaviours"] != .array([]))
  }

  @Test func aNightWithoutGeneratedQueuesListsNone() {
    #expect(Self.summary([Self.record(seed: 1, [])]).json["behaviours"] == .array([]))
  }

  @Test func version3OfAScopeOpens() throws {
    let text = try ProjectFiles.text("Tests/Fixtures/behaviours-record-1.json")
    let record = try RunRecord(JSONReader(JSONValue(parsing: text), path: "$"))
    let scope = try #require(record.outcome?.scope)
    #expect(
      scope.behaviours.contains { $0.occurrences > 0 } && !scope.unsupportedBehaviours.isEmpty)
    #expect(record.json.text(pretty: true) == text)
  }

  @Test func unknownQueuesAreListedAndStored() throws {
    var record = Self.record(seed: 1, [.init(name: "auto-ack", queues: 1)])
    record.outcome?.scope?.generatedQueues = 12
    record.outcome?.scope?.unknownQueues = [UnknownQueue(name: "stoat.a.mirrored", reason: "why")]
    let night = Self.summary([record])
    #expect(night.exitCode == 0 && night.terminalText(store: "s").contains("stoat.a.mirrored"))
    #expect(try SchemaValidator(document: "nightly-summary.schema.json").closed.accepts(night.json))
    #expect(try RunRecord(JSONReader(record.json, path: "$")) == record)
  }

  @Test func aKnownBugIsAcceptedForEveryCell() {
    var record = sampleRecord(Self.cell, seed: 1, findings: [sampleLoss])
    record.outcome?.scope = Self.record(seed: 1, [.init(name: "cancels")]).outcome?.scope
    var explanation = FindingExplanation(
      signature: sampleLoss.signature, kind: .knownBug, sentence: "")
    explanation.bugNames = ["a-bug"]
    record.outcome?.explanations = [explanation]
    let advice = FindingAdvice(FindingGroup.all(of: Self.summary([record]).findings)[0])
    #expect(advice.commands == ["{bug: a-bug, reason: Known bug}"])
  }

  @Test(arguments: [("a-bug", 0), ("another-bug", 1)])
  func aKnownBugInTheControlRunCanBeAccepted(name: String, exitCode: Int32) {
    var finding = sampleLoss
    finding.signature.isControl = true
    var record = sampleRecord(Self.cell, seed: 1, findings: [finding])
    var explanation = FindingExplanation(
      signature: finding.signature, kind: .knownBug, sentence: "")
    explanation.bugNames = ["a-bug"]
    record.outcome?.explanations = [explanation]
    var entry = AcceptedFinding(reason: "reported")
    entry.bug = name
    #expect(Self.summary([record], accepting: [entry]).exitCode == exitCode)
  }
}
