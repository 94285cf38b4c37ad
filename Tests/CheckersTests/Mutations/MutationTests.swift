import Checkers
import Environment
import Harness
@testable import Judging
@testable import Stories
import Mutations
import Operations
import TestNeeds
import Testing

@testable import CheckerModels

/// One wrong is done to each clean history, and must be found: under a guarantee that it breaks,
/// with a witness that names it.
@Suite struct MutationTests {
  @Test(.needs(.time), arguments: 0..<2 as Range<UInt64>) func everyWrongIsFound(part: UInt64)
    throws
  {
    var applied = Array(repeating: 0, count: HistoryMutator.all.count)
    let count = CleanHistoryTests.histories / 2
    var mutated = 0
    for seed in Sample.seeds((part * count)..<((part + 1) * count)) {
      let facts = HistoryFacts(LegalBroker.makeQuirky(seed: seed).history)
      var draws = SeededGenerator(seed: seed, stream: 0x3A7A7E)
      // Those that had the fewest chances come first.
      let order = applied.indices.sorted { (applied[$0], $0) < (applied[$1], $1) }
      for place in order {
        guard let mutation = HistoryMutator.all[place].apply(to: facts, using: &draws) else {
          continue
        }
        applied[place] += 1
        mutated += 1
        try Self.requireFound(mutation, "seed \(seed)")
        break
      }
    }
    guard Sample.isComplete else { return }
    #expect(mutated == count)
    for (mutator, number) in zip(HistoryMutator.all, applied) {
      #expect(number > Int(count) / 100, "\(mutator.name): \(applied)")
    }
  }

  /// All wrongs that can be done to a history, each by itself; together they break every guarantee.
  @Test(.needs(.time)) func allWrongsOfAHistoryAreFound() throws {
    var mutated = 0
    var broken: Set<Guarantee> = []
    for seed in Sample.seeds(0..<(CleanHistoryTests.histories / 10)) {
      let facts = HistoryFacts(LegalBroker.makeQuirky(seed: seed).history)
      for (place, mutator) in HistoryMutator.all.enumerated() {
        var draws = SeededGenerator(seed: seed, stream: 0x3A7A7E, index: UInt64(place + 1))
        guard let mutation = mutator.apply(to: facts, using: &draws) else { continue }
        mutated += 1
        broken.formUnion(try Self.requireFound(mutation, "seed \(seed)"))
      }
    }
    guard Sample.isComplete else { return }
    #expect(mutated > CleanHistoryTests.histories)
    // These histories churn no queues; QueueLifecycleTests mutates simulated runs that do.
    // Nor do they poll nodes; the tests in Liveness mutate stories that do.
    // ReplicaTraceTests mutates traces, and BehaviourRuleTests the histories of behaviours.
    #expect(
      broken
        == Set(Guarantee.allCases).subtracting([
          .clusterRecovers, .progress, .singleActive, .queueLifecycle,
          .stableOffsets, .noSkips, .routing, .stateMachineSafety, .diskReclaimed,
          .noInternalErrors,
        ]).subtracting(Story.guaranteesOfBehaviours))
  }

  /// Requires that the checkers find what was done, name it and find nothing else; what was
  /// violated.
  @discardableResult
  static func requireFound(_ mutation: Mutation, _ origin: String) throws -> Set<Guarantee> {
    let what: Comment = "\(origin), \(mutation.mutator): \(mutation.words)"
    let report = CheckerSuite.check(mutation.history, criteria: Story.criteria)
    try #require(report.failures == [], what)
    let violated = report.findings.filter { $0.judgement == .violated }
    let expected = violated.filter { mutation.admissible.contains($0.guarantee) }
    try #require(!expected.isEmpty, what)
    try #require(expected.contains { $0.witnesses.contains { mutation.isNamed(by: $0) } }, what)
    if let aim = mutation.aim {
      let hits = expected.filter { $0.guarantee == aim }
      try #require(hits.contains { $0.witnesses.contains { mutation.isNamed(by: $0) } }, what)
    }
    // A mutator that lets time pass also prolongs an outage at the end, and can move the loss of a
    // session too far from the acks that it lost.
    let isProlonged =
      mutation.history.events.last?.at ?? .zero > .zero + Story.criteria.unavailabilityBound
    // Most anomalies also leave the history without a linearization.
    for finding in violated where !LinearizableQueueChecker.guarantees.contains(finding.guarantee) {
      try #require(
        mutation.admissible.contains(finding.guarantee)
          || [.boundedUnavailability, .noResurrection].contains(finding.guarantee) && isProlonged,
        "\(what): \(finding.guarantee) \(finding.witnesses.map(\.text))")
    }
    return Set(violated.map(\.guarantee))
  }

  /// An invented delivery shows that a session lived on whose messages the broker had given away.
  @Test func anInventedDeliveryMayProveThatSomebodyHeldAMessage() throws {
    let facts = HistoryFacts(LegalBroker.makeQuirky(seed: 7_496).history)
    let place = try #require(HistoryMutator.all.firstIndex { $0.name == "invent-message" })
    var draws = SeededGenerator(seed: 7_496, stream: 0x3A7A7E, index: UInt64(place + 1))
    let mutation = try #require(HistoryMutator.all[place].apply(to: facts, using: &draws))
    let violated = try Self.requireFound(mutation, "seed 7496")
    #expect(violated.contains(.exclusiveHold) && violated.contains(.integrity))
  }

  @Test(.needs(.time)) func aSeedGivesOneMutation() {
    for seed in 0..<50 as Range<UInt64> {
      let history = LegalBroker.makeQuirky(seed: seed).history
      for mutator in HistoryMutator.all {
        var (draws, again) = (SeededGenerator(seed: seed), SeededGenerator(seed: seed))
        let first = mutator.apply(to: history, using: &draws)
        let second = mutator.apply(to: history, using: &again)
        #expect(first?.history == second?.history)
        #expect(first?.history != history)
      }
    }
  }

  @Test func mutatorsHaveNamesOfTheirOwn() {
    let names = HistoryMutator.all.map(\.name)
    #expect(Set(names).count == names.count)
    #expect(HistoryMutator.all.allSatisfy { !$0.admissible.isEmpty && !$0.condition.isEmpty })
    for mutator in HistoryMutator.all {
      if let aim = mutator.aim { #expect(mutator.admissible.contains(aim)) }
    }
  }
}
