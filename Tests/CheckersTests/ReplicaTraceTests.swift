import Checkers
import Environment
import Harness
import Judging
import Operations
@testable import Stories
import TestNeeds
import Testing

/// Writes the trace of a node that has one replica of the queue `quorum`.
private struct Trace {
  private(set) var text = ""
  private var number = 0

  init() { boot() }

  mutating func boot() {
    text += "\nstoat-trace\t1\n"
    number = 0
    add("queue\t0\t/\tquorum")
  }

  mutating func add(_ fields: String) {
    text += "\(number)\t\(fields)\n"
    number += 1
  }

  /// By default, the digests are those of a correct replica.
  mutating func apply(
    _ index: Int, _ action: String = "other", _ subject: String = "{settle}", command: Int? = nil,
    state: Int? = nil, removed: String = "", time: Int? = nil
  ) {
    let numbers = [0, index, 1, time ?? index, command ?? 1000 + index, state ?? 2000 + index]
    add(([action] + numbers.map(String.init) + [removed, subject]).joined(separator: "\t"))
  }

  /// A kill can end the file anywhere after the last complete write.
  mutating func loseTail(bytes: Int) { text.removeLast(bytes) }

  var ended: String {
    var trace = self
    trace.add("end")
    return trace.text
  }
}

@Suite struct ReplicaTraceTests {
  private enum Bug: CaseIterable { case none, command, state }

  private static let queue = QueueID(1)

  private func traces(_ texts: [String]) -> ReplicaTraces {
    ReplicaTraces(of: Story.header.nodes) { Array(texts[Int($0.rawValue) - 1].utf8) }
  }

