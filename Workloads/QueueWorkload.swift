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
      WorkloadParameter(
        "prefetch", 1, in: Traffic.prefetches, "unacked messages per consumer; 0 is unlimited"),
      WorkloadParameter(
        "getters-per-node", 0, in: 0...32, "basic.get consumers per node and queue"),
      WorkloadParameter(
        "get-pause-ns", 50_000_000, in: 1_000_000...3_600_000_000_000,
        "pause after a basic.get that found the queue empty"),
      WorkloadParameter(
        "hold-ns", 80_000_000, in: 0...3_600_000_000_000,
        "consumer processing time per message"), unroutable,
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
    let publishing = Publishing(seed: seed, settings: settings)
    let hold = Duration.nanoseconds(settings["hold-ns"])
    let pushed = Consumption(supply: .push(prefetch: Int(settings["prefetch"])), hold: hold)
    let getting = Consumption(
      supply: .get(pause: .nanoseconds(settings["get-pause-ns"])), hold: hold)
    var roster = ClientRoster()
    for queue in queues {
      for node in nodes {
        roster.add(settings["publishers-per-node"], .publisher, on: node, of: queue.id) {
          publishing.behaviour(of: $0)
        }
        roster.add(settings["consumers-per-node"], .consumer, on: node, of: queue.id) { _ in
          .consume(pushed)
        }
        roster.add(settings["getters-per-node"], .consumer, on: node, of: queue.id) { _ in
          .consume(getting)
        }
      }
    }
    var clients = roster.clients
    let every = UInt32(settings.value(of: Self.unroutable))
    for index in clients.indices { clients[index].unroutableEvery = every }
    return clients
  }
}
