import Environment
package import Harness
import Operations
import Workloads

/// One reason why a system cannot carry out a plan.
package struct PlanRefusal: Hashable, Sendable {
  package let effect: Limitation.Effect
  /// The cause alone, for a list of scenarios that do not apply.
  package let reason: String
  /// What is refused, why, and what to do.
  package let message: String

  /// `subject` begins the message, and the limitation's reason continues it.
  init(_ limitation: Limitation, subject: String = "") {
    effect = limitation.effect
    reason = limitation.reason
    message = subject + limitation.text
  }

  init(_ reason: String, remedy: String? = nil, effect: Limitation.Effect = .usageError) {
    self.init(Limitation(reason, remedy: remedy, effect: effect))
  }
}

extension SystemCapabilities {
  /// Every reason why this system cannot carry out the plan; those that stop a run come first.
  /// Each command and each dry run decides by this function.
  package func refusals(of plan: TestPlan) -> [PlanRefusal] {
    var all = optionRefusals
    all += refusals(ofSettingsIn: plan)
    all += plan.queues.map(\.kind).uniqued().compactMap { refusal(of: .queueType($0)) }
    all += refusals(ofClusterIn: plan)
    all += refusals(ofClientsIn: plan)
    all += refusals(ofRequirementsIn: plan) + refusals(ofTracing: plan)
    all += refusals(of: plan.schedule.steps)
    all += refusals(ofScheduleIn: plan)
    return all.filter { $0.effect != .failedStep } + all.filter { $0.effect == .failedStep }
  }

  /// The given options that do not apply to this system, whatever the plan.
  package var optionRefusals: [PlanRefusal] { options.compactMap { refusal(of: .option($0)) } }

  func refusal(of capability: Capability, subject: String = "") -> PlanRefusal? {
    limitation(of: capability).map { PlanRefusal($0, subject: subject) }
  }

  private func refusals(ofClusterIn plan: TestPlan) -> [PlanRefusal] {
    guard let fixed = fixedCluster else { return [] }
    var found: [PlanRefusal] = []
    let planned = plan.cluster
    if let netTick = fixed.netTick, let handling = fixed.partitionHandling,
      planned.netTick != netTick || planned.partitionHandling != handling
    {
      let reason =
        "the plan is for a net tick of \(planned.netTick.written) under "
        + "\(planned.partitionHandling.rawValue), but the cluster has \(netTick.written) and its "
        + "faults file says \(handling.rawValue)"
      found.append(PlanRefusal(reason))
    }
    if planned.nodes != fixed.nodes {
      let reason =
        "the plan has \(planned.nodes) nodes, but there are \(fixed.nodes) broker addresses"
      found.append(PlanRefusal(reason, remedy: "give one per node"))
    }
    return found
  }

  private func refusals(ofClientsIn plan: TestPlan) -> [PlanRefusal] {
    var needs: [Capability] = []
    if plan.queueDescriptions.contains(where: \.isRoutingTemplate) { needs.append(.routing) }
    if plan.queues.contains(where: { $0.usage?.needsOwnClient == true }) {
      needs.append(.variedMethods)
    }
    // Building the clients is expensive, so only a system that lacks the capability does it.
    if !supports(.sharedConnections),
      plan.clients?.contains(where: { $0.connectionOwner != nil }) == true
    {
      needs.append(.sharedConnections)
    }
    return needs.compactMap { refusal(of: $0) }
  }
}
