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
    _ period: CalmPeriod, _ spans: ReadySpans, _ hidden: HiddenHolds, in record: HistoryRecord,
    policy: RequeuePolicy, witnessLimit: Int
  ) {
    self.policy = policy
    violations = ViolationLog(limit: witnessLimit)
    judgedReturns = spans.cameAgain
    var overtakers = self.overtakers(of: period, hidden, record)
    Overtaking(spans.initial).count(&overtakers) { $0.before }
    countPassedOver(spans.passedOver, &overtakers, record)
    switch policy {
    case .original:
      ReturnedOvertaking(spans.returned) { record.messages[Int($0.message)].confirmedAt }
        .mark(&overtakers)
    case .front, .back: Overtaking(spans.returned).count(&overtakers) { $0.beforeReturned }
    }
    overtakers.removeAll { $0.overtaken <= $0.hidden }
    report(overtakers, spans, record)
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
    of period: CalmPeriod, _ hidden: HiddenHolds, _ record: HistoryRecord
  ) -> [Overtaker] {
    var overtakers: [Overtaker] = []
    overtakers.reserveCapacity(period.messages.count)
    for number in period.messages {
      let message = record.messages[Int(number)]
      record.holds(of: message) { number, delivery in
        if delivery.receivedAt >= period.end { return }
        if delivery.end == .requeued { returned += 1 }
        let received = delivery.receivedAt
        let hiddenThen = hidden.most(at: received)
        if let place = self.place(of: delivery, number, of: message, hidden: hiddenThen, record) {
          if hiddenThen < .max { placed += 1 }
          if policy == .back, delivery.isFlagged { judgedReturns += 1 }
          overtakers.append(
            Overtaker(
              delivery: number, sent: record.sent(delivery), received: received,
              before: place.before,
              beforeReturned: place.returned, hidden: hiddenThen))
        }
      }
    }
    return overtakers
  }

  /// Counts for each delivery the messages before it that its own channel had given back before it
  /// asked: they were back when the delivery was chosen.
  private func countPassedOver(
    _ all: [ReadySpans.PassedOver], _ overtakers: inout [Overtaker], _ record: HistoryRecord
  ) {
    // Behind everything is behind what is there, too.
    if policy == .back { return }
    func brought(_ passed: ReadySpans.PassedOver) -> Int32 {
      record.requests[Int(passed.back.request)].hold
    }
    var passed = all.indices.filter { index in
      let passed = all[index]
      guard brought(passed) >= 0 else { return false }
      let delivery = record.holds[Int(brought(passed))]
      guard delivery.message >= 0 else { return false }
      guard passed.to > delivery.receivedAt else { return false }
      return policy == .front
        || record.messages[Int(passed.message)].confirmedAt
          < record.messages[Int(delivery.message)].invokedAt
    }
    if passed.isEmpty { return }
    passed.sort { brought(all[$0]) < brought(all[$1]) }
    let deliveries = passed.map { Int64(brought(all[$0])) }
    for place in overtakers.indices {
      let first = lowerBound(deliveries, Int64(overtakers[place].delivery))
      let end = lowerBound(deliveries, Int64(overtakers[place].delivery) + 1)
      guard first < end else { continue }
      overtakers[place].overtaken += end - first
      overtakers[place].passedOver = Int32(passed[first])
    }
  }

  /// Before which entries, and before which returns, a delivery's message was at the latest; nil if
  /// nobody can tell.
  private func place(
    of delivery: Hold, _ number: Int32, of message: MessageRecord, hidden: Int,
    _ record: HistoryRecord
  ) -> (before: Int64, returned: Int64)? {
    let published = message.invokedAt
    switch policy {
    case .original: return (published, published)
    case .front: return delivery.isFlagged ? nil : (published, record.sent(delivery))
    case .back:
      if !delivery.isFlagged { return (published, published) }
      // What somebody got unseen comes back with the session, and that goes to the front.
      if hidden > 0 { return nil }
      let sent = record.sent(delivery)
      var back = Int64.min
      var isLost = false
      record.holds(of: message) { other, earlier in
        if other != number, record.aliveUntil(earlier.session) < .max { isLost = true }
        let ended = min(earlier.endedAt, record.aliveUntil(earlier.session))
        // What was received before this one was sent had been given back by then.
        if other != number, earlier.receivedAt < sent, earlier.receivedAt < ended, ended < .max {
          back = max(back, ended)
        }
      }
      return isLost || back == .min ? nil : (back, back)
    }
  }

  private mutating func report(
    _ overtakers: [Overtaker], _ spans: ReadySpans, _ record: HistoryRecord
  ) {
    let sorted = overtakers.sorted { $0.received < $1.received }
    for overtaker in sorted {
      most = max(most, overtaker.overtaken)
      if overtaker.passedOver >= 0 { overtaken += 1 }
      violations.add(
        violations.hasRoom ? record.witness(overtaker, spans, policy) : nil)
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

extension HistoryRecord {
  fileprivate func witness(
    _ overtaker: Overtaker, _ spans: ReadySpans, _ policy: RequeuePolicy
  ) -> Witness {
    let delivery = holds[Int(overtaker.delivery)]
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
    } else if overtaker.passedOver >= 0 {
      let passed = spans.passedOver[Int(overtaker.passedOver)]
      overtaken = messages[Int(passed.message)]
      let back = holds[Int(passed.back.hold)]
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
