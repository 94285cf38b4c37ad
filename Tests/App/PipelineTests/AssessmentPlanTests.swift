import Execution
import Planning
import Series
import Harness
import Judging
import Operations
import Scenarios
import TestNeeds
import Testing

/// Which scenarios an assessment runs, with which plans, and what fits its budget.
@Suite struct AssessmentPlanTests {
  private func plan(
    version: String = "3.13.7", kinds: [QueueKind] = [.mirrored, .quorum], chosen: [String]? = nil,
    change: (inout PlanOptions) -> Void = { _ in }
  ) async throws -> AssessmentPlan {
    var spec = SystemSpec(.rabbitmq)
    spec.version = version
    return try AssessmentPlan(system: await spec.resolved(), version: version, chosen: chosen) {
      name in
      var options = try ScenarioFile.options(of: ScenarioFile.find(name), aimedAtOneOf: kinds)
      options.kinds = kinds
      change(&options)
      return options
    }
  }

  private func plans(_ plan: AssessmentPlan) -> [TestPlan] {
    plan.entries.compactMap(\.scenario.plan)
  }

  @Test(arguments: [
    (PartitionHandling.ignore, "losing"), (PartitionHandling.autoheal, "autoheal"),
    (PartitionHandling.pauseMinority, "reconnect-minority"),
  ])
  func everyRunHasTheAssessedCluster(handling: PartitionHandling, partition: String) async throws {
    let all = plans(
      try await plan { options in
        if options.scenario.name == "none" { options.cluster.partitionHandling = handling }
      })
    let names = all.map(\.name)
    #expect(names.first == "none" && names.contains(partition))
    let partitionBugs = handling == .pauseMinority ? ["reset-peers", "cut-while-resuming"] : []
    let bugs = ["uncommitted-tail", "many-consumers", "slow-publisher"] + partitionBugs
    #expect(Array(names.suffix(bugs.count)) == bugs)
    #expect(all.allSatisfy { $0.cluster.partitionHandling == handling })
  }

  @Test func lateMirrorAddsTheAssessedPolicy() async throws {
    let all = plans(try await plan())
    let late = try #require(all.first { $0.name == "late-mirror" })
    let policy = all[0].queues[0].mirroring
    #expect(policy.syncMode == .automatic && late.queues[0].mirroring.replicas == 1)
    #expect(late.schedule.steps[0].fault == .setMirroring(policy))
  }

