import Environment
import Harness
import Operations

/// A delivery that repeats an earlier one, or says so. It is a violation unless a failure or a lost
/// consumer explains it.
struct Repetition: Sendable {
  enum Kind: Sendable {
    /// The message had been acked.
    case afterAck
    /// It has the `redelivered` flag, but no client had seen the message.
    case flaggedFirst
    /// A dead letter came again without the flag, or while another consumer held it.
    case unflaggedLetter, heldLetter
  }

  let kind: Kind
  let message: MessageID
  let slot: MessageSlot
  let session: Int
  let at: Instant

  init(_ kind: Kind, of message: MessageID, _ slot: MessageSlot, session: Int, at: Instant) {
    self.kind = kind
    self.message = message
    self.slot = slot
    self.session = session
    self.at = at
  }
}

/// What can bring back the acked messages of one queue.
private struct AckHazards {
  /// They lose an ack on its way, or requeue the message while its consumer holds it.
  let failures: FaultEffects
  /// They lose an ack however old it is: classic and mirrored queues do not sync acks, and a mirror
  /// may lag.
  let rollbacks: FaultEffects
  let delays: FaultEffects
  private let scope: EffectScope

  init(of scope: EffectScope, in effects: FaultEffects) {
    self.scope = scope
    failures = effects.only(
      Exemption.lostAck.causes, in: EffectScope(type: scope.type, queue: scope.queue))
    delays = effects.only([.delayed, .connectionBroken])
    var stored = scope
    stored.peers = []
    let causes: [FaultEffect] =
      switch scope.type {
      case .plain?: [.nodeKilled, .diskFailed, .diskDamaged]
      case .mirrored?: .failures
      default: [.diskDamaged]
      }
    rollbacks = effects.only(causes, in: stored)
  }

  /// When an ack of the interval that begins at `start` is stored, unless something fails. `node`
  /// is the consumer's, or nil for any.
  func deadline(ofAckAt start: Instant, on node: NodeID?) -> Instant {
    let ownDelays = delays.incidents.filter {
      $0.effect == .delayed || $0.nodes.isEmpty || node.map($0.nodes.contains) ?? true
    }
    return FaultEffects(ownDelays).arrival(ofSentAt: start) + AckLog.resolution
  }

  /// `node` is the consumer's, or nil for any. The ack of a classic queue passes no third node.
  func mayUndo(ackAt start: Instant, on node: NodeID?, heldSince: Instant, by end: Instant) -> Bool
  {
    var path = scope
    path.peers = node.map { [$0] }
    let due = min(end, deadline(ofAckAt: start, on: node))
    return rollbacks.occur(from: start, to: end)
      || failures.incidents.contains {
        $0.overlaps(from: heldSince, to: due) && (node == nil || path.includes($0))
      }
  }
}

extension Ledger {
  private typealias Ack = (at: Instant, session: Int)

  /// Sorts the repetitions of a disturbed run into the explained and the violations, and counts the
  /// acks that a failure can have lost.
  mutating func judgeRepetitions(under effects: FaultEffects) {
    let hazards = queues.map { AckHazards(of: faults.scope(of: $0.description), in: effects) }
    let acked = readAcks(hazards)
    // By the queue to which a message was published.
    var disturbances: [Int: FaultEffects] = [:]
    let flaggedFirst = Set(repetitions.lazy.filter { $0.kind == .flaggedFirst }.map(\.slot))
    for repetition in repetitions {
      let state = messages[repetition.slot]
      let queue = Int(state.queue)
      let source = messages.slot(of: repetition.message).map { Int(messages[$0].queue) } ?? queue
      let isExplained: Bool
      if repetition.kind == .afterAck, source == queue, let ack = acked[repetition.slot] {
        isExplained =
          mayHaveLost(ack, before: repetition, hazards[queue])
          || flaggedFirst.contains(repetition.slot) && mayBeLateRead(repetition)
      } else {
        let causes =
          disturbances[source]
          ?? effects.only(.disturbances, in: scopes(ofPathOf: repetition.message))
        disturbances[source] = causes
        let publishedAt = Instant(nanoseconds: state.invokedAt)
        isExplained =
          causes.occur(from: publishedAt, to: repetition.at)
          || routes[source].contains { lostConsumer(of: $0, from: publishedAt, to: repetition.at) }
      }
      if !isExplained {
        var log = queues[queue].unexplained[repetition.kind] ?? .init(limit: criteria.witnessLimit)
        log.add(log.hasRoom ? witness(of: repetition) : nil)
        queues[queue].unexplained[repetition.kind] = log
      } else if repetition.kind == .afterAck {
        queues[queue].lostAcks += 1
      }
    }
  }

