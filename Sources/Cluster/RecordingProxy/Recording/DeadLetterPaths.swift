import AMQP
import Applications
import Harness
import Operations

/// Numbers the ways on which messages can be dead-lettered. Those are resolved only at the end,
/// because a consumer may declare its retry queues after the first publish.
struct DeadLetterPaths {
  /// A message's queue, and what it was routed there by.
  private struct Position: Hashable {
    let queue: QueueID
    let key: String
    /// Only those that a binding matched when it was published, and the number of such names.
    var headers: FieldTable?
    var matchedHeaders = 0
  }

  private static let mostRoutes = 10_000

  private var starts: [Position] = []
  private var numbers: [Position: UInt32] = [:]

  /// The value of `PublishFacts.route`, for a queue that forwards messages.
  mutating func number(
    from queue: Topology.Queue, key: String, headers: FieldTable?, matched: Set<String>
  ) -> UInt32 {
    if queue.deadLetterKey == nil, headers?["CC"] != nil || headers?["BCC"] != nil {
      return PublishFacts.unknownRoute
    }
    var start = Position(queue: queue.plan.id, key: queue.forwardedKey(key))
    if !matched.isEmpty {
      start.headers = FieldTable(headers?.entries.filter { matched.contains($0.name) } ?? [])
      start.matchedHeaders = matched.count
    }
    if let known = numbers[start] { return known }
    guard starts.count < Self.mostRoutes else { return PublishFacts.unknownRoute }
    numbers[start] = UInt32(starts.count)
    starts.append(start)
    return UInt32(starts.count - 1)
  }

  /// The queues on the way are followed from then on, so that they are drained too.
  func resolve(in topology: inout Topology) -> [[ApplicationRecord.Hop]] {
    starts.map { start in
      var hops: [ApplicationRecord.Hop] = []
      var (pending, seen) = ([start], Set([start]))
      while let position = pending.popLast() {
        guard
          let (route, key) = topology.forward(
            from: position.queue, key: position.key, headers: start.headers)
        else { continue }
        var doubt = route.doubt
        if route.passesHeadersExchange, start.matchedHeaders < topology.matchedHeaders.count {
          doubt = "it is routed by headers that were bound after its publish"
        }
        if route.isTemporary, route.queues.isEmpty { doubt = "it leads to temporary queues" }
        if let index = hops.firstIndex(where: { $0.queue == position.queue }) {
          if hops[index].targets != route.queues { hops[index].doubt = "its routing key changes" }
        } else {
          let queue = topology[position.queue]
          var hop = ApplicationRecord.Hop(
            queue: position.queue, targets: route.queues,
            isAtLeastOnce: queue.plan.options.deadLettersSurely || !queue.shovels.isEmpty,
            doubt: doubt)
          hop.isShovel = !queue.shovels.isEmpty
          hops.append(hop)
        }
        for target in route.queues where seen.insert(Position(queue: target, key: key)).inserted {
          pending.append(Position(queue: target, key: key))
        }
      }
      return hops
    }
  }
}
