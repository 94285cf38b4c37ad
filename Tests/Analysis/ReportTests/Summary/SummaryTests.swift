import Environment
import Harness
@testable import Judging
import Operations
import TestNeeds
import Testing

@testable import Report

@Suite struct SummaryTests {
  private static func set(_ name: MeasureName, _ count: Int, in queue: inout QueueResult) {
    queue.measures.removeAll { $0.key == .whole(name) }
    queue.measures.append(Measure(name, queue: queue.description.id, .count(count)))
  }

  private static func violate(_ guarantee: Guarantee, in queue: inout QueueResult) {
    let text = String(repeating: "a long counterexample ", count: 30)
    let witness = Witness(from: SampleResult.at(7), to: SampleResult.at(8), text: WitnessText(text))
    queue.findings.removeAll { $0.guarantee == guarantee }
    queue.findings.append(
      SampleResult.finding(
        queue.description.id.rawValue, guarantee, .violated, violations: 5, witnesses: [witness]))
  }

  /// The sample's quorum queue alone, which is valid.
  private static var clean: CompareResult {
    var result = SampleResult.compare
    result.run.queues = [SampleResult.quorum]
    return result
  }

  private static func text(_ result: CompareResult, colour: Bool = false) -> String {
    var footer = SummaryFooter()
    footer.argument = "runs/latest"
    footer.report = "runs/latest/report.html"
    footer.exitCode = 0
    let style = TerminalStyle(colour: colour, width: 80)
    return TerminalSummary(result, style: style, footer: footer).text
  }

  /// The summary without line breaks and padding.
  private static func words(_ result: CompareResult) -> String {
    text(result).split(whereSeparator: \.isWhitespace).joined(separator: " ")
  }

  @Test(arguments: [
    "Mirrored queues lost 97 of 2,030 confirmed messages", "during fault \"isolate n1\"",
    "classic and quorum lost none", "lost 0 97 0 - never delivered 0 97 0", "nacked – – 7",
    "duplicate deliveries 0 97 30", "cluster-wide 35.8 s 5.31 s 10.6 s",
    "recovery 350 ms 1.24 s 2.05 s", "isolate n1 at 5.8–19.8 s, kill n1 at 22.8–26.8 s",
    "message 3.210", "Control run without faults: valid",
    "As expected: mirrored:lost>0.", "Exit code 0.", "Report: runs/latest/report.html",
    "Next: stoat check --explain runs/latest", "Reproduce: stoat compare",
  ])
  func theSummaryStatesAFact(fact: String) throws {
    var result = SampleResult.compare
    result.expectation = try Expectation(parsing: "mirrored:lost>0")
    let words = Self.words(result)
    #expect(words.contains(fact), "\(words)")
  }

  @Test(arguments: [(true, false), (false, true)])
  func onlyAPassShowsWhatDoesNotAffectTheVerdict(isInvalid: Bool, isShown: Bool) {
    var result = Self.clean
    Self.violate(.requeuePosition, in: &result.run.queues[0])
    if isInvalid { Self.violate(.atLeastOnce, in: &result.run.queues[0]) }
    let words = Self.words(result)
    #expect(words.contains("violated requeue-position") == isShown, "\(words)")
    #expect(words.contains("--verbose also shows 1 more violation") == !isShown, "\(words)")
  }

  @Test func anInvalidRunStillWarnsOfLeftovers() {
    var result = SampleResult.compare
    result.run.warnings = [RunWarning(.leftovers, "a node is still running")]
    #expect(Self.words(result).contains("a node is still running"))
  }

