import Harness
import Operations

extension [ClientPlan] {
  /// Gives each consumer a lifecycle, from its rank among its queue's consumers and their count.
  func assigningLifecycles(
    _ lifecycle: (_ rank: Int, _ count: Int) -> ConsumerLifecycle
  ) -> [ClientPlan] {
    var clients = self
    var counts: [QueueID: Int] = [:]
    var ranked: [(place: Int, rank: Int)] = []
    for (place, client) in enumerated() where client.description.role == .consumer {
      let rank = counts[client.description.queue, default: 0]
      counts[client.description.queue] = rank + 1
      ranked.append((place, rank))
    }
    for (place, rank) in ranked {
      let count = counts[clients[place].description.queue, default: 0]
      clients[place].lifecycle = lifecycle(rank, count)
    }
    return clients
  }
}

extension QueuePlan {
  /// The queue with a delivery limit that no run reaches. Since RabbitMQ 4.0, a quorum queue
  /// without a limit of its own drops a message at its 21st requeue.
  func allowingEndlessRequeues() -> QueuePlan {
    var queue = self
    queue.options.deliveryLimit = 1_000_000_000
    return queue
  }
}

/// The consumer parameters that several workloads have, each with a default of its own.
extension WorkloadParameter {
  static let getPause = Self(
    "get-pause-ns", 50_000_000, in: 1_000_000...3_600_000_000_000,
    "pause after a basic.get that found the queue empty")

  static func prefetch(_ count: Int64) -> Self {
    Self("prefetch", count, in: Traffic.prefetches, "unacked messages per consumer; 0 is unlimited")
  }

  static func hold(nanoseconds: Int64) -> Self {
    Self("hold-ns", nanoseconds, in: 0...3_600_000_000_000, "consumer processing time per message")
  }

  static func nacked(perMille: Int64) -> Self {
    share("nacked-per-mille", perMille, "deliveries requeued by basic.nack")
  }

  static func share(_ name: String, _ perMille: Int64, _ help: String) -> Self {
    Self(name, perMille, in: 0...1_000, help)
  }
}

extension WorkloadSettings {
  /// The consumers that use basic.consume.
  func subscribers() -> ConsumerGroup {
    ConsumerGroup(
      perNode: self["consumers-per-node"],
      consumption: Consumption(
        supply: .push(prefetch: Int(self["prefetch"])), hold: hold))
  }

  /// The consumers that poll with basic.get.
  var getters: ConsumerGroup {
    ConsumerGroup(
      perNode: self["getters-per-node"],
      consumption: Consumption(supply: .get(pause: .nanoseconds(self["get-pause-ns"])), hold: hold))
  }

  private var hold: Duration { .nanoseconds(self["hold-ns"]) }
}
