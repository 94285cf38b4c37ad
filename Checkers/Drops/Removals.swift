import Environment
import Harness
import Operations
import Record

/// The purges and deletes of one queue, and the missing messages that they explain; instants in
/// nanoseconds.
///
/// - An answered purge explains as many messages as it counted, among those that were published
///   before its answer and that no consumer had discarded. An indeterminate one explains any
///   number, and so does one that a failure reached, since a channel may then have repeated it.
/// - A delete explains the messages that were published before the queue was declared again, unless
///   they had left the queue long before.
struct Removals {
  struct Removal {
    let exemption: Exemption
    let from: Int64
    let until: Int64
    /// Nil for any number.
    let count: Int?
  }

  /// How long a node may take to learn of a new queue.
  private static let propagation = Duration.seconds(1).nanoseconds
  private static let transit = FaultEffects.transit.nanoseconds

  private(set) var all: [Removal] = []
  private let place: Int
  private let record: HistoryRecord
  private let disturbances: FaultEffects

  init(of place: Int, in record: HistoryRecord, under effects: FaultEffects) {
    (self.place, self.record) = (place, record)
    let operations = record.queues[place].operations
    disturbances = effects.only(.disturbances, in: record.scopes(onRouteFrom: place))
    for (number, operation) in operations.enumerated() where operation.stage != .fail {
      var until = operation.endedAt
      if operation.stage == .info {
        until = disturbances.arrival(ofSentAt: until.instant).nanoseconds
      }
      if operation.action == .purge {
        let isCounted = !disturbances.only(.failures).occur(
          between: operation.invokedAt, and: until)
        all.append(
          Removal(
            exemption: .purged, from: operation.invokedAt, until: until,
            count: isCounted ? operation.removed : nil))
      } else if operation.action == .delete {
        // An operator repeats a declaration that a fault may have undone.
        let declared = operations[(number + 1)...].prefix { $0.action == .declare }.last {
          $0.stage == .ok
        }
        all.append(
          Removal(
            exemption: .deletedQueue, from: operation.invokedAt,
            until: max(until, declared.map { $0.endedAt + Self.propagation } ?? .max), count: nil))
      }
    }
  }

  /// The removal that explains each of these messages, if any does.
  func explain(_ passages: [Passage]) -> [MessageID: Removal] {
    // A witnessed message was dropped, and a dead letter has left the queue.
    var open = passages.inPublishOrder.filter {
      record.witnessedDrops[$0.published.message] == nil && $0.lastHop ?? 0 == 0
    }
    var explained: [MessageID: Removal] = [:]
    for removal in all {
      let fitting = open.filter { passage in
        guard passage.published.invokedAt <= removal.until else { return false }
        return removal.exemption == .purged
          ? canPurge(passage, removal) : canDelete(passage, removal)
      }
      for passage in fitting.suffix(removal.count ?? .max) {
        explained[passage.published.message] = removal
      }
      open.removeAll { explained[$0.published.message] != nil }
    }
    return explained
  }

  private func canPurge(_ passage: Passage, _ purge: Removal) -> Bool {
    guard let copy = passage.copies[0] else {
      return purge.count != nil || !hadLeft(passage, purge)
    }
    // A client learns of the end of its session later than the broker.
    let returnedAt = copy.returnedAt ?? .max
    let isReturned =
      returnedAt - Self.transit <= purge.until
      || disturbances.occur(between: copy.lastSeenAt, and: purge.until)
    // A discard that is lost, with its session or in a failure, leaves the message in the queue.
    if let finish = copy.finish,
      !disturbances.occur(between: copy.lastSeenAt, and: finish.endedAt + Self.transit)
    {
      return record.sessions[Int(finish.session)].isLost && finish.endedAt <= purge.until
        && purge.from <= finish.endedAt + Self.transit
    }
    return isReturned && copy.lastSeenAt - Self.transit <= purge.until
  }

  private func canDelete(_ passage: Passage, _ delete: Removal) -> Bool {
    guard let copy = passage.copies[0] else { return !hadLeft(passage, delete) }
    guard copy.lastSeenAt - Self.transit <= delete.until else { return false }
    guard let discardedAt = copy.finish?.endedAt else { return true }
    return delete.from <= discardedAt + Self.transit || keepsDeadLetters
      || disturbances.occur(between: discardedAt, and: delete.until)
  }

  /// Whether dead letters may wait in the queue for room in theirs.
  private var keepsDeadLetters: Bool {
    let target = record.header.queues[place].deadLetters
    return target.flatMap(record.criteria.allowance)?.policy.hasLengthLimit == true
  }

  /// Whether a later message was delivered in place of an undelivered one before the removal, while
  /// nothing can have delivered that one unseen.
  private func hadLeft(_ passage: Passage, _ removal: Removal) -> Bool {
    let queue = record.queues[place]
    let (from, before) = (passage.published.invokedAt, removal.from - Self.transit)
    guard let confirmedAt = passage.endedAt, confirmedAt < before, !keepsDeadLetters,
      record.criteria.allowance(of: queue.id)?.keepsOrder != false,
      !disturbances.occur(between: from, and: removal.until)
    else { return false }
    let later = queue.holds.lazy.map { record.holds[Int($0)] }.first {
      $0.message >= 0 && record.messages[Int($0.message)].invokedAt > confirmedAt
    }
    guard let passedAt = later?.receivedAt, passedAt < before else { return false }
    return !record.interruptsConsumer(of: place, between: from, and: passedAt)
  }
}

extension HistoryRecord {
  /// Whether a consumer was cancelled or lost at about this time, so that a delivery may have been
  /// requeued unseen.
  func interruptsConsumer(of queue: Int, between start: Int64, and end: Int64) -> Bool {
    let margin = FaultEffects.transit.nanoseconds
    let period = (start - margin)...(max(start, end) + margin)
    return queues[queue].consumerLosses.contains(where: period.contains)
      || queues[queue].requests.contains {
        requests[Int($0)].kind == .cancel && period.contains(requests[Int($0)].invokedAt)
      }
  }
}
