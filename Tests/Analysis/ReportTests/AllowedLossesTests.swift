import Environment
import Harness
@testable import Judging
import Operations
import Testing

@testable import Report

@Suite struct AllowedLossesTests {
  private static let names: [MeasureName] = [.droppedByPolicy, .lostByClientChoice]

  /// A run whose quorum queue has 120 messages with this outcome, and whose classic queue has none.
  private func result(_ name: MeasureName) -> CompareResult {
    var quorum = SampleResult.quorum
    quorum.measures.append(Measure(name, queue: quorum.description.id, .count(120)))
    quorum.measures.removeAll { $0.key == .whole(.attempts) }
    let times = LatencyPercentiles(
      count: 1_891, p50: .zero, p90: .zero, p95: .zero, p99: .zero, p999: .zero, max: .zero)
    quorum.latency = QueueLatency(confirm: times, endToEnd: times)
    var result = SampleResult.compare
    result.run.queues = [SampleResult.plain, quorum]
    return result
  }

  @Test(arguments: AllowedLossesTests.names)
  func aLossCountNamesWhatItLeavesOut(name: MeasureName) {
    let result = self.result(name)
    let texts = [
      RunSummary(result).headline, PlainSummary(result).losses, CampaignTable([result]).text,
      CampaignSummary([result]).conclusions.joined(separator: " "),
    ]
    let qualifier = "not counting 120 \(MeasureCatalogue.measure(name).label)"
    for text in texts { #expect(text.ranges(of: qualifier).count == 1, "\(text)") }
    #expect(RunSummary(result).headline.contains("quorum queues lost none of 2,011"))
  }

  @Test(arguments: AllowedLossesTests.names)
  func theOutcomesOfTheLedgerIncludeThem(name: MeasureName) {
    let ledger = FigureSections(run: result(name).run).ledger.markup()
    #expect(ledger.source.contains(MeasureCatalogue.measure(name).label))
  }

  @Test(arguments: AllowedLossesTests.names, [true, false])
  func anUpperBoundNeedsEveryOutcome(name: MeasureName, isDrained: Bool) throws {
    var result = self.result(name)
    let judgement: Judgement = isDrained ? .held : .unknown("the drain timed out")
    result.run.queues[1].findings = [SampleResult.finding(2, .atLeastOnce, judgement)]
    result.expectation = try Expectation(parsing: "quorum:\(name.rawValue)<200")
    #expect(result.outcomes?.map(\.isMet) == [isDrained])
  }

  @Test(
    arguments: AllowedLossesTests.names,
    [("end-to-end-p99", false), ("end-to-end-p50", true), ("p99", true)])
  func droppedMessagesHaveNoLatency(name: MeasureName, row: (String, Bool)) throws {
    let expectation = try Expectation(parsing: "quorum:\(row.0)<1s")
    var result = self.result(name)
    result.expectation = expectation
    #expect(result.outcomes?.map(\.isMet) == [row.1])
  }
}
