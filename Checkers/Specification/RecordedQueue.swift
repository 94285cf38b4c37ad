import Environment
import Harness
import Operations

/// The part of a `HistoryRecord` that concerns one queue; instants in nanoseconds.
struct RecordedQueue {
  private static let maxChain = 64

  let place: Int
  let record: HistoryRecord
  let recorded: QueueRecord
  let index: ConsumerIndex
  /// For any channel.
  let failures: QueueFailures
  private var failuresByNode: [NodeID: QueueFailures] = [:]
  private var overtakenConfirms: [Int32: Int64] = [:]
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
    of place: Int, in record: HistoryRecord, index: ConsumerIndex, reach: FailureReach,
    mayDrop: Bool
  ) {
    (self.place, self.record, self.index) = (place, record, index)
    let description = record.header.queues[place]
    failures = QueueFailures(of: description, in: reach, record)
    if record.criteria.rules.faultsReachChannels, !failures.reaching.incidents.isEmpty {
      for node in record.header.nodes {
        failuresByNode[node] = QueueFailures(of: description, from: node, in: reach, record)
      }
    }
    recorded = record.queues[place]
    empties = recorded.empties.map { record.requests[Int($0)] }
    strays = recorded.holds.filter { record.holds[Int($0)].message < 0 }
    proofs = recorded.proofs
    self.mayDrop = mayDrop || recorded.mayBeTakenUnseen
    let last = index.consumers[place].compactMap(\.deliveries.last).max()
    let lastArrival = last.map { record.holds[Int($0)].receivedAt } ?? .min
    drainedAt = proofs.last.flatMap { $0 > lastArrival ? $0 : nil }
    var confirms: [Int32: Int64] = [:]
    for number in recorded.messages.reversed() {
      let message = self[message: number]
      guard let channel = channel(of: message) else { continue }
      if let later = confirms[channel], later < message.confirmedAt {
        overtakenConfirms[number] = later
      } else if message.isConfirmed {
        confirms[channel] = message.confirmedAt
      }
    }
  }

  /// When a message was in the queue, if it ever was: at its confirm, or at that of a later publish
  /// of its channel.
  func enqueuedBy(_ message: Int32) -> Int64 {
    (overtakenConfirms.isEmpty ? nil : overtakenConfirms[message])
      ?? self[message: message].confirmedAt
  }

  var sessions: [SessionRecord] { record.sessions }
  var hasInstants: Bool { record.criteria.rules.releasesAreInstants }

  func failures(of session: Int32) -> QueueFailures {
    (session < 0 ? nil : sessions[Int(session)].owner.flatMap { failuresByNode[$0.node] })
      ?? failures
  }

  /// The channel that orders a message among its publishes; nil if none does.
  func channel(of message: MessageRecord) -> Int32? {
    hasInstants && message.session >= 0 && !message.flags.contains(.unordered)
      ? message.session : nil
  }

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

  /// Whether its ack must have taken effect, because the message is gone and no other ack can have
  /// come later.
  func isAckedForGood(_ delivery: Int32) -> Bool {
    guard drainedAt != nil, !mayDrop, self[delivery: delivery].isAcked else { return false }
    // A dequeue without an ack takes effect before it arrives, so it dates nothing.
    if hasInstants, self[delivery: delivery].end == .taken { return false }
    if isOnly(delivery) { return true }
    // Comparing all deliveries of a message that is requeued again and again would be too slow.
    var (number, steps) = (message(of: delivery).last, 0)
    while hasInstants, number >= 0, steps < Self.maxChain,
      number == delivery || !self[delivery: number].isAcked || precedes(number, delivery)
    {
      (number, steps) = (self[delivery: number].previous, steps + 1)
    }
    return number < 0
  }

  /// Whether one delivery of a message definitely took effect before another.
  private func precedes(_ first: Int32, _ second: Int32) -> Bool {
    let (one, other) = (self[delivery: first], self[delivery: second])
    return first < second && other.isFlagged
      && (!one.isFlagged || one.session == other.session || one.receivedAt < other.sentAfter)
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
