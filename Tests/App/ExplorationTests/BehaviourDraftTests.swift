import Capabilities
import Environment
import Harness
import Operations
import Scenarios
import TestNeeds
import Testing
import Workloads

@testable import Generation
@testable import Planning

/// Queue groups with behaviours, as a search draws them and as `shrink` edits them.
struct BehaviourDraftTests {
  private static func options(seed: UInt64) throws -> PlanOptions {
    var options = try PlanOptions(#require(ScenarioLibrary.named("generated")))
    (options.seed, options.kinds) = (seed, [.mirrored, .quorum])
    return options
  }

  @Test(arguments: [SystemTraits.CostProfile.simulator, .real])
  func aSearchDrawsValidCombinations(profile: SystemTraits.CostProfile) throws {
    var target = GenerationTarget(
      profile: profile, kinds: [.plain, .mirrored, .quorum], workloads: [GeneratedWorkload.self])
    target.unsupportedBehaviours = ["purges-ns"]
    var drawn: Set<String> = []
    for seed in UInt64(1)...12 {
      let draft = ScenarioGenerator(target: target).draft(seed: seed)
      try draft.check()
      for group in draft.groups {
        #expect(group.workload == CombinedWorkload.name && !group.behaviours.isEmpty)
        #expect(group.arguments.isEmpty && group.traffic == Traffic())
        drawn.formUnion(group.behaviours)
      }
    }
    #expect(drawn.count > 20 && !drawn.contains("purges-ns"))
  }

  @Test func theDraftOfAGeneratedPlanGivesThatPlan() throws {
    var seen: Set<String> = []
    for seed in UInt64(1)...10 {
      let plan = try Self.options(seed: seed).plan()
      let draft = ScenarioDraft(plan: plan)
      let again = try draft.plan(seed: seed)
      #expect(again.queues == plan.queues && again.groups == plan.groups, "seed \(seed)")
      #expect(again.schedule.steps == plan.schedule.steps)
      // Otherwise a setting would outlast the behaviour that made it.
      for group in draft.groups {
        #expect(group.arguments.isEmpty && group.policy.isEmpty && group.operatorPolicy.isEmpty)
        #expect(group.traffic == Traffic() && group.groupSize == 0)
      }
      seen.formUnion(draft.groups.flatMap(\.behaviours))
    }
    let hard = ["limits-by-policy", "limits-by-operator-policy", "resends", "single-replica"]
    #expect(seen.isSuperset(of: hard))
  }

  @Test func behavioursAreRemovedFirstAndNeverHalved() {
    var group = QueueGroup(id: 0, kinds: [.quorum])
    group.workload = CombinedWorkload.name
    group.parameters = [.init("prefetch", 64), .init("cancels", 1), .init("max-length", 12)]
    let edits = GroupEdit.simplifications(
      of: group, failing: .quorum, parameters: CombinedWorkload.parameters)
    let best = edits.sorted { $0.gain > $1.gain }.prefix(2).map(\.edit)
    #expect(Set(best) == [.parameter("cancels", nil), .parameter("max-length", nil)])
    #expect(!edits.contains { $0.edit == .parameter("max-length", 6) })
  }

  @Test func theIdentityOfOptionsDoesNotDependOnTheDraws() throws {
    var narrowed = try Self.options(seed: 2)
    narrowed.unsupportedBehaviours = Behaviour.all.map(\.parameter.name)
    var smaller = narrowed
    smaller.queuesOfKind = 2
    #expect(try Self.options(seed: 1).identifyingPlan.digest == narrowed.identifyingPlan.digest)
    #expect(smaller.identifyingPlan.digest != narrowed.identifyingPlan.digest)
  }
}