  @Test func requeuedMessagesThatDisappearedAreLost() {
    var result = SampleResult.compare
    Self.set(.lost, 0, in: &result.run.queues[1])
    Self.set(.droppedUnacknowledged, 20, in: &result.run.queues[1])
    let summary = RunSummary(result)
    #expect(summary.headline.hasPrefix("Mirrored queues lost 20 of 2,030"))
    #expect(summary.header == ["", "classic", "mirrored", "quorum"])
    #expect(summary.rows[2] == ["lost", "0", "20", "0"])
    #expect(summary.rows[3] == ["  - delivered, then gone", "–", "20", "–"])
    let full = FigureTable(result.run).measures.filter { $0.label.hasPrefix("lost") }.map {
      measure in
      TextTable.Row(
        label: measure.label,
        cells: result.run.queueTypes.map { FigureTable.cell(measure, $0.figure(of: measure)) })
    }
    #expect(full.map { $0.cells[1].text } == ["20", "20"])
  }

  @Test func aViolationComesBeforeWhatIsUnknown() {
    var result = Self.clean
    result.run.queues[0].findings[0].judgement = .unknown("the drain timed out")
    #expect(RunSummary(result).rows[2] == ["lost", "unknown"])
    #expect(Self.words(result).contains("at-least-once is unknown: the drain timed out"))
    #expect(Self.words(result).contains("Next: stoat check --verbose runs/latest"))
    Self.violate(.replicasAgree, in: &result.run.queues[0])
    #expect(RunSummary(result).headline.hasPrefix("Replicas diverged in quorum queues"))
  }

  @Test(arguments: [
    ("commit rule", "The invariant \"commit rule\" was violated; quorum queues lost none"),
    (SimulatorViolation.nodeCrash, "A node crashed; quorum queues lost none"),
  ])
  func theHeadlineNamesASimulatorViolation(name: String, prefix: String) {
    var result = Self.clean
    Self.violate(.cleanLogs, in: &result.run.queues[0])
    let event = SimulatorViolation(name: name, detail: "on n1").event
    result.run.timeline.brokerEvents = [BrokerRecord(at: SampleResult.at(7), event)]
    #expect(RunSummary(result).headline.hasPrefix(prefix))
  }

  @Test func aFailedControlRunIsVisible() {
    var result = Self.clean
    result.control?.queues[2].findings[0].judgement = .violated
    #expect(RunSummary(result).headline.hasPrefix("The control run without faults was invalid"))
    #expect(Self.words(result).contains("invalid (quorum: 1 confirmed message lost)"))
  }

  @Test(arguments: [(0, 2), (2, 3)])
  func violationsThatRestateAnotherAreOne(processedTwice: Int, expected: Int) {
    var queue = SampleResult.quorum
    let violated: [Guarantee] = [
      .atLeastOnce, .exactlyOnceEffect, .linearizableFIFO, .linearizableBag, .cleanLogs,
    ]
    for guarantee in violated { Self.violate(guarantee, in: &queue) }
    Self.set(.effectsAfterSettledAck, processedTwice, in: &queue)
    var run = SampleResult.faulted
    run.queues = [queue, queue]
    let found = Violation.all(in: run)
    #expect(found.count == expected)
    #expect(found.first?.finding.violations == 10)
    #expect(found.last?.finding.violations == 5, "all queues share the logs")
  }

  @Test(arguments: [
    (Guarantee.clusterRecovers, "the cluster did not recover"),
    (.progress, "clients made no progress in"), (.singleActive, "two consumers were active"),
  ])
  func livenessIsNamedBesideALossThoughNotRequired(guarantee: Guarantee, words: String) {
    var result = SampleResult.compare
    for place in result.run.queues.indices {
      let finding = SampleResult.finding(UInt32(place), guarantee, .violated)
      result.run.queues[place].findings.append(finding)
    }
    #expect(RunSummary(result).headline.ranges(of: words).count == 1)
  }

  @Test func aColumnShowsTheQueueThatCouldTestAGuarantee() {
    var (pushed, polled) = (SampleResult.quorum, SampleResult.quorum)
    pushed.findings.append(SampleResult.finding(2, .linearizableFIFO, .notExercised("pushed")))
    polled.findings.append(SampleResult.finding(2, .linearizableFIFO, .held))
    var result = Self.clean
    result.run.queues = [pushed, polled]
    let summary = RunSummary(result)
    #expect(summary.rows.contains(["linearizable", "yes"]))
    #expect(summary.rows.contains(["confirmed", "4,022"]))
    #expect(summary.untested == [.exclusiveHold])
  }

