import Environment
import Harness
import Operations

/// How the publishers of several workloads work: the parameters that they share.
struct Publishing {
  /// The parameters, with their defaults.
  static let parameters = [
    WorkloadParameter("publishers-per-node", 1, in: 0...32, "publishers per node and queue"),
    WorkloadParameter(
      "publish-interval-ns", 30_000_000, in: 0...3_600_000_000_000,
      "open loop: mean interval between publishes, per publisher; 0 selects a closed loop"),
    WorkloadParameter(
      "window", 100, in: 1...10_000, "closed loop: maximum outstanding confirms per publisher"),
    WorkloadParameter(
      "think-time-ns", 0, in: 0...3_600_000_000_000,
      "closed loop: pause after a publish completes, before the next one"),
    WorkloadParameter(
      "payload-min-bytes", 64, in: Traffic.messageSizes,
      "smallest message body, from 24; bodies shorter than 32 bytes are padded to 32"),
    WorkloadParameter(
      "payload-max-bytes", 1024, in: Traffic.messageSizes,
      "largest message body, from payload-min-bytes to 16MiB"),
  ]

  let seed: UInt64
  let settings: WorkloadSettings

  /// What publisher `client` does.
  func behaviour(of client: ClientID) -> ClientBehaviour {
    let smallest = settings["payload-min-bytes"]
    let publishes = Publishes(
      seed: seed, client: client.rawValue,
      bytes: smallest...max(smallest, settings["payload-max-bytes"]))
    let interval = settings["publish-interval-ns"]
    if interval == 0 {
      let limit = Int(settings["window"])
      let thinkTime = Duration.nanoseconds(settings["think-time-ns"])
      if thinkTime == .zero { return .publish(Windowed(publishes, limit: limit)) }
      return .publish(Thoughtful(Windowed(publishes, limit: limit), for: thinkTime))
    }
    return .publish(
      Paced(publishes, interval: .nanoseconds(interval), seed: seed, client: client.rawValue))
  }

  /// On every node, the publishers and the consumers for the queue at each index.
  func clients(
    nodes: [NodeID], queues: [QueueDescription], hasPublishers: (Int) -> Bool = { _ in true },
    consumers: (Int) -> [ConsumerGroup]
  ) -> [ClientPlan] {
    var roster = ClientRoster()
    for (index, queue) in queues.enumerated() {
      let publishers = hasPublishers(index) ? settings["publishers-per-node"] : 0
      for node in nodes {
        roster.add(publishers, .publisher, on: node, of: queue.id, behaviour)
        for group in consumers(index) {
          roster.add(group.perNode, .consumer, on: node, of: queue.id) { _ in
            .consume(group.consumption)
          }
        }
      }
    }
    return roster.clients
  }
}

/// Consumers of one queue that behave alike.
struct ConsumerGroup {
  let perNode: Int64
  let consumption: Consumption
}
