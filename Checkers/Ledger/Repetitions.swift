import Environment
import Harness
import Operations
import Record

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
  let hold: Int32
  /// When the delivery arrived that it repeats.
  var since: Int64?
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
    return FaultEffects(ownDelays).arrival(ofSentAt: start) + Repetitions.resolution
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

/// Decides which repetitions a failure or a lost consumer explains.
struct Repetitions {
  /// Acks within so short a time share their exposure to failures.
  static let resolution = Duration.milliseconds(100)

  private let record: HistoryRecord
  private let effects: FaultEffects
  private let hasLostSession: Bool
  /// Whether explanations are looked for. A history that ends early may lack them.
  private let isExplaining: Bool
  /// By queue.
  private let hazards: [AckHazards]
  /// By queue: when the broker can have lost one of its consumers.
  private let consumerLosses: [[Int64]]
  /// The holds with the first ack or discard of their message.
  private let finishes: [Int32]
  /// By message with a duplicate: its first acked hold, and the start of that ack's interval.
  private var acks: [Int32: (at: Instant, hold: Hold)] = [:]

  init(_ record: HistoryRecord, finishes: [Int32], under effects: FaultEffects) {
    self.record = record
    self.effects = effects
    self.finishes = finishes
    hasLostSession = record.sessions.contains(where: \.isLost)
    isExplaining =
      record.criteria.rules.judgesAfterDisturbances && record.isOver
      && (!record.disturbance.isNone || hasLostSession)
    hazards = record.header.queues.map { AckHazards(of: record.faults.scope(of: $0), in: effects) }
    consumerLosses = record.queues.map { queue in
      let late = queue.requests.compactMap {
        record.endOfChannel(blockedIn: record.requests[Int($0)])
      }
      return (queue.consumerLosses + late).sorted()
    }
  }

  /// Counts the acks that a failure can have lost.
  mutating func countExposedAcks(in ledgers: inout [QueueLedger]) {
    guard isExplaining else { return }
    var start = Instant.always
    var exposure = [(start: Instant, isExposed: Bool)?](repeating: nil, count: ledgers.count)
    let holds = record.holds
    for number in finishes.sorted(by: { holds[Int($0)].endPosition < holds[Int($1)].endPosition }) {
      let hold = holds[Int(number)]
      let queue = Int(hold.queue)
      if hold.endedAt.instant >= start + Self.resolution { start = hold.endedAt.instant }
      if exposure[queue]?.start != start {
        let isExposed = hazards[queue].mayUndo(ackAt: start, on: nil, heldSince: start, by: .never)
        exposure[queue] = (start, isExposed)
      }
      if exposure[queue]?.isExposed == true { ledgers[queue].exposedAcks += 1 }
      if hold.previous >= 0 || record.messages[Int(hold.message)].last != number {
        acks[hold.message] = (start, hold)
      }
    }
  }

  func sort(_ repetitions: [Repetition], life: SignsOfLife, into ledgers: inout [QueueLedger]) {
    // By the queue to which a message was published.
    var disturbances: [Int: FaultEffects] = [:]
    let timeouts = ConsumerTimeouts(in: record, life: life, under: effects)
    let flaggedFirst = Set(
      repetitions.lazy.filter { $0.kind == .flaggedFirst }.map {
        record.holds[Int($0.hold)].message
      })
    func isExplained(_ repetition: Repetition, _ hold: Hold) -> Bool {
      let message = record.messages[Int(hold.message)]
      if repetition.kind == .afterAck, !message.isDeadLetter, let ack = acks[hold.message] {
        return mayHaveLost((ack.at, ack.hold.session), before: hold, life)
          || timeouts.explain(hold, afterAckOf: ack.hold)
          || flaggedFirst.contains(hold.message) && mayBeLateRead(hold, life)
          || ack.hold.isFlagged && mayHaveWaited(hold, at: ack.hold.receivedAt.instant, life)
      }
      let source = Int(record.messages[Int(record.number(of: message.message) ?? 0)].queue)
      let causes =
        disturbances[source]
        ?? effects.only(.disturbances, in: record.scopes(onRouteFrom: source))
      disturbances[source] = causes
      let (from, to) = (message.invokedAt.instant, hold.receivedAt.instant)
      return causes.occur(from: from, to: to)
        || record.routes[source].contains { lostConsumer(of: $0, from: from, to: to) }
    }
    for repetition in repetitions {
      let hold = record.holds[Int(repetition.hold)]
      let queue = Int(hold.queue)
      let isCalm =
        record.isOver && record.disturbance.isNone
        && !(repetition.kind == .flaggedFirst ? hasLostSession : record.disturbance.wasConsumerLost)
      let isExcused = isExplaining && isExplained(repetition, hold)
      if isExcused, repetition.kind == .afterAck { ledgers[queue].lostAcks += 1 }
      guard isCalm || isExplaining && !isExcused else { continue }
      ledgers[queue].unexplained[
        repetition.kind, default: .init(limit: record.criteria.witnessLimit)
      ]
      .add(record.witness(of: hold, since: isCalm ? repetition.since : nil, repetition.problem))
    }
  }

