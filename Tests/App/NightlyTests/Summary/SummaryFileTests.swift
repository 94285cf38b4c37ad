import CanonicalJSON
import Harness
import Judging
import Operations
import Store
import TestSupport
import Testing

@testable import Nightly

struct SummaryFileTests {
  /// The second of two nights. The first `failing` cells lose messages, the next lost some only in
  /// the first night, and the last does not run.
  private static func summary(cells count: Int, failing: Int, hasRules: Bool = false)
    -> NightSummary
  {
    let cells = (0..<count).map { sampleCell("cell-\($0)") }
    var tracker = FindingTracker()
    let earlier = sampleRecord(cells[failing], seed: 1, findings: [sampleLoss])
    _ = tracker.add(sampleNight(1, cells: cells, records: [earlier]))
    var records: [RunRecord] = []
    for (index, cell) in cells.enumerated() {
      records.append(sampleRecord(cell, seed: 2, findings: index < failing ? [sampleLoss] : []))
    }
    if hasRules {
      records[0].outcome?.scope = RunOutcome.Scope(
        hosts: [], faults: [], answers: [],
        exercises: [RuleExercise(.oneVote, queues: 1, detail: "n2 voted")],
        behaviours: [BehaviourTally(name: "cancels", queues: 1, occurrences: 3)],
        generatedQueues: 4, unknownQueues: [UnknownQueue(name: "q", reason: "not drained")])
      var held = ClaimResult(.quorum, .noLoss, .held)
      held.tried = Exercise(.confirmedMessages, 4_000)
      held.undecided = UndecidedQueues(queues: 1, messages: 7)
      let advice = try? DoubtAdvice(
        JSONReader(["cause": "mq2 stalled.", "next_step": "Check it."], path: "$"))
      records[0].outcome?.details = RunDetails(claims: [held], doubt: advice)
      records[0].outcome?.inconclusive = "the queue was not confirmed empty"
      var known = FindingExplanation(
        signature: sampleLoss.signature, kind: .knownBug, sentence: "Lost.")
      known.bugNames = ["drain-master"]
      records[0].outcome?.explanations = [known]
    }
    var night = sampleNight(2, cells: cells, records: records)
    night.records.removeLast()
    night.status.reason = "the time budget was spent"
    var unused = AcceptedFinding(reason: "fixed long ago")
    unused.queueType = .plain
    night.plan.accepted = [unused]
    return tracker.add(night)
  }

  @Test func markdownHasEverythingAboutAFinding() {
    let text = Self.summary(cells: 3, failing: 1).markdown
    let parts = [
      "First seen tonight (1 of 1 run) in cell-0", "mirrored at-least-once", "lost 746 of 4,000",
      "[report](runs/cell-0-2/report.html)", "`stoat compare --scenario cell-0 --seed 2`",
      "Not seen again in 1 run", "`nights/night-1/runs/cell-1-1/report.html`",
      "the time budget was spent", "cell-2", "fixed long ago",
    ]
    #expect(parts.filter { !text.contains($0) } == [])
  }

  @Test func theSummaryNamesWhatStoatChanged() throws {
    let text = try ProjectFiles.text("Tests/Fixtures/changes-1/run-record.json")
    let stored = try RunRecord(JSONReader(JSONValue(parsing: text), path: "$"))
    let cell = sampleCell("cell")
    var record = sampleRecord(cell, seed: 1)
    record.outcome?.changes = try #require(stored.outcome?.changes)
    var tracker = FindingTracker()
    let summary = tracker.add(sampleNight(1, cells: [cell], records: [record]))
    for text in [summary.markdown, summary.terminalText(store: "store")] {
      #expect(text.contains("Changed: Stoat set the net tick time to 5 s"))
    }
  }

  @Test(arguments: [0, 1, 6, 7, 8, 50])
  func aLargeNightFitsOnOneScreen(failing: Int) {
    let summary = Self.summary(cells: 200, failing: failing)
    for text in [summary.markdown, summary.terminalText(store: "store") + "\n"] {
      let lines = text.split(separator: "\n", omittingEmptySubsequences: false).dropLast()
      #expect(lines.count <= SummaryScreen.height || text == summary.markdown)
      #expect(text.contains("cell-199"))
      let shown = lines.count { $0.contains("stoat compare") }
      #expect(shown == failing || text.contains("and \(failing - shown) more"))
    }
  }

