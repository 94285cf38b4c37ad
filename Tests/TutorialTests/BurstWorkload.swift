import Environment
public import Harness
public import Operations

@testable import Workloads

/// Publishers that start by the clock, as batch jobs do: many messages at once, then none.
public struct BurstWorkload: Workload {
  /// The name on the command line.
  public static let name = "burst"
  /// One sentence for help.
  public static let summary = "publish many messages at once, by the clock, then none for a while"
  /// The parameters and their defaults.
  public static let parameters = [
    WorkloadParameter("burst-messages", 30, in: 1...10_000, "messages a publisher and burst"),
    WorkloadParameter(
      "burst-interval-ns", 3_000_000_000, in: 1_000_000...3_600_000_000_000,
      "time from the begin of one burst to that of the next"),
    WorkloadParameter(
      "hold-ns", 40_000_000, in: 0...3_600_000_000_000,
      "how long a consumer works on a message before it acknowledges it"),
  ]

  private let seed: UInt64
  private let settings: WorkloadSettings

  /// The workload with these parameters.
  public init(seed: UInt64, parameters: WorkloadSettings) {
    self.seed = seed
    settings = parameters
  }

  /// One publisher and one consumer a node and queue.
  public func clients(nodes: [NodeID], queues: [QueueDescription]) -> [ClientPlan] {
    let consumption = Consumption(prefetch: 1, hold: .nanoseconds(settings["hold-ns"]))
    var roster = ClientRoster()
    for queue in queues {
      for node in nodes {
        roster.add(1, .publisher, on: node, of: queue.id) { client in
          let publishes = Publishes(seed: seed, client: client.rawValue, bytes: 64...1_024)
          return .publish(
            Bursts(
              publishes, of: Int(settings["burst-messages"]),
              every: .nanoseconds(settings["burst-interval-ns"])))
        }
        roster.add(1, .consumer, on: node, of: queue.id) { _ in .consume(consumption) }
      }
    }
    return roster.clients
  }
}

/// So many operations at once, and as many again after each interval, whatever became of them.
private struct Bursts<Base: Generator>: Generator {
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
