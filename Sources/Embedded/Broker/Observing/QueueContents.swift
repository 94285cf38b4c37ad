import DequeModule

/// The state of a queue as plain data, for comparison with a model.
package struct QueueContents: Equatable, Sendable {
  /// A consumer, or a `basic.get` whose message is not settled.
  package struct Consumer: Equatable, Sendable {
    package var id: ConsumerID
    package var priority: Int32
    package var prefetch: UInt32
    /// Whether its node is unreachable.
    package var isSuspended = false
    package var isCancelled = false
    package var unacked: [Delivery] = []
    package var nextDelivery: UInt64 = 1

    package init(id: ConsumerID, priority: Int32, prefetch: UInt32) {
      self.id = id
      self.priority = priority
      self.prefetch = prefetch
    }
  }

  /// What a quorum queue expects next from a channel.
  package struct Session: Equatable, Sendable {
    package var id: SessionID
    package var nextPublish: UInt64
    package var nextConsumer: UInt32

    package init(id: SessionID, nextPublish: UInt64, nextConsumer: UInt32) {
      self.id = id
      self.nextPublish = nextPublish
      self.nextConsumer = nextConsumer
    }
  }

  package var limits: QueueLimits
  package var nextNumber: UInt64 = 1
  /// In delivery order.
  package var ready: [QueuedMessage] = []
  /// In the order of succession as single active consumer, then the cancelled ones by id.
  package var consumers: [Consumer] = []
  package var active: ConsumerID?
  /// By id.
  package var sessions: [Session] = []
  package var deadLetters: [Delivery] = []
  package var isRefusing = false

  package init(limits: QueueLimits) {
    self.limits = limits
  }

  package init(of queue: QuorumQueue) {
    limits = queue.limits
    nextNumber = queue.nextNumber
    ready = Array(queue.ready.returned) + Array(queue.ready.arrived)
    consumers = Self.list(queue.consumers)
    active = queue.active
    sessions = queue.sessions.map {
      Session(id: $0.id, nextPublish: $0.nextPublish, nextConsumer: $0.nextConsumer)
    }
    deadLetters = queue.deadLetters.deliveries()
    isRefusing = queue.isRefusing
  }

  package init(of queue: PlainQueue) {
    limits = queue.limits
    nextNumber = queue.nextNumber
    ready = Array(queue.ready.returned) + Array(queue.ready.arrived)
    consumers = Self.list(queue.consumers)
    active = queue.active
  }

  private static func list(_ consumers: Consumers) -> [Consumer] {
    let live = consumers.members.filter { $0.status != .cancelled }.sorted { $0.rank < $1.rank }
    let cancelled = consumers.members.filter { $0.status == .cancelled }
    return (live + cancelled).map { (member: Subscriber) -> Consumer in
      var consumer = Consumer(id: member.id, priority: member.priority, prefetch: member.prefetch)
      consumer.isSuspended = member.status == .suspected
      consumer.isCancelled = member.status == .cancelled
      consumer.unacked = member.held.deliveries()
      consumer.nextDelivery = member.held.nextNumber
      return consumer
    }
  }

  /// The size of a message's body, which `x-max-length-bytes` counts.
  package static func bodySize(of message: QueuedMessage) -> Int { message.bodySize }
}
