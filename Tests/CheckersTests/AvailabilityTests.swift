import Checkers
import Environment
import Harness
@testable import Judging
@testable import Stories
import Operations
import Testing

@Suite struct AvailabilityTests {
  private func at(_ milliseconds: Int) -> Instant { .zero + .milliseconds(milliseconds) }

  /// A story that publishes at given milliseconds.
  private struct Timeline {
    var story = Story()

    mutating func at(_ milliseconds: Int) -> Self {
      story.now = .zero + .milliseconds(milliseconds)
      return self
    }

    mutating func begin(_ milliseconds: Int, _ client: UInt32 = 0) -> MessageID {
      story.now = .zero + .milliseconds(milliseconds)
      return story.begin(client, session: nil)
    }

    mutating func end(
      _ milliseconds: Int, _ message: MessageID, _ outcome: Outcome = .ok(.confirmed)
    ) {
      story.now = .zero + .milliseconds(milliseconds)
      story.end(message, outcome)
    }

    mutating func phase(_ milliseconds: Int, _ phase: Phase) {
      story.now = .zero + .milliseconds(milliseconds)
      story.add(.phase(phase))
    }

    mutating func fault(_ milliseconds: Int, _ id: UInt32, _ name: String, _ stage: FaultStage) {
      story.now = .zero + .milliseconds(milliseconds)
      story.fault(id, name, stage)
    }

