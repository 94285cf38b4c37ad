public import Harness
public import Operations

/// Consumers that give messages back: by nack, by reject, or by dropping their connection.
public struct RequeueWorkload: Workload {
  /// The name on the command line.
  public static let name = "requeue"
  /// One sentence for help.
  public static let summary = "consumers requeue messages by nack, reject and dropped connections"
  /// The parameters and their defaults.
  public static let parameters =
    Publishing.parameters + [
      WorkloadParameter("consumers-per-node", 2, in: 1...32, "consumers per node and queue"),
      .prefetch(5),
      .hold(nanoseconds: 20_000_000),
      .nacked(perMille: 150),
      .share("rejected-per-mille", 100, "deliveries requeued by basic.reject"),
      .share(
        "dropped-per-mille", 5,
        "deliveries at which the consumer drops its connection, requeuing its unacked messages"),
    ]

  private let seed: UInt64
  private let settings: WorkloadSettings

  /// The workload with these parameters.
  public init(seed: UInt64, parameters: WorkloadSettings) {
    self.seed = seed
    settings = parameters
  }

  /// Publishers and consumers on every node and queue.
  public func clients(nodes: [NodeID], queues: [QueueDescription]) -> [ClientPlan] {
    let behaviours: [(Behaviour, Int64)] = [
      (.nackRequeues, settings["nacked-per-mille"]),
      (.rejectRequeues, settings["rejected-per-mille"]),
      (.crashingConsumers, settings["dropped-per-mille"]),
    ]
    return Combination(seed: seed, settings: settings, behaviours).clients(
      nodes: nodes, queues: queues)
  }
}
