import Judging
import Operations
import Report
import Testing

@testable import Nightly

@Suite struct NightComparisonTests {
  private let cell = sampleCell("losing")

  private func record(_ seed: UInt64, losing kinds: [QueueKind], isKnown: Bool = true) -> RunRecord
  {
    let losses = kinds.map {
      RunFinding(FindingSignature(queueType: $0, guarantee: "at-least-once"), detail: "")
    }
    var record = sampleRecord(cell, seed: seed, findings: losses)
    let answers = [QueueKind.mirrored, .quorum].map {
      RunOutcome.Scope.Answers(
        queueType: $0, knowsLosses: isKnown, linearizable: kinds.contains($0) ? .no : .yes)
    }
    record.outcome?.scope = RunOutcome.Scope(
      hosts: ["mq1", "<b>"], faults: ["kill"], answers: answers)
    return record
  }

  @Test(arguments: [
    ([QueueKind.mirrored], true, "Quorum queues were safer"),
    ([.quorum], true, "Quorum queues lost"),
    ([.mirrored, .quorum], true, "Mirrored and quorum queues lost confirmed"),
    ([], true, "ranks neither"), ([], false, "No run can tell"),
  ])
  func everySummaryOpensWithTheAnswer(lossy: [QueueKind], isKnown: Bool, answer: String) {
    var tracker = FindingTracker()
    let summary = tracker.add(
      sampleNight(1, cells: [cell], records: [record(1, losing: lossy, isKnown: isKnown)]))
    let page = NightPage(summary, directory: "").text
    for text in [summary.markdown, summary.terminalText(store: "s"), page] {
      #expect(text.contains(answer) && text.contains("RabbitMQ 3.13.7 on mq1"))
    }
    #expect(!page.contains("<b>"))
  }

  @Test(arguments: [false, true]) func everySummaryWarnsOfOverload(isOverloaded: Bool) {
    var (tracker, run) = (FindingTracker(), record(1, losing: []))
    run.outcome?.isOverloaded = isOverloaded
    let summary = tracker.add(sampleNight(1, cells: [cell], records: [run]))
    let page = NightPage(summary, directory: "").text
    for text in [summary.markdown, summary.terminalText(store: "s"), page] {
      #expect(text.contains("overloaded") == isOverloaded)
    }
  }

  @Test func theTableSumsConclusiveRunsWithoutTheCanary() {
    var tracker = FindingTracker()
    _ = tracker.add(sampleNight(1, cells: [cell], records: [record(1, losing: [])]))
    let records = [
      record(1, losing: [.mirrored]), record(2, losing: []), record(3, losing: [], isKnown: false),
    ]
    let text = tracker.add(sampleNight(2, cells: [cell], records: records)).terminalText(store: "s")
    let words = text.split(separator: " ").joined(separator: " ")
    #expect(words.contains("mirrored 2 of 3 2 8,000 746 0 no in 1 run 2.00 s lost 0, linearizable"))
  }
}
