import Environment
import Harness
@testable import Judging
import Operations
@testable import Stories
import TestNeeds
import Testing

@testable import Report

@Suite struct LatencyTests {
  /// A run in which the k-th publish to the mirrored queue is confirmed after k + 1 ms and
  /// delivered 10 ms later. `timeouts` more publishes get no answer.
  private func result(confirms: Int = 200, timeouts: Int = 0) throws -> CompareResult {
    var story = Story()
    for number in 1...confirms {
      let message = story.begin()
      story.wait(.milliseconds(number - 1))
      story.end(message)
      story.wait(.milliseconds(9))
      story.deliver(message)
      story.settle(message, .requeue)
      story.wait(.seconds(1))
      story.deliver(message, redelivered: true)
      story.settle(message)
    }
    for _ in 0..<timeouts { story.publish(0, .info(.timeout)) }
    story.publish(0, .info(.nacked))
    story.drained()
    let history = story.history
    let judged = try HistoryJudge.judge(history, plan: .demanding([], of: history.header))
    let identity = RunIdentity(
      name: "story", seed: 1, systemName: "none", systemVersion: "1", directory: "",
      planDigest: "", startedAtUnixNanoseconds: 0, duration: judged.length)
    return CompareResult(run: RunResult(judged, identity: identity, reproduce: "again"))
  }

  @Test(arguments: [(Percentile.p50, 101), (.p90, 181), (.p95, 191), (.p99, 199), (.max, 201)])
  func percentilesCountFromThePublishToTheConfirmAndTheFirstDelivery(
    percentile: Percentile, milliseconds: Int
  ) throws {
    let queues = try result(timeouts: 3).run.queues
    let latency = try #require(queues[0].latency)
    #expect(latency.unanswered == 3 && queues[1].latency == nil)
    for (span, exact) in [(LatencySpan.confirm, milliseconds), (.endToEnd, milliseconds + 10)] {
      let times = try #require(latency[span])
      let least = Duration.milliseconds(exact)
      #expect(times.count == 200)
      #expect((least...least * 65 / 64 + .microseconds(2)).contains(times[percentile]))
    }
  }

  @Test(
    .needs(.time),
    arguments: [
      ("mirrored:p99<210ms", 200, 0, true), ("mirrored:p99 < 100 ms", 200, 0, false),
      ("mirrored:confirm-p50<105ms", 200, 0, true),
      ("mirrored:end-to-end-p50<105ms", 200, 0, false),
      ("mirrored:end-to-end-max>=211ms", 200, 0, true), ("quorum:p50<1s", 200, 0, false),
      // Too few samples, and too many publishes without a confirm: the timeouts and one nack.
      ("mirrored:p99<1s", 99, 0, false), ("mirrored:p99.9<1s", 200, 0, false),
      ("mirrored:p99<1s", 200, 1, true), ("mirrored:p99<1s", 200, 2, false),
      ("mirrored:p99>100ms", 200, 3, true),
    ])
  func aLimitIsMetOnlyWithEvidence(
    term: String, confirms: Int, timeouts: Int, isMet: Bool
  ) throws {
    let result = try result(confirms: confirms, timeouts: timeouts)
    #expect(try Expectation(parsing: term).isMet(by: result) == isMet)
  }

  @Test func aLateConfirmHasItsLatency() throws {
    var story = Story()
    let message = story.begin()
    story.wait(.seconds(20))
    story.end(message, .info(.timeout))
    story.wait(.seconds(40))
    story.add(
      .answered(ConfirmAnswer(session: SessionID(0), sequence: 1, multiple: false, positive: true)))
    let history = story.history
    let judged = try HistoryJudge.judge(history, plan: .demanding([], of: history.header))
    let latency = try #require(judged.run.queues[0].latency)
    #expect(latency.unanswered == 0)
    #expect(try #require(latency.confirm).max >= .seconds(60))
  }

  @Test(arguments: ["quorum:p99", "quorum:p99<100", "quorum:p98<1s", "run:p99<1s"])
  func aMalformedLimitIsRefused(term: String) {
    #expect(throws: ExpectationError.self) { try Expectation(parsing: term) }
  }

  @Test func resultsKeepThePercentilesAndReportsShowThem() throws {
    var result = try result()
    result.expectation = try Expectation(parsing: "mirrored:p99<1s")
    let read = try ResultsFile.read(ResultsFile.text(result))
    #expect(read.run.queues.map(\.latency) == result.run.queues.map(\.latency))
    #expect(read.outcomes?.map(\.isMet) == [true])
    #expect(RunReport(read).markdown.contains("| mirrored | end-to-end | 200 |"))
    #expect(RunReport(read, traces: nil).html.contains("end-to-end"))
  }
}
