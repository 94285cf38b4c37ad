import CheckerModels
import Environment
import Harness
import Judging
import Operations
import Planning
import TestNeeds
import Testing

@Suite struct SpecificationTruthTests {
  /// What a run with the default requirements says: the violations that make it invalid, and
  /// whether it is linearizable.
  private func judge(_ small: SmallHistory) throws -> (
    failed: [Guarantee], linearizability: Finding
  ) {
    let history = small.history
    let plan = PlanOptions.demands(on: history.header, isFaulted: small.hasPartition)
    var judge = try HistoryJudge(plan: plan, isPlanKnown: false, header: history.header)
    judge.observe(history.events.span)
    let run = judge.conclude().run
    let queue = run.queues[0]
    return (queue.deciding.filter(queue.violates), try #require(queue.finding(.linearizableFIFO)))
  }

  @Test(.needs(.time), arguments: 0..<2 as Range<UInt64>)
  func theSuiteAgreesWithAnExhaustiveSearch(part: UInt64) throws {
    var (legal, illegal, undecided, missed, withLosses, withPartitions) = (0, 0, 0, 0, 0, 0)
    for seed in Sample.seeds((part * 50_000)..<((part + 1) * 50_000)).map(Int.init) {
      var random = SeededGenerator(seed: UInt64(seed))
      var broker = SpecifiedBroker(kind: .quorum, random: random)
      var history = broker.run(messages: 3 + seed / 15 % 3, hasPartitions: seed % 3 > 0)
      let mutations = [0, 1, 1, 1, 2][seed % 5]
      for _ in 0..<mutations { history.mutate(using: &random) }
      if history.hasLostSession { withLosses += 1 }
      if history.hasPartition { withPartitions += 1 }
      let (failed, found) = try judge(history)
      guard let isLegal = ExhaustiveSearch(history).isLinearizable else {
        undecided += 1
        continue
      }
      if isLegal {
        legal += 1
        #expect(
          failed.isEmpty && found.witnesses.map(\.text) == [],
          "seed \(seed): \(failed) \(found.witnesses.map(\.text)) \(history)")
      } else {
        illegal += 1
        #expect(mutations > 0, "seed \(seed): \(history)")
        if failed.isEmpty || found.judgement != .violated { missed += 1 }
      }
    }
    print(
      "\(legal) legal, \(illegal) illegal, \(undecided) undecided, \(missed) missed, "
        + " \(withLosses) with lost sessions, "
        + "\(withPartitions) with partitions")
    // A tenth of the seeds scatters more.
    #expect((missed + undecided) * (Sample.isComplete ? 100 : 70) < illegal)
    #expect(min(legal, illegal, withLosses, withPartitions) * 4 > legal + illegal)
  }

  @Test(arguments: [QueueKind.quorum, .mirrored, .plain])
  func longerHistoriesWithPartitionsAreNeverRejected(kind: QueueKind) throws {
    for seed in Sample.seeds(0..<3_000).map(Int.init) {
      var broker = SpecifiedBroker(kind: kind, random: SeededGenerator(seed: UInt64(seed)))
      let history = broker.run(messages: 5 + seed % 30, hasPartitions: true)
      let (failed, found) = try judge(history)
      #expect(
        failed.isEmpty && found.witnesses.map(\.text) == [],
        "seed \(seed): \(failed) \(found.witnesses.map(\.text)) \(history)")
    }
  }
}
