import Judging
import Operations
import Testing

@testable import Nightly

/// An acceptance covers only what was accepted.
@Suite struct AcceptanceTests {
  typealias Kind = FindingExplanation.Kind

  /// The nights of one store, each with one loss.
  private struct Nights {
    var tracker = FindingTracker()
    var cell = sampleCell("losing")
    var count = 0
    var isExpected = false

    mutating func add(
      _ kind: Kind, lead: String? = nil, bugs: [String] = [], accepting entries: AcceptedFinding...
    )
      -> NightSummary
    {
      count += 1
      var record = sampleRecord(cell, seed: 1, findings: [sampleLoss])
      record.outcome?.findings[0].isExpected = isExpected
      record.outcome?.explanations = [
        FindingExplanation(
          signature: sampleLoss.signature, kind: kind, sentence: "", bugNames: bugs, lead: lead)
      ]
      var night = sampleNight(count, cells: tracker.acceptances.resolve([cell]), records: [record])
      night.plan.accepted = tracker.acceptances.resolve(entries, among: tracker.open)
      return tracker.add(night)
    }
  }

  @Test(
    arguments: [(["a"], 0), (["a", "b"], 0), (["c"], 1), (["a", "c"], 1), ([], 1)]
      as [([String], Int32)])
  func anEntryAcceptsOnlyTheBugThatItNames(bugs: [String], exitCode: Int32) {
    var nights = Nights()
    let named = ["a", "b"].map { AcceptedFinding(reason: "Ours.", cause: .knownBug, bug: $0) }
    let night = nights.add(
      bugs.isEmpty ? .unexplained : .knownBug, bugs: bugs, accepting: named[0], named[1])
    #expect(night.exitCode == exitCode && night.allWarnings == [])
  }

  @Test func anEntryForAllKnownBugsSaysWhatItCovered() {
    var nights = Nights()
    let entry = AcceptedFinding(reason: "Ours.", cause: .knownBug)
    let night = nights.add(.knownBug, bugs: ["outdated-ack"], accepting: entry)
    #expect(night.exitCode == 0 && night.allWarnings.map { $0.contains("outdated-ack") } == [true])
  }

  @Test(arguments: Kind.allCases, [false, true])
  func anEntryKeepsTheCauseThatItWasWrittenFor(first: Kind, isByID: Bool) {
    var nights = Nights()
    let id = nights.add(first).findings[0].id
    var entry = AcceptedFinding(queueType: .mirrored, finding: isByID ? id : nil, reason: "Ours.")
    #expect(nights.add(first, accepting: entry).exitCode == 0)
    for reason in ["Ours.", "Ours.", "Reworded."] {
      entry.reason = reason
      #expect(
        nights.add(.unexplained, accepting: entry).exitCode == (first == .unexplained ? 0 : 1))
    }
    #expect(nights.add(first, accepting: entry).exitCode == 0)
  }

  @Test(
    arguments: [
      ("Documented behaviour", nil, 1), ("Known bug", nil, 1), ("Ours.", "ra#508", 1),
      ("Ours.", nil, 0), ("Known bug, our ticket 412", nil, 0),
    ] as [(String, String?, Int32)])
  func aNewStoreDoesNotWidenAnEntry(reason: String, lead: String?, exitCode: Int32) {
    var nights = Nights()
    let entry = AcceptedFinding(queueType: .mirrored, reason: reason)
    for _ in 1...3 {
      #expect(nights.add(.unexplained, lead: lead, accepting: entry).exitCode == exitCode)
    }
  }

  @Test(arguments: [
    (AcceptedFinding.Cause.documented, [Kind.documented]), (.knownBug, [.knownBug]),
    (.any, Kind.allCases),
  ])
  func aStatedCauseDecides(cause: AcceptedFinding.Cause, covered: [Kind]) {
    var nights = Nights()
    let entry = AcceptedFinding(queueType: .mirrored, reason: "Ours.", cause: cause)
    #expect(Kind.allCases.filter { nights.add($0, accepting: entry).exitCode == 0 } == covered)
  }

  @Test(arguments: [(nil, 0), ("ra#508", 1)] as [(String?, Int32)])
  func anExpectationDoesNotCoverANearMatch(lead: String?, exitCode: Int32) {
    var nights = Nights(isExpected: true)
    let summary = nights.add(.unexplained, lead: lead)
    #expect(summary.exitCode == exitCode && summary.cells[0].failing == exitCode)
  }

  @Test func anUnexplainedLossAfterDocumentedOnesIsFirstSeenTonight() {
    var nights = Nights()
    _ = nights.add(.documented)
    #expect(nights.add(.unexplained).markdown.contains("First seen tonight"))
    #expect(nights.add(.unexplained).findings[0].status == .stillFailing)
  }

  @Test func theIDOfAnEarlierReleaseSurvivesOtherHosts() throws {
    var nights = Nights()
    nights.cell.settings.append(Cell.Setting("host", "first"))
    let entry = AcceptedFinding(finding: nights.add(.documented).findings[0].id, reason: "Ours.")
    var ids: Set<String> = []
    for host in ["second", "third", "fourth"] {
      nights.cell.id = try #require(CellID(host))
      nights.cell.stableID = CellID("stable")
      nights.cell.settings[1].value = host
      let summary = nights.add(.documented, accepting: entry)
      #expect(summary.exitCode == 0 && summary.findings.map(\.status) == [.stillFailing])
      ids.insert(summary.findings[0].id)
    }
    #expect(ids.count == 1)
  }
}
