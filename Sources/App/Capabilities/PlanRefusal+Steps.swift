package import Harness
import Operations

extension SystemCapabilities {
  /// The faults and triggers of these steps that the system lacks.
  package func refusals(of steps: [FaultStep]) -> [PlanRefusal] {
    var found: [PlanRefusal] = []
    var targets: [FaultID: [NodeID]] = [:]
    for step in steps {
      targets[step.id] = Self.namedNodes(of: step, earlier: targets)
      if let lack = limitation(of: .fault(step.fault.kind), on: targets[step.id]) {
        found.append(PlanRefusal(lack, subject: "step \(step.id) is \(step.fault.name), but "))
      }
      if let event = step.trigger.occasion?.nodeEvent, var lack = limitation(of: .nodeTriggers) {
        lack.reason = "Stoat cannot observe '\(event)' \(lack.reason)"
        found.append(PlanRefusal(lack, subject: "step \(step.id) has a trigger, but "))
      }
    }
    return found
  }

  /// The step's target; nil if it depends on the run.
  private static func namedNodes(of step: FaultStep, earlier: [FaultID: [NodeID]]) -> [NodeID]? {
    var nodes: [NodeID] = []
    for target in step.fault.target?.members ?? [] {
      switch target {
      case .node(let node): nodes.append(node)
      case .sameAs(let other):
        guard let same = earlier[other] else { return nil }
        nodes += same
      default: return nil
      }
    }
    return nodes
  }

  /// What is wrong with the steps taken together.
  func refusals(ofScheduleIn plan: TestPlan) -> [PlanRefusal] {
    let schedule = plan.schedule
    var found: [PlanRefusal] = []
    // The simulator lets such a step fail, because shrinking may remove nodes from a scenario.
    if !traits.isVirtual, let step = schedule.stepLosingMajority(of: plan.nodes) {
      let reason =
        "step \(step.id) is kill-forever and leaves no majority of the \(plan.cluster.nodes) nodes"
      found.append(PlanRefusal(reason, remedy: "kill fewer nodes, or use a larger cluster"))
    }
    if schedule.first(.upgrade) == nil, let step = schedule.first(.enableFeatureFlags) {
      let reason =
        "step \(step.id) is enable-feature-flags, but a new cluster has all stable flags enabled"
      found.append(PlanRefusal(reason, remedy: "add an upgrade step before it"))
    }
    let programs = plan.application?.commands.count ?? 0
    for step in schedule.steps {
      guard case .program(let number)? = step.fault.parameter, number > programs else { continue }
      let reason = "step \(step.id) is \(step.fault.name), but there is no program \(number)"
      found.append(PlanRefusal(reason, remedy: "programs are the --app commands, counted from 1"))
    }
    // The rest of the library's scenario also suits Stoat's own clients.
    if programs == 0, schedule.name != "application", let step = schedule.first(.protocolFaults) {
      let reason = "step \(step.id) is protocol-faults, but there are no programs"
      found.append(PlanRefusal(reason, remedy: "add --app"))
    }
    if schedule.disordersPackets,
      let lack = refusal(of: schedule.onlyLosesPackets ? .packetLoss : .packetDisorder)
    {
      found.append(lack)
    }
    return found
  }
}

extension FaultSchedule {
  func first(_ kind: FaultKind) -> FaultStep? { steps.first { $0.fault.kind == kind } }

  /// Whether no step duplicates or reorders packets, which only netem can.
  package var onlyLosesPackets: Bool {
    steps.allSatisfy { step in
      guard case .slowLinks(_, let conditions) = step.fault else { return true }
      return conditions.packets == PacketConditions(lost: conditions.packets.lost)
    }
  }
}
