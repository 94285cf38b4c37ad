import DequeModule
import Environment
import Harness
import Operations

/// Decides which operation a churning client performs next, one at a time.
///
/// During the load it fills its slots with queues. Each round then publishes to a kept queue and
/// replaces the oldest of the others. The audit probes every queue that was ever named, and empties
/// and deletes those that exist. A queue that nacks the probe may be full, so it is emptied and
/// then probed again.
///
/// Transient queues may vanish, so only their deletes can be judged. The first of them is deleted
/// as soon as it is filled, which is usually before any fault.
struct ChurnSchedule: Sendable {
  struct Request: Hashable, Sendable {
    var function: ChurnOperation.Function
    var number: Int
  }

  /// How often the audit starts on one queue before it gives up.
  private static let auditAttempts = 3
  /// The pause after an operation that failed or is indeterminate.
  private static let backoff = Duration.milliseconds(200)

  private let plan: ChurnPlan
  private var planned = Deque<Request>()
  private var kept = Deque<Int>()
  private var rotating = Deque<Int>()
  /// How many queue numbers were used.
  private var named = 0
  private var nextRound = Instant.zero
  private var notBefore = Instant.zero
  /// The queue that the audit is at; nil before the audit.
  private var audited: Int?
  private var attempts = 0
  /// Whether the audit is emptying a queue that has nacked its probe.
  private var isMakingRoom = false

  init(_ plan: ChurnPlan) {
    self.plan = plan
  }

  /// How many queues the audit has not finished.
  var unaudited: Int { named - (audited ?? 0) }

  var isAuditing: Bool { audited != nil }

  /// The earliest instant of the next request.
  var due: Instant {
    let isIdle = !isAuditing && planned.isEmpty && kept.count + rotating.count >= plan.queues
    return isIdle ? max(nextRound, notBefore) : notBefore
  }

  /// Must be called while no operation is outstanding.
  mutating func beginAudit() {
    planned.removeAll()
    audited = 0
  }

  /// The next request, once it is `due`; nil when the audit is complete.
  mutating func next(at now: Instant) -> Request? {
    if let request = planned.popFirst() { return request }
    if let audited { return audited < named ? Request(function: .probe, number: audited) : nil }
    nextRound = now + plan.interval
    if kept.count + rotating.count >= plan.queues, let oldest = rotating.popFirst() {
      if plan.messages > 0, let number = kept.popFirst() {
        kept.append(number)
        planned.append(Request(function: .publish, number: number))
      }
      return Request(function: .delete, number: oldest)
    }
    named += 1
    return Request(
      function: plan.durability == .durable ? .declare : .declareTransient, number: named - 1)
  }

  /// Exclusive queues end with their connection, so their slots are filled again.
  mutating func loseSession() {
    guard plan.durability == .exclusive, !isAuditing else { return }
    planned.removeAll()
    kept.removeAll()
    rotating.removeAll()
  }

  mutating func complete(_ request: Request, _ outcome: SessionOutcome, at now: Instant) {
    let stage = ChurnOperation.Stage(outcome)
    if stage == .fail || stage == .info { notBefore = now + Self.backoff }
    if isAuditing { return audit(after: request, outcome) }
    switch (request.function, stage) {
    case (.declare, .ok), (.declareTransient, .ok):
      let publish = Request(function: .publish, number: request.number)
      planned.append(contentsOf: repeatElement(publish, count: plan.messages))
      if plan.durability != .durable, request.number == 0 {
        planned.append(Request(function: .delete, number: request.number))
      } else if kept.count < plan.queues / 2 {
        kept.append(request.number)
      } else {
        rotating.append(request.number)
      }
    case (.publish, .returned) where plan.durability != .durable:
      kept.removeAll { $0 == request.number }
    default: break
    }
  }

  private mutating func audit(after request: Request, _ outcome: SessionOutcome) {
    let number = request.number
    if request.function == .probe { isMakingRoom = false }
    switch (request.function, ChurnOperation.Stage(outcome)) {
    case (.probe, .ok), (.get, .ok): planned.append(Request(function: .get, number: number))
    case (.get, .empty) where isMakingRoom:
      planned.append(Request(function: .probe, number: number))
    case (.get, .empty): planned.append(Request(function: .delete, number: number))
    case (.probe, .returned), (.delete, _):
      audited = number + 1
      attempts = 0
    default:
      attempts += 1
      if attempts >= Self.auditAttempts {
        planned.append(Request(function: .delete, number: number))
      } else if plan.readsFullQueues, case .indefinite(.nacked, _) = outcome {
        isMakingRoom = true
        planned.append(Request(function: .get, number: number))
      }
    }
  }
}