  @Test func colourChangesNothingElse() throws {
    let escapes = try Regex("\u{1B}\\[[0-9;]*m")
    let (coloured, plain) = (
      Self.text(SampleResult.compare, colour: true), Self.text(SampleResult.compare)
    )
    #expect(coloured != plain)
    #expect(coloured.replacing(escapes, with: "") == plain)
  }

  /// Many queues, violations, faults and warnings, with long names and huge counts.
  private static func crowded(_ long: String) throws -> CompareResult {
    var result = SampleResult.compare
    for place in result.run.queues.indices {
      result.run.queues[place].description.name = long
      for guarantee in Guarantee.allCases where guarantee != .prefetch {
        violate(guarantee, in: &result.run.queues[place])
      }
      result.run.queues[place].findings.append(
        SampleResult.finding(UInt32(place), .prefetch, .notExercised(long)))
      let names: [MeasureName] = [.lost, .droppedUnacknowledged, .lostDeadLetter, .undrained]
      for name in names { set(name, 1 << 50, in: &result.run.queues[place]) }
    }
    let queues = result.run.queues
    result.run.queues = (0..<30).map { queues[$0 % 3] }
    for number in UInt32(4)..<40 {
      let fault = FaultID(number)
      result.run.schedule.steps.append(
        PlannedStep(id: fault, at: .zero, name: "kill", target: long))
      let event = FaultEvent(fault: fault, name: "kill", stage: .began, nodes: [], detail: long)
      result.run.timeline.faults.append(FaultRecord(at: SampleResult.at(50), event))
      result.run.warnings.append(RunWarning(.other, long))
    }
    result.run.schedule.name = long
    result.run.reproduce = long
    result.control?.warnings = [RunWarning(.truncated, long)]
    result.expectation = try Expectation(parsing: "quorum:valid mirrored:valid control:valid")
    return result
  }

  @Test(arguments: [
    ("stoat compare --set a=stoat", "./bin/stoat compare --set a=stoat"),
    ("A=amqp://h stoat test  'a b'", "A=amqp://h ./bin/stoat test  'a b'"),
    ("prompt-stoat replay stoat", "prompt-stoat replay stoat"),
  ])
  func printedCommandsNameTheProgramAsItWasCalled(stored: String, printed: String) {
    var result = Self.clean
    result.run.reproduce = stored
    var footer = SummaryFooter()
    footer.program = "./bin/stoat"
    let text = footer.text(of: result, style: TerminalStyle(colour: false, width: 100))
    #expect(text.hasSuffix("\nReproduce: \(printed)"), "\(text)")
    #expect(text.contains("./bin/stoat scenarios"), "\(text)")
  }

  @Test(
    .needs(.time),
    arguments: [(80, 10, 0), (80, 140, 4), (80, 300, 0), (100, 400, 4), (200, 180, 0)])
  func anyRunFitsOneScreen(width: Int, nameLength: Int, reserved: Int) throws {
    let long = String(repeating: "long name ", count: nameLength / 10)
    var footer = SummaryFooter()
    footer.argument = long
    footer.report = long
    footer.remark = long
    let style = TerminalStyle(colour: false, width: width)
    let result = try Self.crowded(long)
    let text = TerminalSummary(result, style: style, footer: footer, reserved: reserved).text
    let lines = text.split(separator: "\n", omittingEmptySubsequences: false)
    let rows: [Int] = lines.map { max(1, ($0.count + width - 1) / width) }
    #expect(rows.reduce(0, +) <= 35 - reserved, "\(text)")
    let showsSome = text.contains(" violated ") || text.contains("Broker errors")
    #expect(text.contains(showsSome ? #/\d more violations/# : #/\d violations/#), "\(text)")
    #expect(!lines.contains { $0.hasSuffix("…") }, "\(text)")
    #expect(lines.contains { $0.hasPrefix("Faults") && $0.hasSuffix(" more") }, "\(text)")
  }
}
