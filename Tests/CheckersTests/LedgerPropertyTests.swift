import Checkers
import Environment
import Foundation
import Harness
@testable import Judging
@testable import Stories
import Operations
import TestNeeds
import Testing

@testable import CheckerModels

@Suite(.needs(.time)) struct LedgerPropertyTests {
  /// How many parts of 25,000 histories run; `STOAT_LEDGER_PARTS` sets it.
  static let parts =
    ProcessInfo.processInfo.environment["STOAT_LEDGER_PARTS"].flatMap(UInt64.init) ?? 1

  @Test(arguments: 0..<parts) func theNaiveLedgerAgrees(part: UInt64) throws {
    var seen: [String: Int] = [:]
    for seed in Sample.seeds((part * 25_000)..<((part + 1) * 25_000)) {
      let history = RandomHistory.make(seed: seed)
      let report = CheckerSuite.check(
        history, criteria: Story.criteria, checkers: [Ledger.self])
      try #require(report.failures == [], "seed \(seed)")
      var naive = NaiveLedger(history)
      let account = naive.account()
      for totals in report.totals {
        let named = totals.named
        var expected = account[totals.queue] ?? [:]
        // The naive ledger does not order dead letters; DeadLetterOrderTests covers that.
        for name in ["out-of-order", "out-of-order-deliveries"]
        where totals.lettersIn > 1 && named[name, default: 0] > expected[name, default: 0] {
          expected[name] = named[name]
        }
        // The specification also finds overtaken redeliveries; SpecificationTruthTests covers that.
        let order = report.finding(.channelOrder, of: totals.queue)?.witnesses.first
        if expected["out-of-order"] == nil, order?.text.hasPrefix("ORDER") == true {
          for name in ["out-of-order", "out-of-order-deliveries"] { expected[name] = named[name] }
        }
        try #require(named == expected, "seed \(seed), queue \(totals.queue)")
        for (name, count) in named { seen[name, default: 0] += count }
      }
    }
    guard Sample.isComplete else { return }
    // The histories must show everything often enough for the agreement to mean something.
    for name in Self.names { #expect(seen[name, default: 0] > 40, "\(name) is hardly ever seen") }
  }

  private static let names =
    Fate.unconditional.map(\.measure.rawValue) + Anomaly.allCases.map(\.measure.rawValue) + [
      "undecided", "unreturned", "refuted-proofs", "possible-overlaps", "foreign", "never-invoked",
      "misrouted",
      "duplicated", "abandoned", "held", "settled", "undrained-confirmed", "taken-in-doubt",
      "excused", "dead-letters-in", "dead-letters-out", "moved-unseen", "undrained-letters",
    ]

  /// Long enough for every window and page to move on.
  @Test(arguments: Sample.seeds(0..<6)) func itAgreesOnLongHistoriesToo(seed: UInt64) {
    for history in [
      RandomHistory.make(seed: seed, steps: 4000),
      LegalBroker.make(seed: seed, steps: 8000),
      LegalBroker.make(seed: seed, isCalm: true, steps: 8000),
      LegalBroker.make(seed: seed, letters: .kept, steps: 8000),
      LegalBroker.make(seed: seed, letters: .dropped, steps: 8000),
    ] {
      let report = CheckerSuite.check(history, criteria: Story.criteria, checkers: [Ledger.self])
      #expect(report.failures == [])
      var naive = NaiveLedger(history)
      let account = naive.account()
      for totals in report.totals {
        #expect(totals.deliveries > 200 || totals.queue != QueueID(0))
        #expect(totals.named == account[totals.queue] ?? [:])
      }
    }
  }

  @Test func theSameHistoryGivesTheSameReport() {
    for seed in 0..<200 as Range<UInt64> {
      let history = RandomHistory.make(seed: seed)
      #expect(
        CheckerSuite.check(history, criteria: Story.criteria)
          == CheckerSuite.check(history, criteria: Story.criteria))
    }
  }
}
