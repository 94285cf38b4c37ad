import AMQP
import Applications
import Harness
import Operations

/// Numbers the ways on which messages can be dead-lettered. Those are resolved only at the end,
/// because a consumer may declare its retry queues after the first publish.
struct DeadLetterPaths {
  /// A message's queue, and the key with which it was routed there.
  private struct Position: Hashable {
    let queue: QueueID
    let key: String
  }

  private static let mostRoutes = 10_000

  private var starts: [Position] = []
  private var numbers: [Position: UInt32] = [:]

  /// The value of `PublishFacts.route`, for a queue with a dead-letter exchange.
  mutating func number(from queue: Topology.Queue, key: String, headers: FieldTable?) -> UInt32 {

    let ownKey = queue.deadLetterKey
    if ownKey == nil, headers?["CC"] != nil || headers?["BCC"] != nil {
      return PublishFacts.unknownRoute
    }
    let start = Position(queue: queue.plan.id, key: ownKey ?? key)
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
        let queue = topology.queues[Int(position.queue.rawValue)]
        guard let exchange = queue.deadLetterExchange else { continue }
        let key = queue.deadLetterKey ?? position.key
        let route = topology.route(key: key, headers: nil, through: exchange, in: queue.virtualHost)
        var doubt = route.doubt
        if route.passesHeadersExchange { doubt = "Stoat keeps no headers to route it by" }
        if route.isTemporary, route.queues.isEmpty { doubt = "it leads to temporary queues" }
        if let index = hops.firstIndex(where: { $0.queue == position.queue }) {
          if hops[index].targets != route.queues { hops[index].doubt = "its routing key changes" }
        } else {
          hops.append(
            ApplicationRecord.Hop(
              queue: position.queue, targets: route.queues,
              isAtLeastOnce: queue.plan.options.deadLettersSurely, doubt: doubt))
        }
        for target in route.queues where seen.insert(Position(queue: target, key: key)).inserted {
          pending.append(Position(queue: target, key: key))
        }
      }
      return hops
    }
  }
}
