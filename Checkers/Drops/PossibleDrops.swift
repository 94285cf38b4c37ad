import Environment
import Harness
import Operations

/// Tells checkers that do not follow single drops whether a queue can have dropped anything.
struct PossibleDrops: Sendable {
  private let allowances: [QueueAllowance]
  private var faults: FaultView
  private var isOver = false
  private var publishes: [QueueID: Int] = [:]
  private var firstPublish: Instant?
  private var now = Instant.zero
  /// Whether a session was lost or an operation got no answer before the end of the run.
  private var hadClientFailure = false
  private var hadRequeue = false

  init(header: HistoryHeader, criteria: Criteria) {
    faults = FaultModels(header: header, criteria: criteria).possibleDrops
    allowances = criteria.allowances.filter(\.canLose)
  }

  init(_ record: HistoryRecord) {
    self.init(header: record.header, criteria: record.criteria)
    guard isNeeded else { return }
    for entry in record.timeline { observe(entry.event) }
    if !isOver { now = record.lastEventAt.instant }
    for queue in record.queues { publishes[queue.id] = queue.messages.count }
    hadRequeue = record.holds.contains { $0.end == .requeued }
    hadClientFailure =
      hadClientFailure || record.requests.contains { $0.outcome == .indeterminate }
      || record.messages.contains { $0.isUnanswered || $0.outcome == .nacked }
  }

  /// Whether any queue may drop messages; if not, `observe` does nothing.
  var isNeeded: Bool { !allowances.isEmpty }

  @inline(__always)
  mutating func observe(_ event: TimedEvent) {
    if !allowances.isEmpty, !isOver { record(event) }
  }

  private mutating func record(_ event: TimedEvent) {
    now = event.at
    faults.observe(event)
    switch event.event {
    case .invoked(let invocation):
      guard case .publish = invocation.action else { return }
      publishes[invocation.queue, default: 0] += 1
      if firstPublish == nil { firstPublish = event.at }
    case .sessionLost, .completed(_, .info): hadClientFailure = true
    case .settled(let settlement): if !settlement.kind.isFinal { hadRequeue = true }
    case .phase(.done): isOver = true
    default: break
    }
  }

  /// Why confirmed messages of a queue may be missing without a violation; nil if none may.
  func reason(for queue: QueueID) -> String? {
    guard let allowance = allowances.first(where: { $0.queue == queue }), let firstPublish else {
      return nil
    }
    let effects = faults.effects
    func had(_ causes: [FaultEffect]) -> Bool { !effects.only(causes).incidents.isEmpty }
    let hadFailure = had(Exemption.automaticAcks.causes) || hadClientFailure
    let policy = allowance.policy
    let cause: String
    if allowance.isEmptiedByOperator {
      cause = "an operator's purge or delete"
    } else if allowance.canExpire(
      within: now - firstPublish, isDisturbed: had(.failures + [.clockChanged]))
    {
      cause = "its message TTL"
    } else if policy.dropsHead, (publishes[queue] ?? 0) > (allowance.capacity ?? Int.max) {
      cause = "its length limit"
    } else if policy.deliveryLimit != nil, hadFailure || hadRequeue {
      cause = "its delivery limit"
    } else if allowance.acknowledgesAutomatically, hadFailure {
      cause = "automatic acks"
    } else if allowance.isTransient, had(Exemption.transientMessages.causes) {
      cause = "transient delivery mode"
    } else {
      return nil
    }
    return "the queue may have dropped messages because of \(cause), which clients cannot observe"
  }
}

extension QueueAllowance {
  /// Whether a message can expire within `stay`. Brokers count whole milliseconds on a wall clock,
  /// and after a failover on the clock of another host.
  func canExpire(within stay: Duration, isDisturbed: Bool) -> Bool {
    guard let ttl = policy.messageTTL else { return false }
    let tolerance = ttl / 100 + Duration.milliseconds(isDisturbed ? 1_000 : 2)
    return stay + tolerance + (isDisturbed ? clockSkew : .zero) >= ttl
  }
}
