public import Harness
public import Operations

/// Several consumers, of which the broker serves one until it is gone.
public struct SingleActiveConsumerWorkload: Workload {
  /// The name on the command line.
  public static let name = "single-active-consumer"
  /// One sentence for help.
  public static let summary = "a single active consumer, with failover to the waiting consumers"
  /// The parameters and their defaults.
  public static let parameters =
    Publishing.parameters + [
      WorkloadParameter("consumers-per-node", 1, in: 1...32, "consumers per node and queue"),
      .prefetch(10),
      .hold(nanoseconds: 5_000_000),
      .share(
        "dropped-per-mille", 2,
        "deliveries at which the consumer drops its connection, so that another takes over"),
      nacked, priorities, priorityDelay, joinInterval,
    ]

  private static let nacked = WorkloadParameter.nacked(perMille: 0).omittedAtDefault()
  private static let priorities = WorkloadParameter(
    "priorities", 1, in: 1...32,
    "consumer priority levels (x-priority); each level above 0 has one consumer per queue"
  ).omittedAtDefault()
  private static let priorityDelay = WorkloadParameter(
    "priority-delay-ns", 2_000_000_000, in: 0...3_600_000_000_000,
    "how much later a consumer first subscribes, per level of its priority"
  ).omittedAtDefault()
  private static let joinInterval = WorkloadParameter(
    "join-interval-ns", 0, in: 0...3_600_000_000_000,
    "interval between the first subscriptions of a queue's consumers"
  ).omittedAtDefault()

  private let seed: UInt64
  private let settings: WorkloadSettings

  /// The workload with these parameters.
  public init(seed: UInt64, parameters: WorkloadSettings) {
    self.seed = seed
    settings = parameters
  }

  /// The queues, with the option.
  public static func queues(
    _ queues: [QueuePlan], parameters: WorkloadSettings
  ) -> [QueuePlan] {
    let requeues = parameters.value(of: nacked) > 0
    return combination(parameters).queues(queues).map {
      requeues ? $0.allowingEndlessRequeues() : $0
    }
  }

  private static func combination(_ settings: WorkloadSettings, seed: UInt64 = 0) -> Combination {
    let behaviours: [(Behaviour, Int64)] = [
      (.singleActiveConsumer, 1), (.nackRequeues, settings.value(of: nacked)),
      (.crashingConsumers, settings["dropped-per-mille"]),
    ]
    return Combination(seed: seed, settings: settings, behaviours)
  }

  /// Publishers and consumers on every node and queue.
  public func clients(nodes: [NodeID], queues: [QueueDescription]) -> [ClientPlan] {
    let clients = Self.combination(settings, seed: seed).clients(nodes: nodes, queues: queues)
    let levels = Int(settings.value(of: Self.priorities))
    let delay = Duration.nanoseconds(settings.value(of: Self.priorityDelay))
    let interval = Duration.nanoseconds(settings.value(of: Self.joinInterval))
    if levels == 1, interval == .zero { return clients }
    // With one consumer per higher level, each reconnection of the highest causes a takeover.
    return clients.assigningLifecycles { rank, count in
      let priority = max(0, rank - max(0, count - levels))
      return ConsumerLifecycle(
        priority: levels > 1 ? Int32(priority) : nil, joinDelay: interval * rank + delay * priority)
    }
  }
}
