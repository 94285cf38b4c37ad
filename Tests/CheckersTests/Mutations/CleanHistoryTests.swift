import Checkers
import Environment
import Foundation
import Harness
@testable import Judging
@testable import Stories
import HistoryFormats
import Operations
import TestNeeds
import Testing

@testable import CheckerModels

/// Histories of a correct broker with everything that a correct broker may do: nobody is accused.
@Suite struct CleanHistoryTests {
  /// How many histories are drawn; `STOAT_CLEAN_HISTORIES` sets it.
  static let histories =
    ProcessInfo.processInfo.environment["STOAT_CLEAN_HISTORIES"].flatMap(UInt64.init) ?? 2_000

  @Test(.needs(.time), arguments: 0..<2 as Range<UInt64>) func nobodyIsAccused(part: UInt64) throws
  {
    var held: [Guarantee: Int] = [:]
    let count = Self.histories / 2
    for seed in Sample.seeds((part * count)..<((part + 1) * count)) {
      let history = LegalBroker.makeQuirky(seed: seed).history
      let report = CheckerSuite.check(history, criteria: Story.criteria)
      try #require(report.failures == [], "seed \(seed)")
      for finding in report.findings where !finding.isOfLetterMovedAgain(in: history) {

        try #require(
          finding.judgement != .violated,
          "seed \(seed): \(finding.guarantee) \(finding.witnesses.map(\.text))")
        if finding.judgement == .held { held[finding.guarantee, default: 0] += 1 }
      }
    }
    guard Sample.isComplete else { return }
    // The temptations were there: everything was put to the test, but for a bound on silence that
    // is longer than these histories; `stallPublishes` breaks it. They churn no queues either.
    let untested: [Guarantee] = [
      .boundedUnavailability, .queueLifecycle, .stableOffsets, .noSkips, .routing,
      .stateMachineSafety, .diskReclaimed,
    ]
    for guarantee in CheckerSuite.all.flatMap({ $0.guarantees })
    where !Guarantee.alwaysReported.contains(guarantee) && !untested.contains(guarantee) {
      #expect(held[guarantee, default: 0] > Int(count) / 20, "\(guarantee): \(held)")
    }
  }

  /// Nothing that a correct broker does is taken for a broken file.
  @Test func cleanHistoriesContradictNothing() {
    for seed in Sample.seeds(0..<2_000) {
      let history = LegalBroker.makeQuirky(seed: seed).history
      #expect(HistoryValidator.problem(with: history.header) == nil)
      var validator = HistoryValidator(history.header)
      for event in history.events {
        let problem = validator.problem(with: event)
        #expect(problem == nil, "seed \(seed)")
      }
    }
  }

  @Test func everyQuirkOccurs() {
    var counts: [Quirk: Int] = [:]
    var shown: [Quirk: Int] = [:]
    for seed in Sample.seeds(0..<2000) {
      let (history, forced, unseen) = LegalBroker.makeQuirky(seed: seed)
      let census = QuirkCensus(history)
      for quirk in Quirk.allCases {
        let count = census[quirk] + unseen[quirk, default: 0]
        counts[quirk, default: 0] += count
        if quirk == forced, count > 0 { shown[quirk, default: 0] += 1 }
      }
    }
    guard Sample.isComplete else { return }
    for quirk in Quirk.allCases {
      // Each was forced in a hundred of them.
      #expect(shown[quirk, default: 0] > 45, "\(quirk): \(shown)")
      #expect(counts[quirk, default: 0] > 200, "\(quirk): \(counts)")
    }
  }
}

extension Finding {
  /// In a failure, `LegalBroker` may put a dead letter back into its mirrored queue. That is legal,
  /// but not linearizable.
  func isOfLetterMovedAgain(in history: History) -> Bool {
    LinearizableQueueChecker.guarantees.contains(guarantee) && judgement == .violated
      && history.header.queues[Int(queue.rawValue)].deadLetters != nil
      && !witnesses.contains(where: \.isOutsideFailures)
  }
}