  private func check(_ texts: [String], storage: [ReplicaStorage]? = nil) throws -> (
    finding: Finding, report: SuiteReport
  ) {
    var criteria = Story.criteria
    criteria.traces = traces(texts)
    criteria.storage = storage
    var story = Story()
    story.drained()
    let report = CheckerSuite.check(
      story.history, criteria: criteria, checkers: [StateMachineSafety.self])
    #expect(report.findings.count == 1, "only the quorum queue is traced")
    return (try #require(report.finding(.stateMachineSafety, of: Self.queue)), report)
  }

  private func correct(upTo last: Int = 10) -> Trace {
    var trace = Trace()
    for index in 1...last { trace.apply(index) }
    return trace
  }

  /// Followers are killed, recover from snapshots and skip entries by installing one. The last
  /// boot of one of them may have a bug, after which its states stay different.
  @Test(.needs(.time), arguments: 1...120 as ClosedRange<UInt64>) func itFindsWhatWasPlanted(
    seed: UInt64
  ) throws {
    var random = SeededGenerator(seed: seed)
    func draw(_ range: ClosedRange<Int>) -> Int {
      range.lowerBound + Int(random.draw(below: UInt64(range.count)))
    }
    let (bug, culprit, planted) = (Bug.allCases[draw(0...2)], draw(1...2), draw(2...58))
    var texts = [correct(upTo: 60).ended]
    for follower in 1...2 {
      var trace = Trace()
      for _ in 0..<draw(0...3) {
        let (first, skipped) = (draw(1...40), draw(0...10))
        for index in first...first + 5 { trace.apply(index) }
        for index in first + 6 + skipped...first + 10 + skipped { trace.apply(index) }
        trace.loseTail(bytes: draw(0...90))
        trace.boot()
      }
      for index in draw(1...planted)...60 {
        let isBuggy = follower == culprit && bug != .none
        trace.apply(
          index, command: isBuggy && bug == .command && index == planted ? 7 : nil,
          state: isBuggy && index > planted ? 8 : nil)
      }
      texts.append(draw(0...1) == 0 ? trace.ended : trace.text + ReplicaTraces.downMarker)
    }
    let (finding, report) = try check(texts)
    #expect(finding.judgement == (bug == .none ? .held : .violated))
    let indexes = report.measures.filter { $0.key != .comparedEntries }
    let key: MeasureKey = bug == .command ? .firstDifferentCommand : .firstDifferentState
    #expect(indexes == (bug == .none ? [] : [Measure(key, queue: Self.queue, .count(planted))]))
  }

  @Test func aReplicaMustAgreeWithItselfAfterARestart() throws {
    var restarted = correct()
    restarted.boot()
    restarted.apply(4)
    restarted.apply(5, state: 9)
    let finding = try check([restarted.ended, Trace().ended, Trace().ended]).finding
    let text = try #require(finding.witnesses.first).text
    #expect(text.contains("index 4") && text.contains("n1 after a restart"))
  }

  @Test(arguments: ["line", "end", "file", "limit", "entry", "version", "garbage"])
  func aGapIsUnknownAndHidesNoDivergence(missing: String) throws {
    let whole = correct().ended
    var undecoded = correct()
    undecoded.add("gap\tbadarg")
    let texts = [
      "line": whole.textLines.filter { !$0.hasPrefix("3\t") }.joined(separator: "\n"),
      "end": correct().text, "file": ReplicaTraces.downMarker,
      "limit": correct().text + "\nfull\n" + ReplicaTraces.downMarker, "entry": undecoded.ended,
      "version": whole.replacing("trace\t1", with: "trace\t3"),
      "garbage": whole.replacing("1003", with: "x"),
    ]
    let text = try #require(texts[missing])
    #expect(try check([whole, whole, text]).finding.judgement.verdict == .unknown)
    let diverged = whole.replacing("2007", with: "9")
    #expect(try check([whole, diverged, text]).finding.judgement == .violated)
  }

  @Test func tracesWithoutEntriesProveNothing() throws {
    let empty = Trace().ended
    #expect(try check([empty, empty, empty]).finding.judgement.verdict == .unknown)
    #expect(try check([correct().ended, empty, empty]).finding.judgement != .held)
  }

  @Test(arguments: [(2, Verdict.valid), (3, .unknown)] as [(UInt32, Verdict)])
  func aRunningReplicaMustBeInItsTrace(node: UInt32, verdict: Verdict) throws {
    let replica = ReplicaStorage(
      queue: "quorum", node: NodeID(node), messages: 0, deadLetters: 0, snapshotIndex: 0,
      entriesAfterSnapshot: 10,
      segmentBytes: 0, members: 3)
    let texts = [correct().ended, correct().ended, Trace().ended]
    #expect(try check(texts, storage: [replica]).finding.judgement.verdict == verdict)
  }

  @Test(arguments: [false, true]) func aQueueThatIsDeclaredAgainHasANewLog(diverges: Bool) throws {
    let texts = (1...3).map { node in
      var trace = correct()
      for index in 1...5 {
        let command = diverges && node == 3 && index == 4 ? 1 : 50 + index
        trace.apply(index, command: command, state: 70 + index, time: 100 + index)
      }
      return trace.ended
    }
    #expect(try check(texts).finding.judgement == (diverges ? .violated : .held))
  }

  @Test func aMessageIsLocatedInTheLogOfADeletedQueue() {
    var trace = Trace()
    trace.apply(1)
    trace.apply(2, "enqueue", "1")
    trace.apply(1, time: 100)
    let found = LossLocator(traces(Array(repeating: trace.ended, count: 3))).locate(
      [1, 2].map(MessageID.init(rawValue:)), in: "quorum")
    #expect(found == [.enqueued(index: 2), .neverApplied])
  }

  /// Message 1 is with a consumer while a limit drops message 2, and a purge the next two.
  @Test func aMessageThatLeftTheBacklogIsLocated() {
    var trace = Trace()
    trace.apply(1)
    for message in 1...3 { trace.apply(message + 1, "enqueue", "\(message)") }
    trace.apply(5, "enqueue", "4", removed: "+1")
    trace.apply(6, "other", "{purge}")
    trace.apply(7, "other", "{settle}", removed: "+2")
    trace.apply(8, "enqueue", "5", removed: "2")
    let texts = Array(repeating: trace.ended, count: 3)
    let found = LossLocator(traces(texts)).locate(
      (1...5).map(MessageID.init(rawValue:)), in: "quorum")
    let commands = [
      (7, "{settle}"), (4, "the enqueue of message 0.3"), (6, "{purge}"), (6, "{purge}"),
    ]
    let removals = commands.map {
      LossLocator.Location.removed(index: $0, by: Story.header.nodes, command: $1)
    }
    #expect(found == removals + [.enqueued(index: 8)])
  }

  @Test(arguments: [false, true]) func aLostMessageIsLocated(hasGap: Bool) {
    let texts = (1...3).map { node in
      var trace = Trace()
      trace.apply(1)
      trace.apply(2, "ignored", "2")
      if node == 1 {
        trace.apply(3, "enqueue", "3", command: 5)
      } else {
        trace.apply(3, "other", "noop")
      }
      trace.apply(4, "enqueue", "4")
      trace.apply(5, "other", "{settle,c,[0]}")
      trace.apply(6, "enqueue", "5", removed: node == 1 ? "" : "4")
      return hasGap && node == 3 ? trace.text : trace.ended
    }
    let (n1, n2, n3) = (NodeID(1), NodeID(2), NodeID(3))
    let found = LossLocator(traces(texts)).locate(
      (1...5).map(MessageID.init(rawValue:)), in: "quorum")
    let expected: [LossLocator.Location?] = [
      hasGap ? nil : .neverApplied, hasGap ? nil : .ignored(index: 2),
      .partlyApplied(index: 3, by: [n1], others: [n2, n3], command: "noop"),
      .removed(index: 5, by: [n2, n3], command: "{settle,c,[0]}"),
      hasGap ? nil : .enqueued(index: 6),
    ]
    #expect(found == expected)
  }
}
