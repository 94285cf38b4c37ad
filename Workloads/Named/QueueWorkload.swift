public import Harness
public import Operations

/// Publishers with confirms and consumers with manual acknowledgements, on every node and queue.
public struct QueueWorkload: Workload {
  /// The name on the command line.
  public static let name = "queue"
  /// One sentence for help.
  public static let summary = "publish with confirms, consume with manual acks, from every node"
  /// The parameters and their defaults.
  public static let parameters =
    Publishing.parameters + [
      WorkloadParameter(
        "consumers-per-node", 1, in: 0...32,
        "basic.consume consumers per node and queue"),
      .prefetch(1),
      WorkloadParameter(
        "getters-per-node", 0, in: 0...32, "basic.get consumers per node and queue"),
      .getPause,
      .hold(nanoseconds: 80_000_000), unroutable,
    ]

  private static let unroutable = WorkloadParameter(
    "unroutable-every", 0, in: 0...1_000,
    "every nth publish is unroutable, as on a channel with other destinations; 0 for none"
  ).omittedAtDefault()

  private let seed: UInt64
  private let settings: WorkloadSettings

  /// The workload with these parameters.
  public init(seed: UInt64, parameters: WorkloadSettings) {
    self.seed = seed
    settings = parameters
  }

  /// One publisher and one consumer, or as many as asked for, a node and queue.
  public func clients(nodes: [NodeID], queues: [QueueDescription]) -> [ClientPlan] {
    let behaviours: [(Behaviour, Int64)] = [
      (.pollers, settings["getters-per-node"]),
      (.unroutablePublishes, settings.value(of: Self.unroutable)),
    ]
    return Combination(seed: seed, settings: settings, behaviours).clients(
      nodes: nodes, queues: queues)
  }
}
