import Environment
import Operations

/// The part of a `DeliveryLog` that concerns one queue; instants in nanoseconds.
struct RecordedQueue {
  let place: Int
  let recorded: QueueDeliveries
  let sessions: [DeliverySession]
  let index: ConsumerIndex
  let failures: QueueFailures
  /// Whether a policy or a client choice may remove messages unseen.
  let mayDrop: Bool
  /// When the queue was confirmed empty for good; nil if it was not.
  let drainedAt: Int64?
  /// A history that ends early may lack the loss of any session.
  let isComplete: Bool
  let endedAt: Int64
  private let messages: [MessageRecord]
  private let deliveries: [DeliveryRecord]

  init(
    of place: Int, in log: DeliveryLog, index: ConsumerIndex, failures: QueueFailures, mayDrop: Bool
  ) {
    self.place = place
    self.index = index
    self.failures = failures
    recorded = log.queues[place]
    self.mayDrop = mayDrop || recorded.takesInDoubt > 0
    (messages, deliveries, sessions) = (log.messages, log.deliveries, log.sessions)
    isComplete = log.isOver
    endedAt = log.endedAt
    let last = index.consumers[place].compactMap(\.deliveries.last).max()
    let lastArrival = last.map { log.deliveries[Int($0)].receivedAt } ?? .min
    drainedAt = recorded.proofs.last.flatMap { $0 > lastArrival ? $0 : nil }
  }

  var consumers: [Consumer] { index.consumers[place] }

  subscript(delivery number: Int32) -> DeliveryRecord { deliveries[Int(number)] }

  subscript(message number: Int32) -> MessageRecord { messages[Int(number)] }

  func message(of delivery: Int32) -> MessageRecord {
    self[message: self[delivery: delivery].message]
  }

  func consumer(of delivery: Int32) -> Int { index.place(of: self[delivery: delivery], in: place) }

  /// The deliveries of a message, in the order of their arrival.
  func chain(of message: MessageRecord) -> [Int32] {
    var chain: [Int32] = []
    var number = message.last
    while number >= 0 {
      chain.append(number)
      number = self[delivery: number].previous
    }
    return chain.reversed()
  }

  func hasOnlyFlaggedDeliveries(_ message: Int32) -> Bool {
    chain(of: self[message: message]).allSatisfy { self[delivery: $0].isFlagged }
  }

  /// Whether its message has no other delivery.
  func isOnly(_ delivery: Int32) -> Bool {
    self[delivery: delivery].previous < 0 && message(of: delivery).last == delivery
  }

  /// Whether its ack must have taken effect, because the message is gone and never came back.
  func isAckedForGood(_ delivery: Int32) -> Bool {
    drainedAt != nil && !mayDrop && self[delivery: delivery].isAcked && isOnly(delivery)
  }

  /// The get that brought a delivery; nil if it was pushed.
  func get(of delivery: Int32) -> QueueDeliveries.Get? {
    if self[delivery: delivery].isPushed { return nil }
    return recorded.gets[recorded.gets.firstPlace { $0.delivery < delivery }]
  }
}

extension DeliveryRecord {
  /// Whether its consumer acked or discarded it.
  var isAcked: Bool { end == .acked || end == .discarded || end == .taken }
}

extension Array {
  /// As `firstPlace`, by a galloping search, for a result at or shortly after `start`.
  func firstPlace(near start: Int, notBefore isBefore: (Element) -> Bool) -> Int {
    var step = 1
    while start + step < count, isBefore(self[start + step]) { step *= 2 }
    return firstPlace(in: (start + step / 2)..<Swift.min(start + step, count), notBefore: isBefore)
  }
}
