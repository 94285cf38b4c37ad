import Harness
import Operations
import Scenarios

extension PlanOptions {
  /// The plan whose digest identifies these options, whatever their seed.
  ///
  /// Nightly cells keep their history across releases by that digest, so the plan is written as
  /// version 2 of the generator wrote it. A change to plans that users did not ask for must be
  /// undone here.
  var identifyingPlan: TestPlan {
    var seedless = self
    seedless.seed = 0
    seedless.claimsLiveness = false
    seedless.claimsTraces = false
    seedless.fewestConfirmed = 1
    // What a seed draws changes with the list of behaviours.
    seedless.omitsDraws = true
    for index in groups.indices { seedless.groups[index].options.omitsDraws = true }
    var plan = seedless.plan()
    plan.generatorVersion = 2
    // A guarantee may be reworded.
    plan.storedExtensions = RunExtensions()
    // The load already includes the tail.
    plan.tail = nil
    plan.needsEveryFault = false
    plan.cluster.configuration.netTick = nil
    plan.deadlines = unscaledDeadlines
    for place in plan.queues.indices { plan.queues[place].waived = [] }
    let timeouts = plan.consumerTimeouts
    for (place, queue) in plan.queues.enumerated() where timeouts[queue.id] != nil {
      plan.queues[place].claimed.removeAll { $0 == .exclusiveHold }
    }
    let changes = scenario.requirements + requirementChanges
    for (place, queue) in plan.queues.enumerated() where queue.deadLettersAtMostOnce {
      let isAskedFor = changes.contains {
        $0.guarantee == .atLeastOnce && ($0.kind ?? queue.kind) == queue.kind
      }
      if !isAskedFor { plan.queues[place].required.removeAll { $0 == .atLeastOnce } }
    }
    return plan
  }

  /// The scenario's deadlines, with the defaults as they are at the default net tick time.
  private var unscaledDeadlines: Deadlines {
    let scaled = Scenario.defaultDeadlines(netTick: scenario.netTick ?? Scenario.usualNetTick)
    var own = deadlines
    if own.recovery == scaled.recovery { own.recovery = Scenario.defaultDeadlines.recovery }
    if own.drain == scaled.drain { own.drain = Scenario.defaultDeadlines.drain }
    return own
  }
}