  @Test func anAcceptedFindingIsCountedApart() {
    let cells = [sampleCell("first"), sampleCell("second")]
    let records = cells.map { sampleRecord($0, seed: 1, findings: [sampleLoss]) }
    var tracker = FindingTracker()
    _ = tracker.add(sampleNight(1, cells: cells, records: records))
    var night = sampleNight(2, cells: cells, records: records)
    var entry = AcceptedFinding(reason: "reported")
    entry.settings = cells[1].settings
    night.plan.accepted = [entry]
    let summary = tracker.add(night)
    #expect(
      summary.headline == "Nothing new: 1 failure recurred in 1 of 2 runs; 1 other is accepted.")
    #expect(summary.markdown.contains("accepted: reported"))
  }

  @Test func terminalTextEndsWithThePaths() {
    let text = Self.summary(cells: 3, failing: 1).terminalText(store: "store/")
    let paths = text.split(separator: "\n").suffix(2).map { line in
      String(line.split(separator: " ").last ?? "")
    }
    #expect(paths == ["store/nights/night-2/summary.md", "store/index.html"])
  }

  @Test func junitHasACasePerCell() {
    let text = Self.summary(cells: 3, failing: 1).junit
    #expect(text.contains(#"tests="5" failures="1" errors="1" skipped="1""#))
    #expect(text.contains(#"name="cell-2" time="0"><skipped"#))
  }

  @Test func namesStayText() {
    let cell = sampleCell("<b>[x](y)\n# z")
    var loss = sampleLoss
    loss.signature.queueType = .plain
    var record = sampleRecord(cell, seed: 1, findings: [loss])
    record.directory = "a b)"
    record.outcome?.reproduce = "stoat compare --scenario 'a|`b'"
    var tracker = FindingTracker()
    let summary = tracker.add(sampleNight(1, cells: [cell], records: [record]))
    #expect(summary.markdown.contains(##"in \<b\>\[x\](y) \# z"##))
    #expect(summary.markdown.contains("(runs/a%20b%29/report.html)"))
    #expect(summary.markdown.contains("``stoat compare --scenario 'a|`b'``"))
    #expect(!summary.junit.contains("<b>"))
  }

  @Test func theWrittenFileIsDescribedByTheSchemaAndTheReverse() throws {
    let scratch = try ScratchDirectory()
    let store = try NightStore(creating: scratch.file("store"))
    let summary = Self.summary(cells: 3, failing: 1, hasRules: true)
    try store.save(summary.night.plan)
    try SummaryFiles.write(summary, in: store)
    let bytes = try SmallFile.read(scratch.file("store/nights/night-2/summary.json"))
    let value = try JSONValue(parsing: String(decoding: bytes, as: UTF8.self))
    let validator = try SchemaValidator(document: "nightly-summary.schema.json").closed
    #expect(try validator.accepts(value))
    #expect(try validator.properties(of: value) == validator.properties)
    withExtendedLifetime(scratch) {}
  }

  private static let words: [(place: String, words: [String])] = [
    ("properties/canary", NightSummary.Canary.allCases.map(\.rawValue)),
    ("$defs/finding/properties/status", TrackedFinding.Status.allCases.map(\.rawValue)),
    ("$defs/cell/properties/state", NightSummary.CellTally.State.allCases.map(\.rawValue)),
    ("$defs/run/properties/purpose", PlannedRun.Purpose.allCases.map(\.rawValue)),
    ("$defs/run/properties/state", CountedRun.Progress.allCases.map(\.rawValue)),
  ]

  @Test(arguments: words)
  func theSchemaHasTheWordsOfTheProgram(place: String, words: [String]) throws {
    let validator = try SchemaValidator(document: "nightly-summary.schema.json").closed
    #expect(validator.words(at: place) == words)
  }
}
