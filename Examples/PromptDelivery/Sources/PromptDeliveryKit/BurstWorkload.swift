import StoatKit

/// Publishers that send bursts at fixed intervals, as batch jobs do.
public struct BurstWorkload: Workload {
  /// The name on the command line.
  public static let name = "burst"
  /// One sentence for help.
  public static let summary = "publish bursts of messages at fixed intervals"
  /// The parameters and their defaults.
  public static let parameters = [
    WorkloadParameter("burst-messages", 30, in: 1...10_000, "messages per publisher and burst"),
    WorkloadParameter(
      "burst-interval-ns", 3_000_000_000, in: 1_000_000...3_600_000_000_000,
      "time between the starts of two bursts"),
    WorkloadParameter(
      "hold-ns", 40_000_000, in: 0...3_600_000_000_000,
      "consumer processing time before the ack"),
  ]

  private let seed: UInt64
  private let settings: WorkloadSettings

  /// The workload with these parameters.
  public init(seed: UInt64, parameters: WorkloadSettings) {
    self.seed = seed
    settings = parameters
  }

  /// One publisher and one consumer per node and queue.
  public func clients(nodes: [NodeID], queues: [QueueDescription]) -> [ClientPlan] {
    let consumption = Consumption(prefetch: 1, hold: .nanoseconds(settings["hold-ns"]))
    var roster = ClientRoster()
    for queue in queues {
      for node in nodes {
        roster.add(1, .publisher, on: node, of: queue.id) { client in
          let publishes = Publishes(seed: seed, client: client.rawValue, bytes: 64...1_024)
          return .publish(
            BurstGenerator(
              publishes, of: Int(settings["burst-messages"]),
              every: .nanoseconds(settings["burst-interval-ns"])))
        }
        roster.add(1, .consumer, on: node, of: queue.id) { _ in .consume(consumption) }
      }
    }
    return roster.clients
  }
}

/// Emits `size` operations per interval, without waiting for their outcomes.
private struct BurstGenerator<Base: Generator>: Generator {
  private var base: Base
  private let size: Int
  private let interval: Duration
  private var count = 0

  init(_ base: Base, of size: Int, every interval: Duration) {
    self.base = base
    self.size = size
    self.interval = interval
  }

  mutating func next(in situation: Situation) -> Step {
    let due = situation.loadBegan + interval * (count / size)
    if situation.now < due { return .wait(until: due) }
    count += 1
    return base.next(in: situation)
  }
}
