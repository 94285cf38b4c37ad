import Broker
import Environment
import Mirroring

/// The specification of a classic or mirrored queue across restarts and promotions, where
/// `ClassicQueueModel` starts afresh: which messages a new master may have, and may enqueue.
struct SuccessionModel {
  /// A message as a master enqueued it. Its payload begins with its channel and sequence number.
  private struct Message: Hashable {
    var number: UInt64
    var expiry: Int64
    var size: Int
    var head: ArraySlice<UInt8>

    init(number: UInt64, expiry: Int64, payload: [UInt8]) {
      (self.number, self.expiry, size, head) = (number, expiry, payload.count, payload.prefix(40))
    }

    init(_ message: QueuedMessage) {
      self.init(
        number: message.number, expiry: message.expiry.nanoseconds, payload: message.payload)
    }
  }

  /// What one node has been told since it became a mirror, or has enqueued since it started.
  private struct Replica {
    var publishes: Set<PublishID> = []
    var held: [UInt64: Message] = [:]
    var removed: Set<Message> = []
    var isPromoted = false
  }

  private var enqueued: Set<Message> = []
  private var replicas: [UInt32: Replica] = [:]

  mutating func observe(_ event: MirrorEvent, on node: UInt32) {
    if case .joined = event { replicas[node] = Replica() }
    if case .promoted = event { replicas[node]?.isPromoted = true }
  }

  mutating func apply(_ instructions: [MirrorInstruction], on node: UInt32) {
    guard var replica = replicas.removeValue(forKey: node) else { return }
    for instruction in instructions {
      if case .publish(let id, let message) = instruction {
        replica.publishes.insert(id)
        replica.held[message.number] = Message(
          number: message.number, expiry: message.expiry, payload: message.payload)
      } else if case .remove(let numbers) = instruction {
        for number in numbers {
          if let message = replica.held.removeValue(forKey: number) {
            replica.removed.insert(message)
          }
        }
      }
    }
    replicas[node] = replica
  }

  /// A node that recovers from its disk cannot know which publishes it had, nor its last acks.
  mutating func start(with messages: [QueuedMessage], on node: UInt32) throws(Breach) {
    let isPromoted = replicas[node]?.isPromoted == true
    if isPromoted { replicas[node]?.isPromoted = false } else { replicas[node] = Replica() }
    let rule: Invariant = isPromoted ? .inheritance : .recoverableState
    for message in messages.map(Message.init) {
      try rule.require(
        enqueued.contains(message),
        else: "has message \(message.number) with another body or expiry than it was enqueued with")
      try rule.require(
        replicas[node]?.removed.contains(message) != true,
        else: "has message \(message.number), which its master had removed")
    }
  }

  mutating func enqueue(_ message: QueuedMessage, as id: PublishID, on node: UInt32) throws(Breach)
  {
    enqueued.insert(Message(message))
    try Invariant.inheritance.require(
      replicas[node, default: Replica()].publishes.insert(id).inserted,
      else: "enqueued publish \(id.number) of a channel on n\(id.node + 1) again")
  }
}
