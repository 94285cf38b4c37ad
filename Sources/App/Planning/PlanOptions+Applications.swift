import Configurations
import Environment
import Harness
import Operations
import Patterns
import Program
import Scenarios

extension PlanOptions {
  /// Replaces the workload's queues with the template of an application's.
  func adoptingApplications(in workload: TestPlan) -> TestPlan {
    guard let kind = kinds.last, var template = workload.queues.first(where: { $0.kind == kind })
    else { return workload }
    var plan = workload
    template.id = QueueID(0)
    (plan.queues, plan.groups, plan.traffic) = ([template], [], Traffic())
    plan.application = ApplicationPlan(commands: applications, kind: kind)
    plan.application?.options = applicationOptions
    if let imported = applicationImport?.adapted(
      to: kind, keepsMirroring: explicitReplication == ReplicationChoice())
    {
      plan.application?.definitions = imported.definitions
      plan.cluster.configuration.omitted += imported.omitted
    }
    plan.criteria.minimumConfirmed = ApplicationPlan.fewestMessages
    // A program may never have many publishes unconfirmed, so such a step runs at its bound.
    for (index, step) in plan.schedule.steps.enumerated() {
      guard case .on(.unconfirmed(_, 1...), _, let bound) = step.trigger else { continue }
      (plan.schedule.steps[index].trigger, plan.schedule.steps[index].armedFrom) = (.at(bound), nil)
    }
    // The load goes on while a program has yet to recover.
    let observation = LivenessPlan(plan).progressDeadline + LivenessPlan.margin
    if load == nil {
      plan.loadExtension = max(plan.loadExtension, cluster.bootDeadline + observation * 2)
    }
    return plan.asRequested
  }

  func checkApplications() throws {
    if applications.isEmpty {
      if applicationOptions == ApplicationOptions() { return }
      throw CommandFailure.usage(
        "setup, helper, generator, check, promised-id, completed-id, start-in-order and accept "
          + "are about programs: add --app")
    }
    try applicationOptions.checkPatterns()
    if applicationOptions.commands.contains(where: \.trimmingSpace.isEmpty) {
      throw CommandFailure.usage("--setup, --helper, --generator and --check take no empty command")
    }
    for entry in applicationOptions.accepted {
      guard let program = ApplicationOptions.parts(ofAccepted: entry).program,
        !(1...applications.count).contains(program)
      else { continue }
      throw CommandFailure.usage(
        "--accept \(entry): there is no program \(program); they count from 1 to "
          + "\(applications.count), in the order of --app")
    }
    guard applications.count <= ApplicationPlan.mostPrograms,
      !applications.contains(where: \.trimmingSpace.isEmpty)
    else {
      throw CommandFailure.usage(
        "--app takes at most \(ApplicationPlan.mostPrograms) commands, none of them empty")
    }
    guard groups.isEmpty else {
      throw CommandFailure.usage("--app cannot run a scenario with groups")
    }
    for change in requirementChanges
    where change.isRequired && !ApplicationPlan.guarantees.contains(change.guarantee) {
      throw CommandFailure.usage(
        "--require \(change.guarantee.rawValue) needs Stoat's own clients: remove it or --app")
    }
  }
}

extension ApplicationOptions {
  fileprivate func checkPatterns() throws {
    guard (promisedPattern == nil) == completedPatterns.isEmpty else {
      throw CommandFailure.usage("--promised-id and --completed-id need each other; give both")
    }
    for pattern in completedPatterns + [promisedPattern].compactMap(\.self) {
      do {
        _ = try RegularExpression(pattern)
      } catch {
        throw CommandFailure.usage("'\(pattern)' is not a regular expression: \(error.message)")
      }
    }
    if let promisedPattern, completedPatterns.contains(promisedPattern) {
      throw CommandFailure.usage("--promised-id and --completed-id must match different lines")
    }
  }
}
