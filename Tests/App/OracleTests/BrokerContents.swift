import Mirroring
import Operations
import Raft

@testable import Broker
@testable import Simulator

/// What one node holds of one queue.
struct ReplicaContents {
  var name: String
  /// Among the replicas of a queue, those of the highest rank speak for it.
  var rank: [Int]
  var payloads: [[UInt8]]
}

extension BrokerNode {
  /// This node's replicas of the queues whose names match.
  func replicaContents(where matches: (String) -> Bool) -> [ReplicaContents] {
    var all: [ReplicaContents] = []
    for queue in metadata.catalogue.queues where matches(queue.name) {
      switch hosted.location(of: queue.id) {
      case .replica(let place)?:
        let replica = hosted.replicas[place]
        let rank = [replica.office?.number ?? 0, replica.applied.number]
        let payloads = QueueContents(of: replica.queue).messages.map(\.payload)
        all.append(ReplicaContents(name: queue.name, rank: rank, payloads: payloads))
      case .home?:
        let payloads = homeMessages(of: queue.id).map(\.payload)
        all.append(ReplicaContents(name: queue.name, rank: [1], payloads: payloads))
      case nil:
        guard let place = mirrored.place(of: queue.id) else { break }
        let payloads = mirrored[place].group.messages.map(\.payload)
        all.append(ReplicaContents(name: queue.name, rank: [0], payloads: payloads))
      }
    }
    return all
  }
}

extension QueueContents {
  /// The ready and unacked messages, and the dead letters that await their confirms.
  var messages: [QueuedMessage] {
    ready + (consumers.flatMap(\.unacked) + deadLetters).map(\.message)
  }
}

extension [ReplicaContents] {
  /// The leader of a quorum queue, or the masters of a classic one. A queue without either is
  /// represented by its most advanced followers, or by its mirrors.
  var authoritative: [ReplicaContents] {
    filter { own in
      !contains { $0.name == own.name && own.rank.lexicographicallyPrecedes($0.rank) }
    }
  }
}

/// Tells from the steps of all replicas which messages they dropped, and which they removed after
/// an ack. Steps name messages by numbers, which differ between the masters of a split brain.
struct ReplicaRemovals {
  struct Removal {
    var group: UInt32
    var payload: [UInt8]
    /// Nil if the message was settled.
    var reason: DropReason?
  }

  private struct Site: Hashable {
    var node: NodeID
    var group: UInt32
  }

  private struct Replica {
    var nextNumber: UInt64 = 1
    var payloads: [UInt64: [UInt8]] = [:]
    /// By consumer and delivery number.
    var deliveries: [ConsumerID: [UInt64: [UInt8]]] = [:]

    init(_ contents: QueueContents? = nil) {
      guard let contents else { return }
      nextNumber = contents.nextNumber
      for message in contents.messages { payloads[message.number] = message.payload }
      for consumer in contents.consumers {
        for delivery in consumer.unacked { hand(delivery, to: consumer.id) }
      }
    }

    mutating func hand(_ delivery: Broker.Delivery, to consumer: ConsumerID) {
      deliveries[consumer, default: [:]][delivery.number] = delivery.message.payload
    }

    mutating func apply(
      _ outcome: QueueOutcome, enqueuing payload: [UInt8]?,
      settling: (ConsumerID, ClosedRange<UInt64>)?, in group: UInt32
    ) -> [Removal] {
      var removals: [Removal] = []
      if outcome.nextNumber > nextNumber { payloads[nextNumber] = payload }
      nextNumber = outcome.nextNumber
      if let (consumer, numbers) = settling {
        for number in numbers {
          guard let payload = deliveries[consumer]?.removeValue(forKey: number) else { continue }
          removals.append(Removal(group: group, payload: payload))
        }
      }
      for effect in outcome.effects {
        switch effect {
        case .deliver(let consumer, let delivery), .got(let consumer, let delivery?, _):
          hand(delivery, to: consumer)
        case .dropped(let number, let reason):
          guard let payload = payloads[number] else { break }
          removals.append(Removal(group: group, payload: payload, reason: reason))
        default: break
        }
      }
      return removals
    }
  }

  private var replicas: [Site: Replica] = [:]

  mutating func observe(_ step: ObservedStep, on node: NodeID) -> [Removal] {
    let site = Site(node: node, group: step.group)
    var payload: [UInt8]?
    var settling: (ConsumerID, ClosedRange<UInt64>)?
    let outcome: QueueOutcome
    switch step {
    case .replicaStarted:
      replicas[site] = Replica()
      return []
    case .restored(_, _, let contents), .classicStarted(_, _, let contents):
      replicas[site] = Replica(contents)
      return []
    case .quorumCommand(_, _, let command, let applied):
      if case .enqueue(_, _, let bytes, _) = command { payload = bytes }
      if case .settle(let consumer, let numbers) = command { settling = (consumer, numbers) }
      outcome = applied
    case .classicCommand(_, let command, let applied):
      if case .publish(_, _, let bytes, _, _) = command { payload = bytes }
      if case .settle(let consumer, let numbers) = command { settling = (consumer, numbers) }
      outcome = applied
    default: return []
    }
    return replicas[site, default: Replica()]
      .apply(outcome, enqueuing: payload, settling: settling, in: site.group)
  }
}
