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
