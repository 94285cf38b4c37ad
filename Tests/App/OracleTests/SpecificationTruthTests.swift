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

  /// What became of some generated histories.
  private struct Tally {
    var legal = 0
    var illegal = 0
    var undecided = 0
    var missed = 0
    var withLosses = 0
    var withPartitions = 0
  }

  private func compare(_ seeds: Range<UInt64>) throws -> Tally {
    var tally = Tally()
    for seed in seeds.map(Int.init) {
      let mutations = [0, 1, 1, 1, 2][seed % 5]
      let history = Self.history(of: seed, mutations: mutations)
      if history.hasLostSession { tally.withLosses += 1 }
      if history.hasPartition { tally.withPartitions += 1 }
      let (failed, found) = try judge(history)
      switch ExhaustiveSearch(history).isLinearizable {
      case nil: tally.undecided += 1
      case true?:
        tally.legal += 1
        #expect(
          failed.isEmpty && found.witnesses.map(\.text) == [],
          "seed \(seed): \(failed) \(found.witnesses.map(\.text)) \(history)")
      case false?:
        tally.illegal += 1
        #expect(mutations > 0, "seed \(seed): \(history)")
        if failed.isEmpty || found.judgement != .violated { tally.missed += 1 }
      }
    }
    return tally
  }

  private static func history(of seed: Int, mutations: Int) -> SmallHistory {
    var random = SeededGenerator(seed: UInt64(seed))
    var broker = SpecifiedBroker(kind: .quorum, random: random)
    var history = broker.run(messages: 3 + seed / 15 % 3, hasPartitions: seed % 3 > 0)
    for _ in 0..<mutations { history.mutate(using: &random) }
    return history
  }

  @Test(.needs(.time)) func theSuiteAgreesWithAnExhaustiveSearch() async throws {
    async let first = compare(Sample.seeds(0..<50_000))
    async let second = compare(Sample.seeds(50_000..<100_000))
    let parts = try await [first, second]
    func sum(_ figure: (Tally) -> Int) -> Int { parts.map(figure).reduce(0, +) }
    let (legal, illegal) = (sum(\.legal), sum(\.illegal))
    print(
      "\(legal) legal, \(illegal) illegal, \(sum(\.undecided)) undecided, \(sum(\.missed)) missed, "
        + "\(sum(\.withLosses)) with lost sessions, \(sum(\.withPartitions)) with partitions")
    // A tenth of the seeds scatters more.
    #expect((sum(\.missed) + sum(\.undecided)) * (Sample.isComplete ? 100 : 80) < illegal)
    #expect(min(legal, illegal, sum(\.withLosses), sum(\.withPartitions)) * 4 > legal + illegal)
  }

  /// Each has a delivery in flight when a partition begins, during which a get finds nothing.
  @Test(arguments: [10_525, 21_610])
  func aDeliveryInFlightMayEmptyTheQueue(seed: Int) throws {
    let history = Self.history(of: seed, mutations: 0)
    #expect(try judge(history).linearizability.witnesses.map(\.text) == [])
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
