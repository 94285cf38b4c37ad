import Environment
import Operations

/// The part of a `HistoryRecord` that concerns one queue; instants in nanoseconds.
struct RecordedQueue {
  let place: Int
  let record: HistoryRecord
  let recorded: QueueRecord
  let index: ConsumerIndex
  let failures: QueueFailures
  /// The dequeues that found it empty.
  let empties: [RequestRecord]
  /// The deliveries of what had not been published to it.
  let strays: [Int32]
  /// When it was confirmed empty.
  let proofs: [Int64]
  /// Whether a policy or a client choice may remove messages unseen.
  let mayDrop: Bool
  /// When the queue was confirmed empty for good; nil if it was not.
  let drainedAt: Int64?

  init(
    of place: Int, in record: HistoryRecord, index: ConsumerIndex, failures: QueueFailures,
    mayDrop: Bool
  ) {
    (self.place, self.record, self.index, self.failures) = (place, record, index, failures)
    recorded = record.queues[place]
    empties = recorded.empties.map { record.requests[Int($0)] }
    strays = recorded.holds.filter { record.holds[Int($0)].message < 0 }
    proofs = recorded.proofs
    self.mayDrop = mayDrop || recorded.mayBeTakenUnseen
    let last = index.consumers[place].compactMap(\.deliveries.last).max()
    let lastArrival = last.map { record.holds[Int($0)].receivedAt } ?? .min
    drainedAt = proofs.last.flatMap { $0 > lastArrival ? $0 : nil }
  }

  var sessions: [SessionRecord] { record.sessions }
  var consumers: [Consumer] { index.consumers[place] }

  subscript(delivery number: Int32) -> Hold { record.holds[Int(number)] }

  subscript(message number: Int32) -> MessageRecord { record.messages[Int(number)] }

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
  func get(of delivery: Int32) -> RequestRecord? {
    if self[delivery: delivery].isPushed { return nil }
    let place = recorded.gets.firstPlace { record.requests[Int($0)].hold < delivery }
    return record.requests[Int(recorded.gets[place])]
  }
}

extension Array {
  /// As `firstPlace`, by a galloping search, for a result at or shortly after `start`.
  func firstPlace(near start: Int, notBefore isBefore: (Element) -> Bool) -> Int {
    var step = 1
    while start + step < count, isBefore(self[start + step]) { step *= 2 }
    return firstPlace(in: (start + step / 2)..<Swift.min(start + step, count), notBefore: isBefore)
  }
}
