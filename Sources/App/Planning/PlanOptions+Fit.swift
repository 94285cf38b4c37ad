import Program
import Harness
import Judging
import Operations
import Scenarios
import YAMLDocuments

extension PlanOptions {
  /// Throws if the scenario cannot be carried out with these nodes, queues and times, or if
  /// something is required that no queue can be judged by.
  package func checkFit() throws {
    if !applications.isEmpty, kinds.contains(.stream) {
      throw CommandFailure.usage("--app cannot run on streams: remove stream from --queue-types")
    }
    if !applications.isEmpty, drawsBehaviours {
      throw CommandFailure.usage(
        "--app cannot run with the workload generated, because an application has its own queues "
          + "and clients: use another scenario")
    }
    try checkApplications()
    try checkWorkload()
    try checkPartitionHandling()
    let plan = plan()
    _ = try RunLength([controlPlan(), plan]).relayLifetime()
    guard cluster.nodes >= scenario.fewestNodes else {
      throw CommandFailure.usage(
        "the scenario \(scenario.name) needs at least \(scenario.fewestNodes) nodes, "
          + "not \(cluster.nodes)")
    }
    let needed = scenario.neededKinds(hasStreams: plan.hasStreams)
    for kind in needed where !kinds.contains(kind) && !scenario.groupKinds(among: [kind]).isEmpty {
      throw CommandFailure.usage(
        "the scenario \(scenario.name) targets a \(kind.displayName) queue: "
          + "add \(kind.displayName) to --queue-types")
    }
    for kind in needed where scenario.groupKinds(among: [kind]).isEmpty {
      let problem = "a step targets a \(kind.displayName) queue, but no group has that type"
      let error = DocumentError(key: "groups", of: scenario, problem: problem)
      throw CommandFailure(ExitStatus.corrupt, error.description)
    }
    try checkLoad(of: plan)
    for change in requirementChanges where applications.isEmpty { try check(change, of: plan) }
  }

  /// Throws if the parameters of the workload contradict each other or exceed a limit together: as
  /// bad data if the scenario alone has that problem, and as bad usage if options caused it.
  package func checkWorkload() throws {
    if drawsBehaviours { return try withDrawnBehaviours().checkGroups() }
    guard groups.isEmpty else { return try checkGroups() }
    try checkTraffic()
    guard let problem = WorkloadProblem.first(in: plan()) else { return }
    guard let unchanged = try? PlanOptions(scenario),
      WorkloadProblem.first(in: unchanged.plan())?.settings == problem.settings
    else { throw CommandFailure.usage(problem.description) }
    let error = scenario.error(
      aboutParameters: problem.settings.map(\.name), problem: problem.description)
    throw CommandFailure(ExitStatus.corrupt, error.description)
  }

  /// Every step has to begin before the load is over. The user's `--load` is extended for a step
  /// that waits for its trigger, so it only has to reach the step's earliest start.
  private func checkLoad(of plan: TestPlan) throws {
    if let storm = plan.schedule.steps.last(where: { $0.fault.kind == .storm }),
      storm.trigger.occasion == nil, storm.latestAction > plan.load
    {
      throw CommandFailure.usage(
        "the load phase of \(Readable.setting(plan.load)) ends before the storm of step "
          + "\(storm.id) does, at \(Readable.setting(storm.latestAction)): use a longer --load")
    }
    let starts =
      load == nil
      ? plan.schedule.steps.map { (step: $0, time: $0.trigger.latest) }
      : plan.schedule.starts(waiting: .zero)
    guard let (last, start) = starts.max(by: { $0.time < $1.time }), start >= plan.load else {
      return
    }
    let bound = load == nil ? "which may begin as late as" : "which cannot begin before"
    let time = "\(last.trigger.occasion == nil ? "at" : bound) \(Readable.setting(start))"
    throw CommandFailure.usage(
      "the load phase of \(Readable.setting(plan.load)) ends before the last fault, \(last.id) "
        + "(\(last.fault.name)), \(time): use a longer --load")
  }

  /// Some queue has to be there of which a change asks something.
  private func check(_ change: RequirementChange, of plan: TestPlan) throws {
    let name = change.guarantee.rawValue
    let queues = plan.queues.filter { change.kind ?? $0.kind == $0.kind }
    if let kind = change.kind, queues.isEmpty {
      throw CommandFailure.usage(
        "\(kind.displayName):\(name) applies to no queue: --queue-types has no \(kind.displayName)")
    }
    if change.isRequired, !queues.contains(where: { $0.required.contains(change.guarantee) }) {
      throw CommandFailure.usage(
        "--require \(name): no queue of the workload \(plan.workload.name) can be checked for it"
          + (change.guarantee == .deadLetters ? "; use --workload dead-letter" : ""))
    }
  }
}
