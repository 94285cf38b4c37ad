import Environment
import Features
import Harness
import Operations
import Record

/// The purges and deletes of one queue, and the missing messages that they explain; instants in
/// nanoseconds.
///
/// - A purge explains as many messages as it counted, among those that were published before its
///   answer and that no consumer had discarded. It may have removed more if it was indeterminate,
///   or if a failure reached it, since a channel may then have repeated it. Some releases also
///   remove and count the dead letters that wait in the queue.
/// - A delete explains the messages that were published before the queue was declared again, unless
///   later ones had passed them long before.
struct Removals {
  struct Removal {
    let exemption: Exemption
    let from: Int64
    let until: Int64
    /// How many messages it is known to have removed; nil for all that the queue had.
    var count: Int?
    var mayExceedCount = false
  }

  /// How well the history supports that a removal took a message.
  enum Support: Comparable {
    /// The message had left the queue, unless the queue withheld it from its consumers.
    case contradicted
    case possible
    case evident
  }

  struct Explanation {
    let removal: Removal
    let support: Support
  }

  /// How long a node may take to learn of a new queue.
  private static let propagation = Duration.seconds(1).nanoseconds
  private static let transit = FaultEffects.transit.nanoseconds

  private(set) var all: [Removal] = []
  let passOvers: PassOvers
  private let place: Int
  private let record: HistoryRecord
  private let disturbances: FaultEffects
  private let purgesDeadLetters: Bool

  init(of place: Int, in record: HistoryRecord, under effects: FaultEffects) {
    (self.place, self.record) = (place, record)
    let operations = record.queues[place].operations
    disturbances = effects.only(.disturbances, in: record.scopes(onRouteFrom: place))
    passOvers = PassOvers(in: place, of: record, disturbances: disturbances)
    purgesDeadLetters =
      passOvers.retriesDeadLetters
      && BrokerRelease(ofSystem: record.header.system)?.has(.purgeRemovesDeadLetters) == true
    for (number, operation) in operations.enumerated() where operation.stage != .fail {
      var until = operation.endedAt
      if operation.stage == .info {
        until = disturbances.arrival(ofSentAt: until.instant).nanoseconds
      }
      if operation.action == .purge {
        let hasFailure = disturbances.only(.failures).occur(
          between: operation.invokedAt, and: until)
        all.append(
          Removal(
            exemption: .purged, from: operation.invokedAt, until: until,
            count: operation.removed ?? 0, mayExceedCount: hasFailure || operation.removed == nil))
      } else if operation.action == .delete {
        // An operator repeats a declaration that a fault may have undone.
        let declared = operations[(number + 1)...].prefix { $0.action == .declare }.last {
          $0.stage == .ok
        }
        all.append(
          Removal(
            exemption: .deletedQueue, from: operation.invokedAt,
            until: max(until, declared.map { $0.endedAt + Self.propagation } ?? .max)))
      }
    }
  }

  /// The removal that best explains each of these messages, if any does.
  func explain(_ passages: [Passage]) -> [MessageID: Explanation] {
    // A witnessed message was dropped, and a dead letter has left the queue.
    var open = passages.inPublishOrder.filter {
      record.witnessedDrops[$0.published.message] == nil && $0.lastHop ?? 0 == 0
    }
    var explained: [MessageID: Explanation] = [:]
    for removal in all {
      var counted = removal.count
      for passage in open.reversed() where canTake(passage, removal) {
        var support = support(for: passage, before: removal)
        if let left = counted, support != .contradicted {
          guard left > 0 || removal.mayExceedCount else { continue }
          (counted, support) = left > 0 ? (left - 1, .evident) : (0, .possible)
        }
        let message = passage.published.message
        if explained[message].map({ $0.support < support }) ?? true {
          explained[message] = Explanation(removal: removal, support: support)
        }
      }
      open.removeAll { explained[$0.published.message]?.support == .evident }
    }
    return explained
  }

  private func canTake(_ passage: Passage, _ removal: Removal) -> Bool {
    guard passage.published.invokedAt <= removal.until else { return false }
    guard let copy = passage.copies[0] else { return true }
    return removal.exemption == .purged ? canPurge(copy, removal) : wasInQueue(copy, at: removal)
  }

  private func canPurge(_ copy: MessageCopy, _ purge: Removal) -> Bool {
    if purgesDeadLetters, copy.finish != nil, wasInQueue(copy, at: purge) { return true }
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

  /// Ready, held, or waiting as a dead letter.
  private func wasInQueue(_ copy: MessageCopy, at removal: Removal) -> Bool {
    guard copy.lastSeenAt - Self.transit <= removal.until else { return false }
    guard let discardedAt = copy.finish?.endedAt else { return true }
    return removal.from <= discardedAt + Self.transit || keepsDeadLetters
      || disturbances.occur(between: discardedAt, and: removal.until)
  }

  /// Whether dead letters may wait in the queue for room in theirs.
  var keepsDeadLetters: Bool {
    let target = record.header.queues[place].deadLetters
    return target.flatMap(record.criteria.allowance)?.policy.hasLengthLimit == true
  }

  /// By when a dead letter that never reached its target was gone from the queue.
  func departure(ofDeadLetterSince start: Int64) -> Int64 {
    all.first { $0.from > start && ($0.exemption != .purged || purgesDeadLetters) }?.until ?? .max
  }

  private func support(for passage: Passage, before removal: Removal) -> Support {
    var placedAt = passage.endedAt ?? .max
    let copy = passage.copies[0]
    if let copy {
      let seenAt = max(copy.lastSeenAt, copy.returnedAt ?? .min, copy.finish?.endedAt ?? .min)
      placedAt = copy.isHeld ? .max : seenAt + Self.transit
    }
    let canDrop = record.planWithUsage(of: place)?.0.dropPolicy.canDrop == true
    let takesDeadLetters = removal.exemption == .deletedQueue || purgesDeadLetters
    if takesDeadLetters, passOvers.retriesDeadLetters, keepsDeadLetters,
      canDrop || copy?.finish != nil
    {
      return .evident
    }
    let (message, before) = (passage.published, removal.from - Self.transit)
    guard passOvers.first(of: message, placedAt: placedAt) ?? .max < before else { return .evident }
    let leftAt = passOvers.departure(of: message, placedAt: placedAt) ?? .max
    return leftAt < before ? .contradicted : .possible
  }
}