  private func firstSeen(_ hold: Hold) -> Instant {
    let message = record.messages[Int(hold.message)]
    return message.rounded(MessageCopy(message, in: record).firstSeenAt).instant
  }

  private func mayHaveLost(
    _ ack: (at: Instant, session: Int32), before hold: Hold, _ life: SignsOfLife
  ) -> Bool {
    let (queue, at) = (Int(hold.queue), hold.receivedAt.instant)
    let heldSince = min(firstSeen(hold), ack.at)
    let session = record.sessions[Int(ack.session)]
    let node = session.owner?.node
    if hazards[queue].mayUndo(ackAt: ack.at, on: node, heldSince: heldSince, by: at) { return true }
    // Without polls, a lost consumer may be the only sign of a failed node.
    if !record.faults.isPolled, lostConsumer(of: queue, from: heldSince, to: at) { return true }
    // A client learns late that its session is gone, but then receives nothing that was sent later.
    guard let lostAt = session.lostAt else { return false }
    return lostAt.instant <= hazards[queue].deadline(ofAckAt: ack.at, on: node)
      && life.last(of: ack.session) <= hold.receivedAt
  }

  /// Whether a session can have been sent the message before anybody received it, and have read it
  /// only after the queue had given it up: the session is lost, or a failure reached its node.
  private func mayBeLateRead(_ hold: Hold, _ life: SignsOfLife) -> Bool {
    let (rules, session) = (record.criteria.rules, record.sessions[Int(hold.session)])
    let seen = firstSeen(hold)
    if session.isLost, rules.allowsLateReads, life.last(of: hold.session) <= seen.nanoseconds {
      return true
    }
    return !hold.isFlagged && mayHaveWaited(hold, at: seen, life)
  }

  /// Whether a delivery can have been held up by a failure when the queue sent the message to
  /// another session.
  private func mayHaveWaited(_ hold: Hold, at instant: Instant, _ life: SignsOfLife) -> Bool {
    guard record.criteria.rules.faultsReachChannels, life.sent(hold) <= instant.nanoseconds else {
      return false
    }
    let node = record.sessions[Int(hold.session)].owner?.node
    let scope = record.faults.scope(
      of: record.header.queues[Int(hold.queue)], from: node.map { [$0] })
    return effects.only(.failures, in: scope).occur(from: instant, to: instant)
  }

  /// Whether the broker can have lost a consumer of a queue in this time.
  private func lostConsumer(of queue: Int, from start: Instant, to end: Instant) -> Bool {
    let losses = consumerLosses[queue]
    let margin = record.faults.isPolled ? FaultEffects.transit : QueueDrops.heartbeatTimeout
    let next = losses.firstPlace { $0.instant + margin < start }
    return next < losses.count && losses[next].instant <= end + margin
  }
}

extension Repetition {
  fileprivate var problem: WitnessText {
    let what: WitnessText =
      switch kind {
      case .afterAck: "after it had been acked"
      case .flaggedFirst: "with the redelivered flag set, although nobody had received it"
      case .unflaggedLetter: "a second time, without the redelivered flag"
      case .heldLetter: "while another consumer held it"
      }
    return what + "; no failure or lost consumer explains that"
  }
}