    /// By node, nil for the whole queue: when the longest span began and how long it was, in ms.
    func longest(_ node: UInt32? = nil) throws -> [Int64] {
      let report = story.check()
      #expect(report.failures == [])
      let summary = try #require(
        report.availability.first { $0.queue == QueueID(0) && $0.node == node.map { NodeID($0) } })
      guard let from = summary.longestFrom, let length = summary.longest else { return [] }
      return [from.nanoseconds / 1_000_000, length.nanoseconds / 1_000_000]
    }
  }

  /// Attempts that go on for no longer than the bound cannot have broken it, whatever the length of
  /// the load phase.
  @Test(arguments: [(4_000, 4_000, false), (5_001, 5_001, true), (4_000, 100_000, false)])
  func attemptsHaveToGoOnForLongerThanTheBound(last: Int, end: Int, isHeld: Bool) throws {
    var line = Timeline()
    for time in stride(from: 0, through: last - 10, by: 500) {
      line.end(time + 10, line.begin(time))
    }
    line.end(last, line.begin(last - 10))
    line.phase(end, .recovery)
    let finding = try #require(
      line.story.check().finding(.boundedUnavailability, of: QueueID(0)))
    #expect((finding.judgement == .held) == isHeld)
    #expect(
      isHeld
        || finding.judgement
          == .notExercised(
            "the load ran for 4 s, too short to test the 5 s outage limit")
    )
    #expect(finding.exercises.last == Exercise(.offeredMilliseconds, last))
  }

  /// Short bursts far apart do not add up: in none of them the bound can be broken.
  @Test func burstsDoNotAddUp() {
    var line = Timeline()
    for burst in 0..<5 {
      for time in stride(from: burst * 10_000, to: burst * 10_000 + 3_000, by: 500) {
        line.end(time + 10, line.begin(time))
      }
    }
    line.phase(60_000, .recovery)
    #expect(line.story.check().judgement(.boundedUnavailability)?.name == "not exercised")
  }

  /// A pause in which the harness stood still is its own, and so are the times of that.
  @Test(arguments: [(0, Judgement.violated), (900, .violated), (6_000, nil)])
  func aStallOfTheHarnessAccusesNobody(lag: Int, expected: Judgement?) {
    var line = Timeline()
    let first = line.begin(0)
    line.fault(100, 1, "heal", .began)
    line.fault(101, 1, "heal", .proved)
    line.end(1000, first)
    line.end(9000, line.begin(1001))
    line.story.now = .zero + .milliseconds(9001)
    line.story.add(.watched(HarnessWatch(loopLag: .milliseconds(lag))))
    line.phase(9100, .recovery)
    let report = line.story.check()
    #expect(expected == nil || report.judgement(.boundedUnavailability) == expected)
    #expect(
      expected != nil
        || report.judgement(.boundedUnavailability)
          == .unknown(
            "1 outage exceeded the limit, but the harness lagged by 6 s (event loop or TCP proxy)")
    )
    let isTimed = lag < 1000
    let longest = report.measure(.longestUnavailability, of: QueueID(0))
    let recovery = report.measure(.recovery(.heal, FaultID(1), node: nil), of: QueueID(0))
    #expect((longest == .duration(.milliseconds(7999))) == isTimed)
    #expect((recovery == .duration(.milliseconds(8900))) == isTimed)
  }

  /// Only where it was: a stall before the pause does not excuse it, if it is not as long.
  @Test(arguments: [(2_000, "violated"), (4_000, "unknown")])
  func aStallSomewhereElseDoesNotExcuse(lag: Int, expected: String) {
    var line = Timeline()
    line.end(10, line.begin(0))
    line.story.now = .zero + .milliseconds(2_500)
    line.story.add(.watched(HarnessWatch(relayLag: .milliseconds(lag))))
    line.end(18_000, line.begin(10_000))
    line.story.now = .zero + .milliseconds(18_001)
    line.story.add(.watched(HarnessWatch(relayLag: .milliseconds(lag))))
    line.phase(18_100, .recovery)
    #expect(line.story.check().judgement(.boundedUnavailability)?.name == expected)
  }

  @Test func aSpanRunsFromTheFirstWaitingPublishToTheNextSuccess() throws {
    var line = Timeline()
    line.end(110, line.begin(100))
    let waiting = line.begin(500)
    let next = line.begin(600)
    line.end(900, waiting, .info(.timeout))
    line.end(1500, next)
    line.phase(1501, .recovery)
    #expect(try line.longest() == [500, 1000])
  }

  @Test func whatStillWaitsAtASuccessIsOfferedFromThen() throws {
    var line = Timeline()
    let first = line.begin(100)
    let second = line.begin(101)
    line.end(150, first)
    line.end(2150, second)
    line.phase(2200, .recovery)
    #expect(try line.longest() == [150, 2000])
  }

  @Test func refusedPublishesAreOffered() throws {
    var line = Timeline()
    for time in stride(from: 1000, through: 4000, by: 100) {
      line.end(time + 1, line.begin(time), .fail(.notWritten))
    }
    line.end(4200, line.begin(4100))
    line.phase(4300, .recovery)
    #expect(try line.longest() == [1000, 3200])
  }

  @Test func anOutageLastsUntilTheNextConfirm() throws {
    var line = Timeline()
    line.end(1001, line.begin(1000), .fail(.notWritten))
    line.end(9010, line.begin(9000))
    line.phase(9100, .recovery)
    #expect(try line.longest() == [1000, 8010])
  }

  @Test func anOutageOutlastsTheLoad() throws {
    var line = Timeline()
    line.phase(50, .setup)
    let early = line.begin(100)
    line.phase(1000, .load)
    let message = line.begin(2000)
    line.phase(3500, .recovery)
    line.end(60_000, message)
    line.end(60_001, early, .info(.timeout))
    #expect(try line.longest() == [2000, 58_000])
  }

  @Test func anIdleEndOfTheLoadPhaseDoesNotCount() throws {
    var line = Timeline()
    line.end(1100, line.begin(1000), .info(.timeout))
    line.phase(30_000, .recovery)
    #expect(try line.longest() == [1000, 100])
  }

  @Test func aHistoryThatStopsInTheLoadPhaseEndsTheSpan() throws {
    var line = Timeline()
    _ = line.begin(1000)
    line.phase(2000, .load)
    let report = CheckerSuite.check(
      History(header: Story.header, events: line.story.events), criteria: Story.criteria)
    #expect(report.availability.first?.longest == .seconds(1))
  }

  @Test func sidesAreMeasuredApart() throws {
    var line = Timeline()
    let cutOff = line.begin(1000, 0)
    for time in stride(from: 1000, to: 9000, by: 100) {
      line.end(time + 20, line.begin(time, 1))
    }
    line.end(9000, cutOff, .info(.timeout))
    line.phase(9000, .recovery)
    #expect(try line.longest(1) == [1000, 8000])
    #expect(try line.longest(2) == [1000, 20])
    #expect(try line.longest()[1] <= 100)
    // The queue as a whole was available, and that is what the guarantee is about.
    #expect(line.story.check().judgement(.boundedUnavailability) == .held)
  }

  @Test func aSpanAboveTheBoundIsAViolation() throws {
    var line = Timeline()
    line.end(6000, line.begin(1000))
    line.end(11_002, line.begin(6001))
    line.phase(11_100, .recovery)
    let finding = try #require(
      line.story.check().finding(.boundedUnavailability, of: QueueID(0)))
    #expect(finding.judgement == .violated)
    #expect(
      finding.witnesses.map(\.text) == [
        "mirrored confirmed no publish for 5.001000 s from 6.001000 s; the outage limit is 5 s"
      ])
  }

  @Test func nothingOfferedIsNotExercised() throws {
    let report = Story().check()
    #expect(report.judgement(.boundedUnavailability) == .notExercised("no publish was attempted"))
    #expect(
      report.measure(.longestUnavailability, of: QueueID(0)) == .absent("no publish was attempted"))
  }

  @Test func recoveryEndsWithTheFirstSuccessOfWhatWasInvokedAfterIt() throws {
    var line = Timeline()
    let before = line.begin(1000, 0)
    line.fault(2000, 1, "heal", .began)
    line.fault(2010, 1, "heal", .proved)
    line.end(2100, before)
    let other = line.begin(2200, 1)
    let after = line.begin(2300, 0)
    line.end(2500, other)
    line.end(3000, after)
    line.fault(4000, 3, "start", .began)
    line.fault(4001, 3, "start", .proved)
    let last = line.begin(4100, 0)
    line.phase(4200, .recovery)
    line.end(4500, last, .info(.timeout))
    let report = line.story.check()
    let queue = QueueID(0)
    #expect(
      report.measure(.recovery(.heal, FaultID(1), node: nil), of: queue)
        == .duration(.milliseconds(500)))
    #expect(
      report.measure(.recovery(.heal, FaultID(1), node: NodeID(1)), of: queue)
        == .duration(.milliseconds(1000)))
    #expect(
      report.measure(.recovery(.heal, FaultID(1), node: NodeID(2)), of: queue) == .uninterrupted)
    #expect(
      report.measure(.recovery(.start, FaultID(3), node: NodeID(1)), of: queue)
        == .unfinished)
    #expect(
      report.measure(.recovery(.start, FaultID(3), node: NodeID(2)), of: queue)
        == .absent("no publish was attempted after it"))
    #expect(report.availability.count == 5)
  }

  @Test func aLateSuccessRecoversEarlierFaultsAsWell() throws {
    var line = Timeline()
    let waiting = line.begin(900)
    line.fault(1000, 1, "heal", .began)
    line.fault(2000, 2, "start", .began)
    let next = line.begin(2500)
    line.end(2600, waiting, .info(.timeout))
    line.end(3000, next)
    let report = line.story.check()
    #expect(
      report.measure(.recovery(.heal, FaultID(1), node: nil), of: QueueID(0))
        == .duration(.seconds(2)))
    #expect(
      report.measure(.recovery(.start, FaultID(2), node: nil), of: QueueID(0))
        == .duration(.seconds(1)))
  }

  @Test func aPausedNodeRecoversFromItsResumption() {
    var line = Timeline()
    let waiting = line.begin(1000)
    line.fault(1100, 1, "pause", .began)
    line.fault(4000, 2, "resume", .began)
    line.fault(4001, 2, "resume", .proved)
    let next = line.begin(4100)
    line.end(4200, waiting)
    line.end(4350, next)
    let report = line.story.check()
    for node in [nil, NodeID(1)] {
      #expect(
        report.measure(.recovery(.resume, FaultID(2), node: node), of: QueueID(0))
          == .duration(.milliseconds(350)))
    }
    #expect(report.measure(.recovery(.resume, FaultID(1), node: nil), of: QueueID(0)) == nil)
  }

  /// Who is served all the time recovers from nothing, however long after the fault it asks.
  @Test func whoWasServedWasNotInterrupted() {
    var line = Timeline()
    for time in stride(from: 0, to: 4000, by: 300) {
      if time == 2100 { line.fault(2050, 1, "heal", .began) }
      line.end(time + 20, line.begin(time))
    }
    line.fault(4000, 2, "heal", .began)
    let last = line.begin(4010)
    line.phase(4020, .recovery)
    line.end(7000, last)
    let report = line.story.check()
    let recovery = { (fault: UInt32) in
      report.measure(.recovery(.heal, FaultID(fault), node: nil), of: QueueID(0))
    }
    #expect(recovery(1) == .uninterrupted)
    // It waited on when the load phase was over.
    #expect(recovery(2) == .duration(.milliseconds(3000)))
  }
}
