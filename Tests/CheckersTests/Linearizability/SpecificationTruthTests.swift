import CheckerModels
import Checkers
import Environment
import Harness
import Judging
import Operations
import TestNeeds
import Testing

@Suite struct SpecificationTruthTests {
  private func finding(in small: SmallHistory) throws -> Finding {
    let criteria = Criteria(minimumConfirmed: 0, unavailabilityBound: .seconds(60))
    let report = CheckerSuite.check(
      small.history, criteria: criteria, checkers: [LinearizableQueueChecker.self])
    try #require(report.failures == [])
    return try #require(report.finding(.linearizableFIFO, of: QueueID(0)))
  }

  @Test(.needs(.time)) func theCheckerAgreesWithAnExhaustiveSearch() throws {
    var (legal, illegal, missed, withLosses) = (0, 0, 0, 0)
    for seed in Sample.seeds(0..<100_000).map(Int.init) {
      var random = SeededGenerator(seed: UInt64(seed))
      var broker = SpecifiedBroker(kind: .quorum, random: random)
      var history = broker.run(messages: 3 + seed % 4, hasPartitions: false)
      let mutations = [0, 1, 1, 1, 2][seed % 5]
      for _ in 0..<mutations { history.mutate(using: &random) }
      if history.hasLostSession { withLosses += 1 }
      let found = try finding(in: history)
      if ExhaustiveSearch(history).isLinearizable {
        legal += 1
        #expect(found.witnesses.map(\.text) == [], "seed \(seed): \(history)")
      } else {
        illegal += 1
        #expect(mutations > 0, "seed \(seed): \(history)")
        if found.judgement != .violated { missed += 1 }
      }
    }
    print("\(legal) legal, \(illegal) illegal, \(missed) missed, \(withLosses) with lost sessions")
    #expect(missed * 100 <= illegal)
    #expect(min(legal, illegal, withLosses) * 4 > legal + illegal)
  }

  @Test(arguments: [QueueKind.quorum, .mirrored, .plain])
  func longerHistoriesWithPartitionsAreNeverRejected(kind: QueueKind) throws {
    for seed in Sample.seeds(0..<3_000).map(Int.init) {
      var broker = SpecifiedBroker(kind: kind, random: SeededGenerator(seed: UInt64(seed)))
      let history = broker.run(messages: 5 + seed % 30, hasPartitions: true)
      #expect(try finding(in: history).witnesses.map(\.text) == [], "seed \(seed): \(history)")
    }
  }
}