  @Test func aScenarioWithoutItsQueueTypeIsExcluded() async throws {
    let scenarios = try await plan(version: "4.2.5", kinds: [.plain, .quorum]).entries.map(
      \.scenario)
    #expect(
      scenarios.filter { $0.exclusion != nil }.map(\.name) == [
        "late-mirror", "reset-peers", "cut-while-resuming",
      ])
    #expect(scenarios.allSatisfy { $0.bug == nil || $0.plan == nil })
  }

  @Test func theBugsOfMnesiaAreListedButNotRunOnKhepri() async throws {
    let assessed = try await plan(version: "4.2.5") {
      $0.cluster.partitionHandling = .pauseMinority
    }
    let bugs = assessed.entries.map(\.scenario).filter { $0.bug != nil }
    #expect(bugs.map { $0.exclusion?.contains("Mnesia") } == [true, true])
  }

  @Test func onlyScenariosThatNeedABacklogHaveOne() async throws {
    let slow = plans(try await plan()).prefix(9).filter {
      $0.workload.settings["hold-ns"] > $0.workload.settings["publish-interval-ns"]
    }
    #expect(slow.map(\.name) == ["losing", "pause-leader", "kill-all", "late-mirror"])
    let own = try await plan { $0.set(WorkloadSettings.Entry("hold-ns", 70_000_000)) }
    #expect(plans(own)[1].workload.settings["hold-ns"] == 70_000_000)
  }

  @Test func bothVersionsGetTheSameFaults() async throws {
    var both = try await plan(kinds: [.mirrored])
    both.add(target: try await plan(version: "4.2.5", kinds: [.quorum]))
    let scenarios = both.assessment(budget: .zero).scenarios
    #expect(scenarios.prefix(10).map(\.plans.count) == [2, 2, 2, 2, 2, 2, 2, 2, 1, 0])
    let steps = scenarios[3].plans.map { $0.schedule.steps.map(\.trigger) }
    #expect(steps[0].count == 4 && steps[0] == steps[1])
  }

  @Test func chosenScenariosReplaceTheStandardSet() async throws {
    let chosen = try await plan(chosen: ["autoheal", "none", "uncommitted-tail", "autoheal"])
    #expect(plans(chosen).map(\.name) == ["none", "autoheal", "uncommitted-tail"])
    #expect(chosen.entries.last?.scenario.exclusion != nil)
    let seeds: [UInt64?] = chosen.entries.map { chosen.spec(of: $0, round: 2)?.plan.seed }
    #expect(Array(seeds.prefix(3)) == [nil, 3, 3])
    #expect(seeds.dropFirst(3).allSatisfy { $0 == nil })
  }

  @Test(arguments: ["3.8.9", "3.10.8", "4.0.5", "4.3.6"])
  func everyKnownBugHasAPlan(version: String) async throws {
    let assessed = try await plan(version: version) {
      $0.cluster.partitionHandling = .pauseMinority
    }
    let bugs = assessed.entries.map(\.scenario).filter { $0.bug != nil }
    #expect(!bugs.isEmpty)
    for scenario in bugs {
      let queues = try #require(scenario.plan).queues
      #expect(queues.allSatisfy { $0.kind == scenario.bug?.queueType })
    }
  }

  @Test func bugsOfUpgradesAndOtherPartitionModesAreExcluded() async throws {
    let excluded = try await plan().entries.map(\.scenario).filter { $0.exclusion != nil }
    #expect(excluded.map(\.name) == ["remove-during-upgrade", "reset-peers", "cut-while-resuming"])
  }

  @Test(
    .needs(.time), arguments: ["3.8.9", "3.10.8", "3.13.7", "4.0.5", "4.3.6"],
    [PartitionHandling.ignore, .pauseMinority])
  func theDefaultBudgetFitsAndMoreTimeAddsSeeds(version: String, mode: PartitionHandling)
    async throws
  {
    let standard = try await plan(version: version) { $0.cluster.partitionHandling = mode }
    let budget = AssessmentBudget(AssessmentBudget.standard, on: SystemSpec(.rabbitmq))
    var total = Duration.zero
    for entry in standard.entries where entry.scenario.exclusion == nil {
      let first = try #require(entry.scenario.plan)
      total += budget.estimate(first, isBug: entry.scenario.bug != nil)
    }
    #expect(total <= budget.deadline)
    #expect(AssessmentBudget(total, on: SystemSpec(.rabbitmq)).rounds(of: standard) == 1)
    #expect(AssessmentBudget(total * 4, on: SystemSpec(.rabbitmq)).rounds(of: standard) >= 3)
  }

  @Test func theEstimateIncludesTheLoadThatTestsProgress() async throws {
    let extended = try #require(plans(try await plan()).first { $0.name == "kill-leader" })
    var exact = extended
    exact.loadExtension = .zero
    let budget = AssessmentBudget(AssessmentBudget.standard, on: SystemSpec(.rabbitmq))
    let extra = budget.estimate(extended, isBug: false) - budget.estimate(exact, isBug: false)
    #expect(extra == .seconds(36))
  }

  @Test func slowRunsRaiseTheEstimate() async throws {
    let first = plans(try await plan())[0]
    var budget = AssessmentBudget(.seconds(300), on: SystemSpec(.rabbitmq))
    #expect(budget.refusal(of: first, isBug: false, elapsed: .seconds(200)) == nil)
    budget.record(first, took: .seconds(100))
    #expect(budget.refusal(of: first, isBug: false, elapsed: .seconds(200)) != nil)
  }
}
