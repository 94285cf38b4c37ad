import Program
package import Harness
import Operations
package import Scenarios
import YAMLDocuments

extension PlanOptions {
  /// The workload that `--set` with this name is meant for: the first group's that has it.
  package func workload(taking choice: ParameterChoice) -> any Workload.Type {
    let workloads = groups.map { $0.options.workload }
    let taking = workloads.first { choice.canonicalName(among: $0.parameters.map(\.name)) != nil }
    return taking ?? workloads.first ?? workload
  }

  /// Sets a parameter in every group whose workload accepts it.
  mutating func setInGroups(_ entry: WorkloadSettings.Entry) {
    for index in groups.indices {
      let isAccepted = groups[index].options.workload.parameters.contains {
        $0.name == entry.name && $0.range.contains(entry.value)
      }
      if isAccepted { groups[index].options.set(entry) }
    }
  }

  /// The plan of all groups that have a chosen queue type; nil if there is no such group.
  func groupedPlan(name: String, faults: FaultSchedule, load: Duration) -> TestPlan? {
    let parts = groups.compactMap { group -> (id: Int, plan: TestPlan)? in
      guard let options = group.resolved(in: self) else { return nil }
      var plan = options.plan(name: name, faults: faults, load: load)
      group.complete(&plan)
      return (group.written.id, plan)
    }
    guard let first = parts.first else { return nil }
    if parts.count == 1, first.id == 0 { return first.plan }
    var plan = first.plan
    plan.queues = []
    for part in parts {
      let summary = QueueGroup(id: part.id, of: part.plan).settingsText
      plan.append(part.plan, asGroup: part.id, summary: summary)
      plan.criteria.minimumConfirmed = min(
        plan.criteria.minimumConfirmed, part.plan.criteria.minimumConfirmed)
      for entry in part.plan.cluster.configuration.omitted
      where !plan.cluster.configuration.omitted.contains(entry) {
        plan.cluster.configuration.omitted.append(entry)
      }
    }
    return plan
  }

  /// The control run of all groups, as long as the slowest of them needs; nil without groups.
  func groupedControlPlan() -> TestPlan? {
    let controls = groups.compactMap { $0.resolved(in: self)?.controlPlan() }
    guard let longest = controls.max(by: { $0.load < $1.load }) else { return nil }
    var control = groupedPlan(name: longest.name, faults: longest.schedule, load: longest.load)
    control?.relaxLiveness()
    return control
  }

  /// Throws if a group cannot be run: as bad data if the scenario alone has that problem, and as
  /// bad usage if options caused it.
  func checkGroups() throws {
    guard !scenario.groupKinds(among: kinds).isEmpty else {
      throw CommandFailure.usage(
        "no group of the scenario \(scenario.name) has a queue type of this run: "
          + "change --queue-types")
    }
    guard let problem = groupProblem else { return }
    guard let unchanged = try? PlanOptions(scenario), unchanged.groupProblem?.text == problem.text
    else { throw CommandFailure.usage(problem.text) }
    let error = DocumentError(key: problem.key, of: scenario, problem: problem.text)
    throw CommandFailure(ExitStatus.corrupt, error.description)
  }

  private var groupProblem: (key: String, text: String)? {
    for (index, group) in groups.enumerated() {
      guard let options = group.resolved(in: self) else { continue }
      var alone = options.plan()
      let traffic = options.resolveTraffic(in: &alone)
      if let text = traffic ?? WorkloadProblem.first(in: alone)?.description {
        return ("groups[\(index)]", "group \(group.written.id): \(text)")
      }
    }
    guard let problem = WorkloadProblem.ofLoad(in: plan()) else { return nil }
    return ("groups", problem.description)
  }
}

extension WorkloadProblem {
  /// The first problem that `find` has with one of the plan's groups.
  static func ofGroups(
    in plan: TestPlan, _ find: (TestPlan) -> WorkloadProblem?
  ) -> WorkloadProblem? {
    for group in plan.groups {
      guard let problem = find(plan.narrowed(to: group)) else { continue }
      return WorkloadProblem(
        settings: problem.settings, description: "group \(group.id): \(problem.description)")
    }
    return nil
  }
}
