import Environment
import Harness
import Operations
import Record

/// An upper bound on the number of messages that count towards a queue's length limit, over time;
/// instants in nanoseconds.
struct Occupancy {
  /// The bound from each instant on.
  private var steps: [(at: Int64, count: Int)] = []

  init(of queue: UsedQueue, _ removals: Removals) {
    var changes: [(at: Int64, change: Int)] = []
    for number in queue.recorded.messages {
      guard let until = Self.departure(of: number, from: queue, removals) else { continue }
      changes.append((queue.record.messages[Int(number)].invokedAt, 1))
      changes.append((until, -1))
    }
    var count = 0
    for (at, change) in changes.sorted(by: { ($0.at, $1.change) < ($1.at, $0.change) }) {
      count += change
      steps.append((at, count))
    }
  }

  /// Until when a message may have counted; nil if it never did.
  private static func departure(of number: Int32, from queue: UsedQueue, _ removals: Removals)
    -> Int64?
  {
    let message = queue.record.messages[Int(number)]
    let last = message.last < 0 ? nil : queue.record.holds[Int(message.last)]
    // A dead letter may count until its new queue has confirmed it.
    if let dropped = queue.dropTime(of: number), !message.flags.contains(.nacked) {
      return max(dropped, last?.receivedAt ?? .min)
    }
    if let last, last.end == .discarded, removals.keepsDeadLetters {
      return removals.departure(ofDeadLetterSince: last.endedAt)
    }
    if let last, last.isAcked { return last.receivedAt }
    var leftAt = Int64.max
    if last == nil {
      let mayBeGone = queue.plan.dropPolicy.canDrop || queue.usage.isEmptied
      if message.hasFailed || message.flags.contains(.nacked) { return nil }
      if !message.isConfirmed, !mayBeGone || wasRejected(number, by: queue, removals) { return nil }
      leftAt = passOver(of: message, removals) ?? .max
    }
    // Only a removal that follows all that is known of it has definitely taken it.
    let lostAt = last.flatMap { queue.record.sessions[Int($0.session)].lostAt }
    let known = last.map { $0.end == .abandoned ? lostAt ?? .max : $0.endedAt } ?? message.endedAt
    return min(leftAt, removals.all.first { $0.from > known }?.until ?? .max)
  }

  /// By when a message that nobody received was definitely not in its queue.
  private static func passOver(of message: MessageRecord, _ removals: Removals) -> Int64? {
    guard message.outcome != .pending, !removals.keepsDeadLetters else { return nil }
    let placedAt = message.endedAt + (message.isConfirmed ? 0 : FaultEffects.transit.nanoseconds)
    return removals.passOvers.departure(of: message, placedAt: placedAt)
  }

  /// Whether a message never entered its queue: it is not there, and it cannot have left unseen.
  static func wasRejected(_ number: Int32, by queue: UsedQueue, _ removals: Removals) -> Bool {
    let message = queue.record.messages[Int(number)]
    let hasWitness = queue.recorded.hasDropWitness || queue.plan.options.deadLetters != nil
    guard message.last < 0, queue.dropTime(of: number) == nil,
      hasWitness || !queue.plan.dropPolicy.canDrop,
      queue.record.criteria.allowance(of: queue.plan.id)?.acknowledgesAutomatically != true,
      let absentAt = passOver(of: message, removals) ?? queue.recorded.proofs.last
    else { return false }
    return queue.isCalm(from: message.invokedAt, to: absentAt)
      && !removals.all.contains { $0.from <= absentAt && message.invokedAt <= $0.until }
  }

  /// Whether the queue may have held `count` messages at some time in a period.
  func mayReach(_ count: Int, from start: Int64, to end: Int64) -> Bool {
    let first = max(0, steps.firstPlace { $0.at < start } - 1)
    return count <= 0 || steps[first...].lazy.prefix { $0.at <= end }.contains { $0.count >= count }
  }
}
