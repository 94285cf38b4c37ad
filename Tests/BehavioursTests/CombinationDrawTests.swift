import Environment
import Harness
import Operations
import Planning
import Scenarios
import Testing
import Workloads

@Suite struct CombinationDrawTests {
  private func draws(seed: UInt64, count: Int, fixed: [WorkloadSettings.Entry] = [])
    -> [[Behaviour]]
  {
    var sequence = CombinationDraws(seed: seed, fixed: fixed)
    return (0..<count).map { _ in
      CombinedWorkload.behaviours(in: WorkloadSettings(sequence.next())).map(\.0)
    }
  }

  private func options(seed: UInt64, kinds: [QueueKind]) throws -> PlanOptions {
    var options = try PlanOptions(#require(ScenarioLibrary.named("generated")))
    (options.seed, options.kinds) = (seed, kinds)
    return options
  }

  @Test(arguments: 1...20 as ClosedRange<UInt64>)
  func aDrawIsSmallCompatibleAndHasWhatItNeeds(seed: UInt64) {
    for drawn in draws(seed: seed, count: 30) {
      #expect((4...10).contains(drawn.count))
      for one in drawn {
        #expect(drawn.allSatisfy { one.conflict(with: $0) == nil })
        #expect(one.need.map(drawn.flatMap(\.traits).contains) ?? true, "\(drawn.map(\.name))")
      }
    }
  }

  /// Independent draws of this size would repeat about a quarter of their pairs.
  @Test(arguments: 1...5 as ClosedRange<UInt64>)
  func drawsPreferNewPairs(seed: UInt64) {
    let pairs = draws(seed: seed, count: 40).flatMap { drawn in
      drawn.flatMap { one in drawn.filter { one.name < $0.name }.map { [one.name, $0.name] } }
    }
    #expect(Set(pairs).count * 100 >= pairs.count * 85)
    #expect(Set(pairs.joined()).count == Behaviour.all.count)
  }

  /// One that excludes many others always has pairs left that it lacks.
  @Test(arguments: 1...5 as ClosedRange<UInt64>)
  func aBehaviourWithManyExclusionsIsNotDrawnMoreOften(seed: UInt64) {
    let names = draws(seed: seed, count: 100).joined().map(\.name)
    #expect(names.count { $0 == "auto-ack" } <= names.count / Behaviour.all.count + 1)
  }

  @Test func aSetBehaviourIsInEveryDrawAndZeroIsInNone() {
    for drawn in draws(seed: 3, count: 40, fixed: [.init("auto-ack", 1), .init("pollers", 0)]) {
      #expect(drawn.contains { $0.name == "auto-ack" } && !drawn.contains { $0.name == "pollers" })
      #expect(!drawn.flatMap(\.traits).contains(.manualAcks))
    }
  }

  @Test func oneSeedGivesOnePlan() throws {
    let digests = try [1, 1, 2].map { try options(seed: $0, kinds: [.quorum]).plan().digest }
    #expect(digests[0] == digests[1] && digests[0] != digests[2])
  }

  @Test func aLargerClusterKeepsTheRateOfEachQueue() throws {
    func intervals(nodes: Int, fixed: Int64? = nil) throws -> [Int64] {
      var options = try options(seed: 5, kinds: [.quorum])
      options.cluster.nodes = nodes
      if let fixed { options.set(WorkloadSettings.Entry("publish-interval-ns", fixed)) }
      return options.plan().groups.map { $0.workload.settings["publish-interval-ns"] }
    }
    #expect(try intervals(nodes: 6) == intervals(nodes: 3).map { 2 * $0 })
    #expect(try Set(intervals(nodes: 6, fixed: 50_000_000)) == [50_000_000])
  }

  @Test func queueTypesAndTheControlShareTheirDraws() throws {
    let both = try options(seed: 5, kinds: [.mirrored, .quorum])
    let usages = [QueueKind.mirrored, .quorum].map { kind in
      both.plan().queues.filter { $0.kind == kind }.map(\.usage)
    }
    #expect(usages[0] == usages[1] && usages[0].count >= 8)
    #expect(try options(seed: 5, kinds: [.quorum]).plan().queues.map(\.usage) == usages[1])
    #expect(both.controlPlan().queues.map(\.usage) == both.plan().queues.map(\.usage))
  }

  @Test func theScenariosOfANightRepeatNoDraw() throws {
    var drawn: [[String]] = []
    for name in ["generated", "busy-links", "isolated-follower"] + ScenarioLibrary.suite {
      var options = try PlanOptions(#require(ScenarioLibrary.named(name)))
      (options.seed, options.kinds) = (5, [.quorum])
      if ScenarioLibrary.suite.contains(name) {
        options.use(GeneratedWorkload.self)
        options.queuesOfKind = 12
      }
      drawn += options.plan().queues.compactMap { $0.usage?.behaviours.map(\.name) }
    }
    #expect(Set(drawn).count == 3 * 8 + ScenarioLibrary.suite.count * 12)
  }

  /// Otherwise the faults would be blamed for a failure that the operator alone causes.
  @Test func theControlLastsUntilTheOperatorHasActed() throws {
    var options = try options(seed: 1, kinds: [.quorum])
    options.use(CombinedWorkload.self)
    #expect(options.controlPlan().load == .seconds(10))
    options.set(WorkloadSettings.Entry("redeclares-ns", 10_000_000_000))
    #expect(options.controlPlan().load > .seconds(14))
  }

  /// Pollers make the consumers of a queue on a node no multiple of the channels per connection.
  @Test func queuesShareNoConnection() throws {
    var options = PlanOptions()
    options.kinds = [.mirrored, .quorum]
    options.use(CombinedWorkload.self)
    options.set(WorkloadSettings.Entry("shared-connections", 3))
    options.set(WorkloadSettings.Entry("pollers", 1))
    let clients = try #require(options.plan().clients)
    let connections = Dictionary(grouping: clients) { $0.connectionOwner ?? $0.description.id }
    #expect(connections.values.contains { $0.count == 3 })
    #expect(connections.values.allSatisfy { Set($0.map(\.description.queue)).count == 1 })
  }

  @Test(arguments: 1...10 as ClosedRange<UInt64>)
  func aPlanIsReadBackUnchanged(seed: UInt64) throws {
    let plan = try options(seed: seed, kinds: QueueKind.defaults).plan()
    #expect(try TestPlan(parsing: plan.canonicalText) == plan)
  }
}
