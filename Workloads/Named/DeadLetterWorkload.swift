public import Harness
public import Operations

/// Messages that expire, or that consumers discard, go to a second queue and are consumed there.
public struct DeadLetterWorkload: Workload {
  /// The name on the command line.
  public static let name = "dead-letter"
  /// One sentence for help.
  public static let summary = "messages expire or are discarded, and are consumed as dead letters"
  /// The parameters and their defaults.
  public static let parameters =
    Publishing.parameters + [
      WorkloadParameter(
        "message-ttl-ns", 1_000_000_000, in: 1_000_000...3_600_000_000_000,
        "message TTL, after which a message is dead-lettered"),
      WorkloadParameter(
        "at-least-once", 1, in: 0...1,
        "1: quorum queues use the at-least-once dead-letter strategy"),
      WorkloadParameter(
        "consumers-per-node", 1, in: 0...32, "consumers per node, on both queues"),
      .prefetch(5),
      .hold(nanoseconds: 80_000_000),
      .share("discarded-per-mille", 100, "deliveries discarded by basic.nack"),
    ]

  /// Every queue requires `at-least-once`. Only quorum queues with the at-least-once strategy also
  /// require `dead-letters`; the others may lose a dead letter when a node fails.
  ///
  /// A dead-letter queue does not claim their order, and may get them twice if something fails.
  public static func requirements(of queue: QueuePlan, isFaulted: Bool) -> Requirements {
    let usual = Requirements.usual(of: queue.kind, isFaulted: isFaulted)
    guard queue.options.deadLetters != nil else {
      let calm: [Guarantee] = isFaulted ? [] : [.noResurrection, .exclusiveHold, .prefetch]
      return Requirements(claimed: [.integrity] + calm)
    }
    let isSure = queue.kind == .quorum && queue.options.deadLettersSurely
    let promised: [Guarantee] = isSure ? [.atLeastOnce, .deadLetters] : [.atLeastOnce]
    return Requirements(
      required: promised + [.integrity, .confirmProtocol, .eventualDrain], claimed: usual.claimed)
  }

  private let seed: UInt64
  private let settings: WorkloadSettings

  /// The workload with these parameters.
  public init(seed: UInt64, parameters: WorkloadSettings) {
    self.seed = seed
    settings = parameters
  }

  /// Each queue with its options, and behind them a dead-letter queue of the same kind for each.
  public static func queues(
    _ queues: [QueuePlan], parameters: WorkloadSettings
  ) -> [QueuePlan] {
    combination(parameters).queues(queues)
  }

  /// Publishers to the queues; consumers of both, of which those of the first discard some.
  public func clients(nodes: [NodeID], queues: [QueueDescription]) -> [ClientPlan] {
    Self.combination(settings, seed: seed).clients(nodes: nodes, queues: queues)
  }

  private static func combination(_ settings: WorkloadSettings, seed: UInt64 = 0) -> Combination {
    let behaviours: [(Behaviour, Int64)] = [
      (.messageTTL, settings["message-ttl-ns"]), (.deadLetters, 1),
      (.atLeastOnceDeadLetters, settings["at-least-once"]),
      (.discards, settings["discarded-per-mille"]),
    ]
    return Combination(seed: seed, settings: settings, behaviours)
  }
}
