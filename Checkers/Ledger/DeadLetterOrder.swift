import Environment
import Harness
import Operations

/// Finds dead letters that a later message of the same publishing channel overtook.
///
/// A TTL and a length limit remove messages from the head of a queue, so messages that were never
/// delivered from it reach the dead-letter queue in publish order. Only first deliveries to one
/// channel are compared. A requeue or a discard may reorder messages, so a letter is excused if its
/// delivery may have gone unseen: in a disturbance, or when a consumer of its source queue was
/// cancelled, lost its session or got no answer to a get.
struct DeadLetterOrder: Sendable {
  /// The first delivery of a dead letter.
  struct Letter: Sendable {
    var receipt: Receipt
    var slot: MessageSlot
    var publish: OperationID
    var publishedAt: Instant
    var at: Instant
  }

  private struct Route: Hashable, Sendable {
    var publisher: UInt32
    var source: QueueID
    var consumer: SessionID
  }

  /// How much later than the broker a client may notice that its consumer has ended.
  private static let noticeDelay = Duration.seconds(1)

  /// The queues whose dead letters keep their order.
  private let sources: Set<QueueID>
  private var receivers: [SessionID: QueueID] = [:]
  private var requests: [OperationID: QueueID] = [:]
  private let rules: Rules
  /// By source: when it may have requeued a delivery that nobody saw, in order.
  private var interruptions: [QueueID: [Instant]] = [:]
  private var latest: [Route: Letter] = [:]
  private var overtaken: [(letter: Letter, by: Letter, source: QueueID)] = []
  private var isOver = false

  /// Nil if there is nothing to check.
  init?(header: HistoryHeader, criteria: Criteria) {
    // Dead letters that a full queue rejects may be sent again later.
    let ordered = header.queues.filter { queue in
      queue.deadLetters.map { criteria.allowance(of: $0)?.policy.hasLengthLimit != true } ?? false
    }
    guard criteria.rules.ordersDeadLetters, !ordered.isEmpty else { return nil }
    sources = Set(ordered.map(\.id))
    rules = criteria.rules
  }

  mutating func observe(_ event: TimedEvent) {
    switch event.event {
    case .invoked(let invocation):
      if case .publish = invocation.action { return }
      guard sources.contains(invocation.queue) else { return }
      requests[invocation.operation] = invocation.queue
      if invocation.action == .cancel { interrupt(invocation.queue, at: event.at) }
    case .written(let written) where written.sequence == 0:
      if let source = requests[written.operation] { receivers[written.session] = source }
    case .completed(_, .ok(.confirmed)): break
    case .completed(let operation, let outcome):
      if let source = requests.removeValue(forKey: operation), case .info = outcome {
        interrupt(source, at: event.at)
      }
    case .sessionLost(let session, _):
      if let source = receivers.removeValue(forKey: session) { interrupt(source, at: event.at) }
    case .phase(.done): isOver = true
    default: break
    }
  }

  /// Returns whether the letter was compared with an earlier one.
  mutating func add(_ letter: Letter, from source: QueueID, publisher: UInt32) -> Bool {
    guard sources.contains(source), rules.judgesAfterDisturbances || interruptions[source] == nil
    else {
      return false
    }
    let route = Route(publisher: publisher, source: source, consumer: letter.receipt.session)
    let last = latest[route]
    if let last, last.publish > letter.publish {
      if last.receipt.tag < letter.receipt.tag { overtaken.append((letter, last, source)) }
    } else {
      latest[route] = letter
    }
    return last != nil
  }

  /// The overtaken letters that no unseen requeue explains.
  var violations: [(letter: Letter, by: Letter)] {
    overtaken.compactMap { letter, later, source in
      mayBeUnseen(letter, in: source) ? nil : (letter, later)
    }
  }

  func mayBeUnseen(_ letter: Letter, in source: QueueID) -> Bool {
    let times = interruptions[source] ?? []
    let since =
      rules.judgesAfterDisturbances ? letter.publishedAt.earlier(by: FaultEffects.transit) : .always
    let next = times.firstPlace { $0 < since }
    return next < times.count && times[next] <= letter.at + Self.noticeDelay
  }

  private mutating func interrupt(_ source: QueueID, at instant: Instant) {
    if !isOver { interruptions[source, default: []].append(instant) }
  }
}

extension Ledger {
  /// Takes the first delivery of a message from any queue.
  mutating func orderLetter(_ receipt: Receipt, _ slot: MessageSlot, at: Instant) {
    guard isLetter(slot), !receipt.redelivered,
      disturbance.isNone || criteria.rules.judgesAfterDisturbances,
      let origin = messages.slot(of: receipt.message)
    else { return }
    let published = messages[origin]
    let (source, target) = (Int(published.queue), Int(messages[slot].queue))
    guard routes.hop(from: source, to: target) == 1, published.session != .max,
      !published.flags.contains(.seen), !published.flags.contains(.unordered)
    else { return }
    let letter = DeadLetterOrder.Letter(
      receipt: receipt, slot: slot, publish: OperationID(published.operation),
      publishedAt: Instant(nanoseconds: published.invokedAt), at: at)
    let queue = queues[source].description.id
    guard letterOrder?.add(letter, from: queue, publisher: published.session) == true else {
      return
    }
    if criteria.rules.judgesAfterDisturbances,
      letter.publishedAt <= quietFrom || letterOrder?.mayBeUnseen(letter, in: queue) == true
    {
      queues[target].unorderedLetters += 1
    } else {
      queues[target].exercise.orderedPairs += 1
    }
  }

  /// Counts overtaken dead letters as violations of `channel-order` by the dead-letter queue.
  mutating func reportOvertakenLetters(under effects: FaultEffects) {
    func isExcused(_ letter: DeadLetterOrder.Letter) -> Bool {
      guard criteria.rules.judgesAfterDisturbances else {
        return !disturbance.isAfter(letter.at.nanoseconds)
      }
      return effects.only(.disturbances, in: scopes(ofPathOf: letter.receipt.message))
        .occur(from: letter.publishedAt, to: letter.at)
    }
    for (letter, later) in (letterOrder?.violations ?? []).filter({ !isExcused($0.letter) }) {
      mark(.outOfOrder, letter.slot)
      report(\.outOfOrder, of: Int(messages[letter.slot].queue)) {
        let consumer = $0.sessions.name(of: Int(letter.receipt.session.rawValue))
        return Witness(
          message: letter.receipt.message, operations: [letter.publish, later.publish],
          from: letter.at, to: letter.at,
          text: "\(letter.receipt.message), a dead letter, was overtaken by "
            + "\(later.receipt.message), which the same channel published later, and was "
            + "delivered to \(consumer) at \(letter.at.text)")
      }
    }
  }
}