  /// The scopes of the queue to which a message was published, and of its dead-letter queues.
  func scopes(ofPathOf message: MessageID) -> [EffectScope] {
    guard let published = messages.slot(of: message) else { return [.cluster] }
    return routes[Int(messages[published].queue)].map {
      EffectScope(consumersOf: queues[$0].description)
    }
  }

  /// Counts the exposed acks, and returns those of the messages that came back.
  private mutating func readAcks(_ hazards: [AckHazards]) -> [MessageSlot: Ack] {
    let returned = MessageFlags(.deliveredAfterAck)
    let messages = messages
    var found: [MessageSlot: Ack] = [:]
    var exposed = Array(repeating: 0, count: queues.count)
    var latest = Array(repeating: (start: Instant.always, isExposed: false), count: queues.count)
    acks.forEachInterval { start, entries in
      for entry in entries {
        let queue = Int(messages[entry.slot].queue)
        if latest[queue].start != start {
          latest[queue] = (
            start, hazards[queue].mayUndo(ackAt: start, on: nil, heldSince: start, by: .never)
          )
        }
        if latest[queue].isExposed { exposed[queue] += 1 }
        if messages[entry.slot].flags.contains(returned) {
          found[entry.slot] = (start, Int(entry.session))
        }
      }
    }
    for queue in queues.indices { queues[queue].exposedAcks = exposed[queue] }
    return found
  }

  private func mayHaveLost(_ ack: Ack, before repetition: Repetition, _ hazards: AckHazards) -> Bool
  {
    let state = messages[repetition.slot]
    let heldSince = min(state.seenAt ?? ack.at, ack.at)
    let session = sessions[ack.session]
    let node = session.owner?.node
    if hazards.mayUndo(ackAt: ack.at, on: node, heldSince: heldSince, by: repetition.at) {
      return true
    }
    // Without polls, a lost consumer may be the only sign of a failed node.
    if !faults.isPolled, lostConsumer(of: Int(state.queue), from: heldSince, to: repetition.at) {
      return true
    }
    // A client learns late that its session is gone, but then receives nothing that was sent later.
    return session.lostAt <= hazards.deadline(ofAckAt: ack.at, on: node) && session.isLost
      && session.sending.sure <= repetition.at.nanoseconds
  }

  /// Whether a lost session can have been sent the message before anybody received it.
  private func mayBeLateRead(_ repetition: Repetition) -> Bool {
    guard criteria.rules.allowsLateReads, let seenAt = messages[repetition.slot].seenAt else {
      return false
    }
    let session = sessions[repetition.session]
    return session.isLost && session.sending.sure <= seenAt.nanoseconds
  }

  /// Whether the broker can have lost a consumer of a queue in this time.
  private func lostConsumer(of queue: Int, from start: Instant, to end: Instant) -> Bool {
    let losses = queues[queue].consumerLosses
    let margin = faults.isPolled ? FaultEffects.transit : QueueDrops.heartbeatTimeout
    let next = losses.firstPlace { $0 + margin < start }
    return next < losses.count && losses[next] <= end + margin
  }

  private func witness(of repetition: Repetition) -> Witness {
    let problem: WitnessText =
      switch repetition.kind {
      case .afterAck: "after it had been acked"
      case .flaggedFirst: "with the redelivered flag set, although nobody had received it"
      case .unflaggedLetter: "a second time, without the redelivered flag"
      case .heldLetter: "while another consumer held it"
      }
    return Witness(
      message: repetition.message, operations: [OperationID(messages[repetition.slot].operation)],
      from: repetition.at, to: repetition.at,
      text: "\(repetition.message) was delivered to \(sessions.name(of: repetition.session)) at "
        + "\(repetition.at.text) \(problem); no failure or lost consumer explains that")
  }
}
