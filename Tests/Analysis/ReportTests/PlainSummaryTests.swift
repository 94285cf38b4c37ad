import Environment
import Harness
@testable import Judging
import Operations
import Testing

@testable import Report

/// The sentences that everybody reads first.
@Suite struct PlainSummaryTests {
  private static func sample(
    _ measures: [(UInt32, MeasureKey, MeasureValue)]
  ) -> PlainSummary {
    var result = SampleResult.compare
    for (queue, key, value) in measures {
      let place = Int(queue)
      result.run.queues[place].measures.removeAll { $0.key == key }
      result.run.queues[place].measures.append(Measure(key, queue: QueueID(queue), value))
    }
    return PlainSummary(result)
  }

  @Test func severalQueuesOfAKindAreCountedAndKeepTheirNames() {
    var result = SampleResult.compare
    result.run.queues[1].description.name = "orders"
    result.run.queues.append(result.run.queues[1])
    #expect(result.run.queuesInTitle == "1 classic, 2 mirrored and 1 quorum queues")
    #expect(PlainSummary(result).losses.hasPrefix("Mirrored lost 194 of 4,060 "))
    #expect(PlainSummary(result).verdictReason.hasPrefix("orders "))
    #expect(PlainSummary(SampleResult.compare).losses.hasPrefix("Mirrored lost "))
  }

  @Test func whatCannotBeToldIsNoneOfTheUnmarked() {
    #expect(
      Self.sample([(1, .whole(.undecided), .count(3)), (2, .whole(.undecided), .count(61))])
        .duplicates
        == "Duplicates without the redelivered flag: mirrored 85 and 3 undecided; quorum 0 and 61 "
        + "undecided.")
    #expect(Self.sample([(1, .whole(.unflagged), .count(0))]).duplicates == "")
  }

  /// An isolated node waits for as long as it is isolated, whatever the queue type.
  @Test func theHeadlineIsTheOutageOfTheWholeCluster() {
    let all: [(UInt32, MeasureKey, MeasureValue)] = [
      (0, .whole(.longestWithoutKept), .duration(.milliseconds(35_800))),
      (1, .whole(.longestWithoutKept), .duration(.milliseconds(11_100))),
      (1, .node(.longestWithoutKept, NodeID(1)), .duration(.milliseconds(28_900))),
      (1, .node(.longestWithoutKept, NodeID(2)), .duration(.milliseconds(4_980))),
      (2, .whole(.longestWithoutKept), .absent("nobody knows")),
    ]
    let text = Self.sample(all).unavailability
    #expect(text.contains("classic 35.8 s, mirrored 5.31 s (11.1 s ignoring"))
    #expect(text.contains("quorum 10.6 s") && !text.contains("28.9"))
    #expect(Self.sample([]).unavailability.contains("mirrored 5.31 s (counting confirms of lost"))
  }

  @Test func aRunAndItsHistoryAreOfDifferentLengths() {
    #expect(
      SampleResult.faulted.lengths.map(\.name) == ["history", "total duration"])
    #expect(SampleResult.faulted.lengths[0].value.hasPrefix("72.0 s; all times"))
    #expect(SampleResult.faulted.lengths[1].value.hasPrefix("3 min 34 s, including cluster"))
    var alone = SampleResult.faulted
    alone.identity.duration = .seconds(72)
    #expect(alone.lengths.map { [$0.name, $0.value] } == [["duration", "72.0 s"]])
  }

  @Test func howLateAChangeIsSeenIsSaid() {
    var run = SampleResult.faulted
    #expect(run.lookWords.hasPrefix("The polling interval is unknown"))
    run.environment.append(EnvironmentSetting(EnvironmentSetting.lookInterval, "1 s"))
    #expect(run.lookWords.hasPrefix("The cluster is polled 1 s after each response"))
    let page = RunReport(CompareResult(run: run), traces: nil).html
    #expect(page.contains(run.lookWords))
  }

  /// What waits can be lost: whoever reads a number of losses has to know that there was a backlog.
  @Test(arguments: [(101, false), (102, true)])
  func slowConsumersAreAThreat(waiting: Int, isSaid: Bool) {
    var result = SampleResult.compare
    result.run.queues[1].measures.append(
      Measure(.mostWaiting, queue: QueueID(1), .count(waiting)))
    let items = ThreatsToValidity(result).items
    #expect(items.contains { $0.contains("messages: mirrored 102 of 2,030.") } == isSaid)
    #expect(!items.contains { $0.contains("slower than publishers") })
    // Without faults nobody else kept them waiting.
    result.control?.queues[1].measures.append(
      Measure(.mostWaiting, queue: QueueID(1), .count(600)))
    let sure = ThreatsToValidity(result).items.first { $0.contains("slower than publishers") }
    #expect((sure != nil) == isSaid)
    #expect(sure?.contains("in the control run without faults mirrored 600 of 809.") ?? !isSaid)
  }

  @Test func whoWasNotInterruptedDidNotRecover() throws {
    var result = SampleResult.compare
    let key = MeasureKey.recovery(.heal, FaultID(1), node: nil)
    result.run.queues[2].measures.removeAll { $0.key == key }
    result.run.queues[2].measures.append(Measure(key, queue: QueueID(2), .uninterrupted))
    let text = RunReport(result).markdown
    #expect(text.contains("| recovery after heal | 350 ms | 12.0 ms | not interrupted |"))
    let read = try ResultsFile.read(ResultsFile.text(result))
    #expect(read.run.queues[2].figure(key) == .uninterrupted)
    result.run.queues[2].measures.append(
      Measure(.recovery(.heal, FaultID(1), node: NodeID(1)), queue: QueueID(2), .unfinished))
    let page = RunReport(result).markdown
    #expect(page.contains("| recovery after heal, worst node | – | – | not during load |"))
    #expect(page.contains("| recovery after heal, n1 | – | – | not during load |"))
    #expect(try ResultsFile.read(ResultsFile.text(result)) == result)
    // Nobody waited for a second; whether anybody did for a millisecond is not known.
    let terms = "quorum:recovery-heal-1<1s quorum:recovery-heal-1<1ms"
    let outcomes = try Expectation(parsing: terms).outcomes(for: result)
    #expect(
      outcomes.map(\.line) == [
        "met: quorum:recovery-heal-1<1s (not interrupted)",
        "NOT met: quorum:recovery-heal-1<1ms (not interrupted)",
      ])
  }
}
