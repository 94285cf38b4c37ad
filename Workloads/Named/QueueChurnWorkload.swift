public import Harness
public import Operations

/// Queues are declared, filled and deleted through every node, beside the traffic of `queue`.
public struct QueueChurnWorkload: Workload {
  /// The name on the command line.
  public static let name = "queue-churn"
  /// One sentence for help.
  public static let summary = "declare, fill and delete queues beside steady traffic"
  /// The parameters and their defaults.
  public static let parameters =
    QueueWorkload.parameters + [
      WorkloadParameter(
        "queues-per-node", 6, in: 1...10_000,
        "churned queues per node and steady queue; half of them are kept until the end"),
      WorkloadParameter(
        "churn-interval-ns", 1_000_000_000, in: 1_000_000...3_600_000_000_000,
        "pause before a client deletes a queue and declares the next"),
      WorkloadParameter(
        "messages-per-queue", 2, in: 0...1_000, "messages published to each new queue"),
      WorkloadParameter(
        "durability", 0, in: 0...2,
        "0: durable, 1: transient, 2: exclusive; quorum queues are always durable"),
    ]

  /// What `queue` requires, and `queue-lifecycle` for the churned queues.
  public static func requirements(of queue: QueuePlan, isFaulted: Bool) -> Requirements {
    var requirements = Requirements.usual(of: queue.kind, isFaulted: isFaulted)
    requirements.required.append(.queueLifecycle)
    return requirements
  }

  private let steady: QueueWorkload
  private let settings: WorkloadSettings

  /// The workload with these parameters.
  public init(seed: UInt64, parameters: WorkloadSettings) {
    steady = QueueWorkload(seed: seed, parameters: parameters)
    settings = parameters
  }

  /// The steady queues, named as the templates of the churned ones.
  public static func queues(
    _ queues: [QueuePlan], parameters: WorkloadSettings
  ) -> [QueuePlan] {
    queues.map { queue in
      var template = queue
      template.name += QueueDescription.churnSuffix
      return template
    }
  }

  /// The publishers and consumers of the steady queues.
  public func clients(nodes: [NodeID], queues: [QueueDescription]) -> [ClientPlan] {
    steady.clients(nodes: nodes, queues: queues)
  }
}

extension QueueChurnWorkload: ChurningWorkload {
  /// One churning client on every node.
  package func churners(of queue: QueuePlan, nodes: [NodeID]) -> [ChurnPlan] {
    let chosen = ChurnPlan.Durability(rawValue: settings["durability"]) ?? .durable
    return nodes.map { node in
      ChurnPlan(
        template: queue, node: node, durability: queue.kind == .quorum ? .durable : chosen,
        queues: Int(settings["queues-per-node"]), messages: Int(settings["messages-per-queue"]),
        interval: .nanoseconds(settings["churn-interval-ns"]))
    }
  }
}
