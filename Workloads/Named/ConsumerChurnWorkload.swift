public import Harness
public import Operations

/// Consumers that join late, cancel, resubscribe and close their channels or connections while
/// deliveries are in flight and unacked.
public struct ConsumerChurnWorkload: Workload {
  /// The name on the command line.
  public static let name = "consumer-churn"
  /// One sentence for help.
  public static let summary = "consumers join, cancel, resubscribe and close their channels"
  /// The parameters and their defaults.
  public static let parameters =
    Publishing.parameters + [
      WorkloadParameter("consumers-per-node", 2, in: 1...32, "consumers per node and queue"),
      .prefetch(10),
      .hold(nanoseconds: 50_000_000),
      .nacked(perMille: 0),
      WorkloadParameter(
        "join-interval-ns", 500_000_000, in: 0...3_600_000_000_000,
        "interval between the first subscriptions of a queue's consumers"),
      WorkloadParameter(
        "lifetime-ns", 300_000_000, in: 1_000_000...3_600_000_000_000,
        "mean duration of a subscription"),
      WorkloadParameter(
        "absence-ns", 500_000_000, in: 0...3_600_000_000_000,
        "mean time that a consumer stays away, unless it resubscribes at once"),
      .share("cancel-per-mille", 150, "subscriptions that end with basic.cancel and an absence"),
      .share("close-channel-per-mille", 100, "subscriptions that end with channel.close"),
      .share("close-connection-per-mille", 25, "subscriptions that end with connection.close"),
      .share(
        "drop-connection-per-mille", 25,
        "subscriptions that end with a dropped connection; all others cancel and resubscribe"),
      .share("same-tag-per-mille", 700, "cancels after which the consumer tag is reused"),
    ]

  private let seed: UInt64
  private let settings: WorkloadSettings

  /// The workload with these parameters.
  public init(seed: UInt64, parameters: WorkloadSettings) {
    self.seed = seed
    settings = parameters
  }

  /// The queues, which keep a message however often departing consumers requeue it.
  public static func queues(
    _ queues: [QueuePlan], parameters: WorkloadSettings
  ) -> [QueuePlan] {
    queues.map { $0.allowingEndlessRequeues() }
  }

  /// Publishers and consumers on every node and queue.
  public func clients(nodes: [NodeID], queues: [QueueDescription]) -> [ClientPlan] {
    let interval = Duration.nanoseconds(settings["join-interval-ns"])
    let churn = self.churn
    return Combination(
      seed: seed, settings: settings, [(.nackRequeues, settings["nacked-per-mille"])]
    )
    .clients(nodes: nodes, queues: queues)
    .assigningLifecycles { rank, _ in ConsumerLifecycle(joinDelay: interval * rank, churn: churn)
    }
  }

  private var churn: ConsumerChurn {
    var churn = ConsumerChurn(
      seed: seed, lifetime: .nanoseconds(settings["lifetime-ns"]),
      absence: .nanoseconds(settings["absence-ns"]))
    churn.cancelled = Int(settings["cancel-per-mille"])
    churn.closedChannel = Int(settings["close-channel-per-mille"])
    churn.closedConnection = Int(settings["close-connection-per-mille"])
    churn.dropped = Int(settings["drop-connection-per-mille"])
    churn.sameTag = Int(settings["same-tag-per-mille"])
    return churn
  }
}
