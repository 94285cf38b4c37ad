import Environment
import Harness
import Operations

/// Looks for deliveries that overtook more messages than may have been away unseen, where the order
/// in the queue is that of the publishes but for what a policy says of messages given back.
///
/// It judges calm periods only: the position of a message that a failure requeues is not specified.
struct RequeuePosition: Sendable {
  private(set) var violations: ViolationLog
  /// Deliveries that were judged while something had been given back and was received again.
  private(set) var returned = 0
  /// Returns that were surely done, of messages that came again.
  private(set) var judgedReturns = 0
  /// Deliveries that might have overtaken something: not everything may have been away unseen.
  private(set) var placed = 0
  private(set) var most = 0
  /// Messages that were surely overtaken.
  private(set) var overtaken = 0
  private let policy: RequeuePolicy

  init(
    _ queue: QueueDeliveries, _ spans: ReadySpans, _ hidden: HiddenHolds, in log: DeliveryLog,
    policy: RequeuePolicy, witnessLimit: Int
  ) {
    self.policy = policy
    violations = ViolationLog(limit: witnessLimit)
    judgedReturns = spans.cameAgain
    var overtakers = self.overtakers(of: queue, hidden, log)
    Overtaking(spans.initial).count(&overtakers) { $0.before }
    countPassedOver(spans.passedOver, &overtakers, log)
    switch policy {
    case .original:
      ReturnedOvertaking(spans.returned) { log.messages[Int($0.message)].confirmedAt }
        .mark(&overtakers)
    case .front, .back: Overtaking(spans.returned).count(&overtakers) { $0.beforeReturned }
    }
    overtakers.removeAll { $0.overtaken <= $0.hidden }
    report(overtakers, spans, log)
  }

  /// Adds the result of a later calm period.
  mutating func add(_ later: RequeuePosition) {
    violations.add(later.violations)
    returned += later.returned
    judgedReturns += later.judgedReturns
    placed += later.placed
    most = max(most, later.most)
    overtaken += later.overtaken
  }

  private mutating func overtakers(
    of queue: QueueDeliveries, _ hidden: HiddenHolds, _ log: DeliveryLog
  ) -> [Overtaker] {
    var overtakers: [Overtaker] = []
    overtakers.reserveCapacity(queue.messages.count)
    for number in queue.messages {
      let message = log.messages[Int(number)]
      log.deliveries(of: message) { number, delivery in
        if delivery.receivedAt >= log.calmUntil { return }
        if delivery.end == .requeued { returned += 1 }
        let received = delivery.receivedAt
        let hiddenThen = hidden.most(at: received)
        if let place = self.place(of: delivery, number, of: message, hidden: hiddenThen, log) {
          if hiddenThen < .max { placed += 1 }
          if policy == .back, delivery.isFlagged { judgedReturns += 1 }
          overtakers.append(
            Overtaker(
              delivery: number, sent: log.sent(delivery), received: received, before: place.before,
              beforeReturned: place.returned, hidden: hiddenThen))
        }
      }
    }
    return overtakers
  }

  /// Counts for each delivery the messages before it that its own channel had given back before it
  /// asked: they were back when the delivery was chosen.
  private func countPassedOver(
    _ all: [ReadySpans.PassedOver], _ overtakers: inout [Overtaker], _ log: DeliveryLog
  ) {
    // Behind everything is behind what is there, too.
    if policy == .back { return }
    var passed = all.filter { passed in
      guard passed.back.brought >= 0 else { return false }
      let delivery = log.deliveries[Int(passed.back.brought)]
      guard passed.to > delivery.receivedAt else { return false }
      return policy == .front
        || log.messages[Int(passed.message)].confirmedAt
          < log.messages[Int(delivery.message)].invokedAt
    }
    if passed.isEmpty { return }
    passed.sort { $0.back.brought < $1.back.brought }
    let deliveries = passed.map { Int64($0.back.brought) }
    for place in overtakers.indices {
      let first = lowerBound(deliveries, Int64(overtakers[place].delivery))
      let end = lowerBound(deliveries, Int64(overtakers[place].delivery) + 1)
      guard first < end else { continue }
      overtakers[place].overtaken += end - first
      overtakers[place].passedOver = passed[first]
    }
  }

