public import Harness
public import Operations

/// Workers as task queues have them: each takes many messages ahead, works on one for seconds, and
/// shares its connection with the workers of other queues, so that they are lost together.
public struct TasksWorkload: Workload {
  /// The name on the command line.
  public static let name = "tasks"
  /// One sentence for help.
  public static let summary = "slow workers with a high prefetch, several channels per connection"
  /// The parameters and their defaults.
  public static let parameters =
    Publishing.parameters + [
      WorkloadParameter("consumers-per-node", 2, in: 1...32, "workers per node and queue"),
      WorkloadParameter(
        "prefetch", 40, in: Traffic.prefetches, "unacked messages per worker; 0 is unlimited"),
      WorkloadParameter(
        "hold-ns", 1_500_000_000, in: 0...3_600_000_000_000,
        "worker processing time per message"),
      WorkloadParameter(
        "channels-per-connection", 5, in: 1...1_000,
        "workers that share one connection, each with its own channel"),
    ]

  private let publishing: Publishing

  /// The workload with these parameters.
  public init(seed: UInt64, parameters: WorkloadSettings) {
    publishing = Publishing(seed: seed, settings: parameters)
  }

  /// Publishers with connections of their own, and workers that share them, on every node.
  public func clients(nodes: [NodeID], queues: [QueueDescription]) -> [ClientPlan] {
    var combination = Combination(seed: publishing.seed, settings: publishing.settings)
    combination.channelsPerConnection = Int(publishing.settings["channels-per-connection"])
    return combination.clients(nodes: nodes, queues: queues)
  }
}
