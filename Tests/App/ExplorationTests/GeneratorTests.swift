import Capabilities
import Features
import Planning
import Generation
import Harness
import Operations
import Scenarios
import TestNeeds
import TestSupport
import Testing
import Workloads

/// Generated drafts are valid, survivable, affordable and varied.
@Suite(.needs(.time, gate: .extended)) struct GeneratorTests {
  private static func target(_ profile: SystemTraits.CostProfile) -> GenerationTarget {
    GenerationTarget(
      profile: profile, kinds: QueueKind.defaults, workloads: WorkloadCatalogue.fixed)
  }

  private static let simulated = generate(for: target(.simulator), count: 500)
  private static let real = generate(for: target(.real), count: 500)

  private static let embedded = generate(for: target(.embedded), count: 500)

  private static func generate(for target: GenerationTarget, count: UInt64) -> [ScenarioDraft] {
    let generator = ScenarioGenerator(target: target)
    return (0..<count).map { generator.draft(seed: $0) }
  }

  @Test func draftsWithStreamsAreValid() {
    var target = Self.target(.real)
    target.kinds = [.stream, .quorum]
    let drafts = Self.generate(for: target, count: 100)
    for draft in drafts.prefix(Repetitions.choose(short: 20, full: .max)) {
      expectValid(draft, on: target)
    }
    let streams = drafts.flatMap(\.groups).filter { $0.kinds == [.stream] }
    #expect(Set(streams.map(\.workload)).isSuperset(of: ["queue", "consumer-churn", "routing"]))
    #expect(streams.contains { $0.traffic.failsOver && !$0.arguments.isEmpty })
  }

  @Test func stormsAreTheOnlyFaultsOfTheirRuns() {
    let stormy = drafts(.real).map { $0.steps.map(\.fault.kind) }.filter { $0.contains(.storm) }
    #expect(!stormy.isEmpty && stormy.joined().allSatisfy { $0 == .storm })
  }

  @Test func crashesInsideNodesDisplaceNoOtherFault() {
    var target = Self.target(.real)
    target.kinds = [.stream, .quorum]
    target.faults.removeAll { $0 == .storm }
    let with = Self.generate(for: target, count: 20).map { $0.steps.map(\.fault.kind) }
    target.faults.removeAll(where: \.staysInsideNode)
    let without = Self.generate(for: target, count: 20).map { $0.steps.map(\.fault.kind) }
    #expect(with.map { $0.filter { !$0.staysInsideNode } } == without)
    #expect(Set(with.joined()).isSuperset(of: ErlangProcess.allCases.map(\.fault)))
    #expect(Set(with.joined()).isSuperset(of: FailpointAction.allCases.map(\.fault)))
  }

  @Test(arguments: FailpointAction.allCases) func failpointsCanBeTheOnlyFault(
    action: FailpointAction
  ) {
    var target = Self.target(.real)
    target.kinds = [.quorum]
    target.faults = [action.fault]
    for draft in Self.generate(for: target, count: 5) {
      expectValid(draft, on: target)
      for case .function(let function)? in draft.steps.map(\.fault.parameter) {
        #expect(Failpoint.all.first { $0.function == function }?.queueType == .quorum)
      }
    }
  }

  private func drafts(_ profile: SystemTraits.CostProfile) -> [ScenarioDraft] {
    profile == .simulator ? Self.simulated : profile == .real ? Self.real : Self.embedded
  }

  private func expectValid(_ draft: ScenarioDraft, on target: GenerationTarget) {
    let yaml = Comment(rawValue: draft.yaml)
    #expect(throws: Never.self, yaml) { try draft.check() }
    #expect(Survivability.violations(of: draft, on: target).isEmpty, yaml)
    let isOptional = draft.steps.allSatisfy { $0.isOptional }
    #expect(isOptional && !draft.steps.isEmpty, yaml)
    let cost = target.cost(of: draft.groups, nodes: draft.nodes)
    let isReal = target.profile != .simulator
    #expect(cost.messagesPerSecond <= (isReal ? 480 : 40), yaml)
    #expect(cost.connections <= (isReal ? 400 : 120), yaml)
  }

  @Test(arguments: SystemTraits.CostProfile.allCases)
  func everyDraftIsValid(profile: SystemTraits.CostProfile) {
    let checked = drafts(profile).prefix(Repetitions.choose(short: 40, full: .max))
    for draft in checked { expectValid(draft, on: Self.target(profile)) }
  }

  @Test(arguments: SystemTraits.CostProfile.allCases)
  func aSeedDeterminesItsDraft(profile: SystemTraits.CostProfile) {
    let again = Self.generate(
      for: Self.target(profile), count: Repetitions.choose(short: 50, full: 500))
    let isRepeated = again == Array(drafts(profile).prefix(again.count))
    #expect(isRepeated)
    #expect(Set(drafts(profile).map(\.steps)).count == 500)
  }

  @Test(arguments: [SystemTraits.CostProfile.simulator, .real])
  func everyFeatureAppears(profile: SystemTraits.CostProfile) {
    let all = drafts(profile)
    let target = Self.target(profile)
    let groups = all.flatMap(\.groups)
    let steps = all.flatMap(\.steps)
    // A ring needs five nodes, which real clusters rarely get.
    let expected = target.faults.filter {
      (profile == .simulator || $0 != .ring) && $0.form.queues.allSatisfy(target.kinds.contains)
    }
    #expect(Set(expected).subtracting(steps.map(\.fault.kind)).isEmpty)
    #expect(Set(steps.compactMap(\.trigger.milestone)) == Set(Milestone.allCases))
    #expect(Set(steps.compactMap(\.trigger.occasion?.operation)) == Set(BrokerOperation.allCases))
    #expect(Set(groups.map(\.workload)) == Set(WorkloadCatalogue.fixed.map { $0.name }))
    #expect(Set(groups.flatMap(\.kinds)) == Set(QueueKind.defaults))
    let arguments = groups.flatMap(\.arguments.entries).map(\.key)
    #expect(Set(arguments) == Set(target.queueArguments.map { "x-" + $0 }))
    #expect(Set(all.compactMap(\.partitionHandling)) == Set(target.partitionModes))
    let sizes: Set<Int> = profile == .real ? [3, 4, 5] : [1, 2, 3, 4, 5]
    #expect(Set(all.map(\.nodes)) == sizes)
    let features: [(name: String, appears: Bool)] = [
      ("trigger target", steps.contains { $0.fault.target == .trigger }),
      (
        "total power loss",
        steps.contains { $0.fault.kind == .powerLoss && $0.fault.target == .all }
      ),
      ("bursts", groups.contains { $0.traffic.bursts != nil }),
      ("auto-ack", groups.contains { $0.traffic.acknowledgesAutomatically }),
      ("resends", groups.contains { $0.traffic.resendsUnconfirmed }),
      ("small quorum groups", groups.contains { $0.groupSize > 0 }),
      ("dozens of clients", groups.contains { target.cost(of: [$0], nodes: 3).connections > 36 }),
      ("thresholds", all.contains { $0.simulator != nil || !$0.rabbitmqConf.isEmpty }),
    ]
    for feature in features { #expect(feature.appears, "\(feature.name)") }
  }

  @Test func mostEmbeddedRunsAreShortAndSomeTestProgress() {
    let short = Self.embedded.count { $0.load + $0.loadExtension <= .seconds(20) }
    #expect((300...450).contains(short))
  }

  @Test func someSimulatedAlarmsOutlastTheConfirmDeadline() {
    var longest = Duration.zero
    for draft in Self.simulated {
      for alarm in draft.steps where [.memoryAlarm, .diskAlarm].contains(alarm.fault.kind) {
        guard let end = draft.steps.first(where: { $0.fault == .heal(alarm.id) }) else { continue }
        longest = max(longest, end.trigger.latest - alarm.trigger.latest)
      }
    }
    #expect(longest > Scenario.defaultDeadlines.confirm)
  }

  @Test func simulatedDraftsCanTestWhatTheyRequire() {
    for draft in Self.simulated {
      for group in draft.groups {
        #expect(!group.parameters.contains(WorkloadSettings.Entry("queues-per-node", 1)))
        guard group.workload == DeadLetterWorkload.name else { continue }
        #expect(group.parameters.contains { $0.name == "discarded-per-mille" && $0.value >= 200 })
      }
      let warmUp: Duration = draft.simulator?.warmUp ?? .zero
      #expect(draft.steps.allSatisfy { $0.trigger.latest >= warmUp })
      if draft.steps.contains(where: { $0.fault.kind == .replaceNode }) {
        #expect(draft.simulator?[.muteLeaders] == 0)
      }
    }
  }

  @Test func quorumQueuesClaimAgreementAndNoOrphans() throws {
    for queue in try Self.real[0].plan(seed: 1).queues {
      for guarantee in [Guarantee.replicasAgree, .noOrphans] where queue.kind == .quorum {
        #expect(queue.requirements.concern(guarantee))
      }
    }
  }

  @Test func itDrawsEveryScenarioOfTheSuite() {
    for scenario in ScenarioLibrary.suite.compactMap(ScenarioLibrary.named) {
      let faults = scenario.steps.map(\.fault).filter { $0.kind != .heal }
      let isDrawn = Self.real.contains { faults.allSatisfy($0.steps.map(\.fault).contains) }
      #expect(isDrawn, "\(scenario.name)")
    }
  }

  @Test func requeuesNeverMeetTheDefaultDeliveryLimit() {
    var target = GenerationTarget(
      profile: .real, kinds: [.quorum], workloads: [RequeueWorkload.self])
    target.hasDefaultDeliveryLimit = true
    target.fixedParameters = ["rejected-per-mille": 300]
    for draft in Self.generate(for: target, count: 5) {
      expectValid(draft, on: target)
      #expect(draft.groups.allSatisfy { $0.arguments["x-delivery-limit"] != nil })
    }
  }

  @Test(
    arguments: [
      ([3, 8, 9], false, false), ([3, 8, 10], true, false), ([3, 10, 0], true, true),
    ] as [(BrokerRelease, Bool, Bool)])
  func quorumQueuesGetOnlyTheArgumentsOfTheirVersion(
    release: BrokerRelease, hasOverflow: Bool, hasTTL: Bool
  ) {
    var target = GenerationTarget(
      profile: .real, kinds: [.quorum], workloads: WorkloadCatalogue.fixed)
    target.release = release
    let groups = Self.generate(for: target, count: 40).flatMap(\.groups)
    #expect(groups.contains { $0.arguments["x-overflow"] != nil } == hasOverflow)
    #expect(groups.contains { $0.arguments["x-message-ttl"] != nil } == hasTTL)
    #expect(groups.contains { $0.workload == DeadLetterWorkload.name } == hasTTL)
  }

  @Test func noQueueIsTransientAndSharedOnARealCluster() {
    let parameters = Self.real.flatMap(\.groups).flatMap(\.parameters)
    #expect(Set(parameters.filter { $0.name == "durability" }.map(\.value)) == [2])
  }

  @Test func fixedOptionsAndMissingCapabilitiesAreRespected() {
    var target = GenerationTarget(profile: .real, kinds: [.plain], workloads: [QueueWorkload.self])
    target.faults = [.cutClients, .resetClients]
    target.hasMilestones = false
    target.queueArguments = []
    target.nodes = 2
    target.netTick = .seconds(60)
    target.fixedParameters = ["prefetch": 7]
    for draft in Self.generate(for: target, count: 20) {
      expectValid(draft, on: target)
      #expect(draft.nodes == 2 && draft.netTick == .seconds(60) && draft.kinds == [.plain])
      #expect(Set(draft.steps.map(\.fault.kind)).isSubset(of: [.cutClients, .resetClients, .heal]))
      #expect(draft.steps.compactMap(\.trigger.milestone).isEmpty)
      for group in draft.groups {
        #expect(group.arguments.isEmpty)
        #expect(group.parameters.contains(WorkloadSettings.Entry("prefetch", 7)))
      }
    }
  }
}