  /// Before which entries, and before which returns, a delivery's message was at the latest; nil if
  /// nobody can tell.
  private func place(
    of delivery: DeliveryRecord, _ number: Int32, of message: MessageRecord, hidden: Int,
    _ log: DeliveryLog
  ) -> (before: Int64, returned: Int64)? {
    let published = message.invokedAt
    switch policy {
    case .original: return (published, published)
    case .front: return delivery.isFlagged ? nil : (published, log.sent(delivery))
    case .back:
      if !delivery.isFlagged { return (published, published) }
      // What somebody got unseen comes back with the session, and that goes to the front.
      if hidden > 0 { return nil }
      let sent = log.sent(delivery)
      var back = Int64.min
      var isLost = false
      log.deliveries(of: message) { other, earlier in
        if other != number, log.aliveUntil(earlier.session) < .max { isLost = true }
        let ended = min(earlier.endedAt, log.aliveUntil(earlier.session))
        // What was received before this one was sent had been given back by then.
        if other != number, earlier.receivedAt < sent, earlier.receivedAt < ended, ended < .max {
          back = max(back, ended)
        }
      }
      return isLost || back == .min ? nil : (back, back)
    }
  }

  private mutating func report(
    _ overtakers: [Overtaker], _ spans: ReadySpans, _ log: DeliveryLog
  ) {
    let sorted = overtakers.sorted { $0.received < $1.received }
    for overtaker in sorted {
      most = max(most, overtaker.overtaken)
      if overtaker.passedOver != nil { overtaken += 1 }
      violations.add(
        violations.hasRoom ? log.witness(overtaker, spans, policy) : nil)
    }
    countOvertaken(sorted, spans.initial) { $0.before }
    if policy != .original { countOvertaken(sorted, spans.returned) { $0.beforeReturned } }
  }

  /// Counts the spans that some overtaker overtook.
  private mutating func countOvertaken(
    _ overtakers: [Overtaker], _ spans: [ReadySpan], before: (Overtaker) -> Int64
  ) {
    if overtakers.isEmpty { return }
    let sorted = overtakers.sorted { before($0) < before($1) }
    let befores = sorted.map(before)
    // By place: the earliest receipt among the overtakers from there on.
    var earliest = sorted.map(\.received)
    for place in earliest.indices.dropLast().reversed() {
      earliest[place] = min(earliest[place], earliest[place + 1])
    }
    for span in spans {
      let place = lowerBound(befores, span.from + 1)
      if place < earliest.count, earliest[place] < span.to { overtaken += 1 }
    }
  }
}

extension Overtaker {
  fileprivate func overtakes(_ span: ReadySpan, isReturned: Bool, _ policy: RequeuePolicy) -> Bool {
    if span.to <= received { return false }
    if !isReturned { return span.from < before }
    return policy == .original ? span.from < sent : span.from < beforeReturned
  }
}

extension DeliveryLog {
  fileprivate func witness(
    _ overtaker: Overtaker, _ spans: ReadySpans, _ policy: RequeuePolicy
  ) -> Witness {
    let delivery = deliveries[Int(overtaker.delivery)]
    let message = messages[Int(delivery.message)]
    var other = spans.initial.first {
      overtaker.overtakes($0, isReturned: false, policy)
    }
    other =
      other
      ?? spans.returned.first {
        overtaker.overtakes($0, isReturned: true, policy)
          && (policy != .original
            || messages[Int($0.message)].confirmedAt < overtaker.before)
      }
    var overtaken = other.map { messages[Int($0.message)] }
    var text: WitnessText =
      "\(message.message) was delivered to \(name(ofSession: delivery.session)) at "
      + "\(text(delivery.receivedAt)) and overtook "
    if let other, let overtaken {
      text +=
        "\(overtaken.message), which was ahead of it and definitely ready from "
        + "\(self.text(other.from)) to \(self.text(other.to))"
    } else if let passed = overtaker.passedOver {
      overtaken = messages[Int(passed.message)]
      let back = deliveries[Int(passed.back.delivery)]
      text +=
        "\(messages[Int(passed.message)].message), which was ahead of it: the same channel had "
        + "requeued it at \(self.text(back.endedAt)), and it was not sent until after "
        + "\(self.text(passed.to))"
    }
    text +=
      "; it overtook at least \(overtaker.overtaken) in all (expected requeue position: "
      + "\(policy.rawValue))"
    return Witness(
      message: message.message,
      operations: [OperationID(message.operation)]
        + (overtaken.map { [OperationID($0.operation)] } ?? []),
      from: Instant(nanoseconds: overtaker.sent), to: Instant(nanoseconds: overtaker.received),
      text: text)
  }
}
