import Environment
import Features
package import Harness
import Operations
package import Record

/// Checks a queue against its TTL, its length limits and its delivery limit, in both directions: it
/// delivers nothing that a limit has removed, and it drops or nacks nothing without cause.
///
/// Only what no disturbance reached is judged. docs/reference/guarantees.md has the definitions.
package struct QueueLimits: RecordChecker {
  package static let name = "limits"
  package static let guarantees: [Guarantee] = [.queueLimits]

  /// By how much the broker's clock and timers may differ from the history's.
  private static let tolerance = Duration.seconds(1).nanoseconds
  /// How long a channel may take to learn that a full queue has room again.
  private static let unblocking = Duration.seconds(3).nanoseconds

  private let queue: UsedQueue
  /// Without the expiration of single messages.
  private let policy: DropPolicy
  private let periods: LimitPeriods
  private let removals: Removals
  private let occupancy: Occupancy
  /// How many messages fit whatever their size; nil without a length limit.
  private let capacity: Int?
  private var log: ViolationLog
  private var judged = 0

  private var record: HistoryRecord { queue.record }

  package static func check(_ record: HistoryRecord, _ shared: Analyses) -> CheckerReport {
    let findings = UsedQueue.all(in: record, shared).map { queue in
      var checker = QueueLimits(queue, shared)
      checker.checkDeliveries()
      checker.checkConfirms()
      for number in queue.recorded.messages {
        checker.checkRedeliveries(of: number)
        checker.checkNack(of: number, lag: shared.lag)
        checker.checkDrop(of: number)
      }
      return queue.finding(
        .queueLimits, checker.log, over: Exercise(.deliveries, checker.judged), shared)
    }
    return CheckerReport(findings: findings, measures: [])
  }

  private init(_ queue: UsedQueue, _ shared: Analyses) {
    self.queue = queue
    var plain = queue.plan
    plain.usage = nil
    policy = plain.dropPolicy
    periods = LimitPeriods(of: queue)
    removals = Removals(of: queue.place, in: queue.record, under: shared.effects)
    occupancy = Occupancy(of: queue, removals)
    var allowance = QueueAllowance(queue: plain.id, policy: policy)
    allowance.largestMessage = queue.usage.largestBody + TestPlan.propertyBytes
    capacity = allowance.capacity
    log = queue.makeLog()
  }

  // MARK: - What a limit must remove

  private mutating func checkDeliveries() {
    for hold in queue.recorded.holds.map({ record.holds[Int($0)] }) where hold.message >= 0 {
      let message = record.messages[Int(hold.message)]
      guard message.isConfirmed, !hold.isOnLostSession,
        queue.isCalm(from: message.invokedAt, to: hold.receivedAt)
      else { continue }
      judged += 1
      let isLimited = periods.apply(from: message.invokedAt, to: hold.receivedAt)
      let sent = record.sent(hold)
      let own = queue.usage.marks.expiration(of: message.message)
      let shared = isLimited ? policy.messageTTL.map { $0 * periods.factor } : nil
      if let ttl = [own, shared].compactMap(\.self).min(),
        sent > message.confirmedAt + ttl.nanoseconds + Self.tolerance
      {
        let problem = "although its TTL of \(ttl.roundedText) had passed"
        log.add(record.witness(of: hold, since: message.confirmedAt, "\(problem)"))
      } else if isLimited, hold.isFirst, let limit = exactLength,
        isFollowed(message, by: limit, before: sent)
      {
        let problem = "although \(limit) later messages had filled its queue"
        log.add(record.witness(of: hold, since: message.confirmedAt, "\(problem)"))
      }
    }
  }

  /// The length that the queue never exceeds. A quorum queue that rejects publishes takes those in
  /// flight, and with priorities the oldest message need not be the first to go.
  private var exactLength: Int? {
    guard policy.dropsHead, queue.usage.marks.priorities < 2 else { return nil }
    return policy.maxLength.map { max(1, $0 * periods.factor) }
  }

  private func isFollowed(_ message: MessageRecord, by count: Int, before end: Int64) -> Bool {
    let all = queue.recorded.messages
    let first = all.firstPlace { record.messages[Int($0)].invokedAt <= message.confirmedAt }
    let later = all[first...].lazy.map { record.messages[Int($0)] }.prefix { $0.invokedAt < end }
    return later.filter { $0.confirmedAt < end }.prefix(count).count == count
  }

  /// A queue that rejects publishes may take those in flight, but none once it has been over its
  /// limit for a while. That news may take as long to reach a channel as a confirm does. A new
  /// channel of the embedded broker learns it only from the queue's answer to a publish.
  private mutating func checkConfirms() {
    guard policy.rejectsPublishes, let limit = policy.maxLength.map({ $0 * periods.factor }) else {
      return
    }
    let waits = queue.firstDeliveries.compactMap { hold, message -> ClosedRange<Int64>? in
      let (from, to) = (message.confirmedAt, record.sent(hold))
      return from < to && from + Self.tolerance < to && queue.isCalm(from: from, to: to)
        ? from + Self.tolerance...to : nil
    }
    let publishes = queue.recorded.messages.map { record.messages[Int($0)] }
    let routed = publishes.filter { !$0.flags.contains(.returned) }
    let firstAnswers = Dictionary(routed.map { ($0.session, $0.endedAt) }, uniquingKeysWith: min)
    for message in publishes where message.isConfirmed && message.flags.contains(.numbered) {
      let (from, to) = (message.invokedAt, message.confirmedAt)
      if queue.release == nil, from <= firstAnswers[message.session] ?? .max { continue }
      let ready = waits.count { $0.lowerBound + (to - from) < from && to < $0.upperBound }
      guard ready > limit, periods.apply(from: from - Self.unblocking, to: to) else { continue }
      add(
        message, at: to,
        "was confirmed, although \(ready) messages were ready in \(queue.plan.name), which "
          + "rejects publishes at \(limit)")
    }
  }

  private mutating func checkRedeliveries(of number: Int32) {
    let message = record.messages[Int(number)]
    guard let limit = policy.deliveryLimit.map({ $0 * periods.factor }), message.last >= 0,
      case let last = record.holds[Int(message.last)],
      queue.isCalm(from: message.invokedAt, to: last.receivedAt),
      periods.apply(from: message.invokedAt, to: last.receivedAt)
    else { return }
    let countsNacks = queue.release?.has(.deliveryLimitIgnoresNacks) != true
    var requeues = 0
    record.holds(of: message) { other, hold in
      guard other != message.last, hold.end == .requeued else { return }
      if countsNacks || hold.flags.contains(.rejected) { requeues += 1 }
    }
    guard requeues > limit else { return }
    let problem = "after \(requeues) requeues, although its delivery limit is \(limit)"
    log.add(record.witness(of: last, since: message.invokedAt, "\(problem)"))
  }

  // MARK: - What needs a cause

  /// A quorum queue goes on rejecting until it is a fifth below its limit. A refused commit is a
  /// rejection too, and so is a publish without confirms that never entered the queue.
  private mutating func checkNack(of number: Int32, lag: HarnessLag) {
    let message = record.messages[Int(number)]
    let isSilent =
      policy.rejectsPublishes && message.flags.contains(.closedInOrder)
      && Occupancy.wasRejected(number, by: queue, removals)
    let isRefused = message.flags.contains(.nacked) || !message.flags.contains(.numbered)
    guard isSilent || message.outcome == .nacked && isRefused else { return }
    let from = message.invokedAt - Self.unblocking
    let to = message.endedAt + (isSilent ? Self.tolerance : 0)
    let mayBeFull =
      policy.rejectsPublishes && periods.mayApply(from: from, to: to)
      && occupancy.mayReach((capacity ?? 0) * 7 / 10, from: from, to: to)
    let mayBeDeleted = removals.all.contains {
      $0.exemption == .deletedQueue && $0.from <= to && from <= $0.until
    }
    guard !mayBeFull, !mayBeDeleted, queue.isCalm(from: from, to: to),
      lag.doubt(from: from.instant, to: to.instant, unseen: .nanoseconds(Self.unblocking)) == nil
    else { return }
    let isLimited = policy.rejectsPublishes && periods.mayApply(from: from, to: to)
    let state = isLimited ? "was not full" : "had no length limit that rejects publishes"
    let fate = isSilent ? "never arrived" : "was nacked at \(to.instant.text)"
    add(message, at: to, "\(fate), although \(queue.plan.name) \(state)")
  }

  private mutating func checkDrop(of number: Int32) {
    let message = record.messages[Int(number)]
    guard let at = queue.dropTime(of: number), queue.isCalm(from: message.invokedAt, to: at)
    else { return }
    if isConsumed(message) {
      return add(
        message, at: at, "was dead-lettered by \(at.instant.text), although it was acked")
    }
    if hasCause(toDrop: message, by: at) { return }
    add(
      message, at: at,
      "was dead-lettered by \(at.instant.text), although nobody had discarded it and it had "
        + "reached no limit of \(queue.plan.name)")
  }

  /// Whether its last delivery was acked, and neither the end of its session nor a consumer timeout
  /// can have voided that.
  private func isConsumed(_ message: MessageRecord) -> Bool {
    guard message.last >= 0, case let last = record.holds[Int(message.last)], last.end == .acked,
      record.criteria.consumerTimeouts[queue.plan.id] == nil
    else { return false }
    let arrivedAt = last.endedAt + FaultEffects.transit.nanoseconds
    return record.aliveUntil(last.session) > arrivedAt
      && queue.isCalm(from: message.invokedAt, to: arrivedAt)
  }

  private func hasCause(toDrop message: MessageRecord, by end: Int64) -> Bool {
    var (deliveries, isDiscarded) = (0, false)
    record.holds(of: message) { _, hold in
      deliveries += 1
      if hold.end == .discarded { isDiscarded = true }
    }
    let start = message.invokedAt
    let isLimited = periods.mayApply(from: start, to: end)
    let ttls = [
      queue.usage.marks.expiration(of: message.message), isLimited ? policy.messageTTL : nil,
    ]
    if let ttl = ttls.compactMap(\.self).min()?.nanoseconds, end - start >= ttl * 9 / 10 {
      return true
    }
    // `reject-publish-dlx` dead-letters what it rejects.
    if isLimited, let capacity, policy.dropsHead || !message.isConfirmed,
      occupancy.mayReach(policy.dropsHead ? capacity : capacity - 1, from: start, to: end)
    {
      return true
    }
    guard let limit = policy.deliveryLimit else { return isDiscarded }
    return isDiscarded || deliveries + unseenDeliveries(from: start, to: end) > limit
  }

  /// Outside disturbances, only a cancel or the end of a session requeues a delivery unseen.
  private func unseenDeliveries(from start: Int64, to end: Int64) -> Int {
    let period = (start - Self.tolerance)...(max(start, end) + Self.tolerance)
    return queue.recorded.consumerLosses.count(where: period.contains)
      + queue.recorded.requests.lazy.map { record.requests[Int($0)] }.count {
        $0.kind == .cancel && $0.invokedAt <= end && start <= $0.endedAt
      }
  }

  private mutating func add(_ message: MessageRecord, at end: Int64, _ problem: String) {
    log.add(
      Witness(
        message: message.message, operations: [OperationID(message.operation)],
        from: message.invokedAt.instant, to: end.instant,
        text: "\(message.message), published at \(message.invokedAt.instant.text), \(problem)"))
  }
}
