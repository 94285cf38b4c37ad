package import Harness
package import Operations

/// Clients bind and unbind their own queues and publish to shared exchanges, beside the traffic of
/// `queue`.
package struct RoutingWorkload: BindingWorkload {
  package static let name = "routing"
  package static let summary =
    "add and remove bindings of every exchange type beside steady traffic"
  package static let parameters =
    QueueWorkload.parameters + [
      WorkloadParameter("durable-per-node", 1, in: 1...100, "bound durable queues per node"),
      WorkloadParameter("transient-per-node", 1, in: 0...200, "bound transient queues per node"),
      WorkloadParameter("transient-type", 0, in: 0...2, "0: exclusive, 1: auto-delete, 2: neither"),
      WorkloadParameter(
        "bind-interval-ns", 400_000_000, in: 1_000_000...3_600_000_000_000,
        "pause between changes of a queue's bindings"),
      WorkloadParameter(
        "route-interval-ns", 100_000_000, in: 1_000_000...3_600_000_000_000,
        "pause between publishes to the exchanges, per node"),
    ]

  private let steady: QueueWorkload
  private let settings: WorkloadSettings

  package init(seed: UInt64, parameters: WorkloadSettings) {
    steady = QueueWorkload(seed: seed, parameters: parameters)
    settings = parameters
  }

  package static func requirements(of queue: QueuePlan, isFaulted: Bool) -> Requirements {
    var requirements = Requirements.usual(of: queue.kind, isFaulted: isFaulted)
    requirements.required.append(.routing)
    return requirements
  }

  package static func queues(_ queues: [QueuePlan], parameters: WorkloadSettings) -> [QueuePlan] {
    var templates = queues
    for index in templates.indices { templates[index].name += QueueDescription.routingSuffix }
    return templates
  }

  package func clients(nodes: [NodeID], queues: [QueueDescription]) -> [ClientPlan] {
    steady.clients(nodes: nodes, queues: queues)
  }

  package func routers(of queue: QueuePlan, on node: NodeID) -> [RouterPlan] {
    let durable = settings["durable-per-node"]
    let transient = RouterPlan.Lifetime(rawValue: settings["transient-type"]) ?? .exclusive
    return (0..<durable + settings["transient-per-node"]).map {
      RouterPlan(
        template: queue, node: node, lifetime: $0 < durable ? .durable : transient,
        publishInterval: $0 == 0 ? .nanoseconds(settings["route-interval-ns"]) : nil,
        bindInterval: .nanoseconds(settings["bind-interval-ns"]))
    }
  }
}
