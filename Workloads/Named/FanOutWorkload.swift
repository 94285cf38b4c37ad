public import Harness
public import Operations

/// Each publish goes through an exchange to several queues, and each queue has its own consumers.
public struct FanOutWorkload: Workload {
  /// The name on the command line.
  public static let name = "fan-out"
  /// One sentence for help.
  public static let summary = "publish through an exchange to several queues; consume from each"
  /// The parameters and their defaults.
  public static let parameters =
    Publishing.parameters + [
      WorkloadParameter("bound-queues", 3, in: 2...16, "queues that each publish is routed to"),
      WorkloadParameter("consumers-per-node", 1, in: 0...32, "consumers per node and bound queue"),
      .prefetch(10),
      .hold(nanoseconds: 80_000_000),
    ]

  private let seed: UInt64
  private let settings: WorkloadSettings

  /// The workload with these parameters.
  public init(seed: UInt64, parameters: WorkloadSettings) {
    self.seed = seed
    settings = parameters
  }

  /// The given queues, followed by the further queues that are bound with each one's routing key.
  public static func queues(
    _ queues: [QueuePlan], parameters: WorkloadSettings
  ) -> [QueuePlan] {
    combination(parameters).queues(queues)
  }

  /// Consumers of every queue, and publishers for the first queue of each group. The plan's layout
  /// adds the copies that stand for a publisher in the other queues.
  public func clients(nodes: [NodeID], queues: [QueueDescription]) -> [ClientPlan] {
    Self.combination(settings, seed: seed).clients(nodes: nodes, queues: queues)
  }

  private static func combination(_ settings: WorkloadSettings, seed: UInt64 = 0) -> Combination {
    Combination(seed: seed, settings: settings, [(.fanOut, settings["bound-queues"])])
  }
}
