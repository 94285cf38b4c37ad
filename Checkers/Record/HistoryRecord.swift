import Environment
package import Harness
package import Operations

/// What happened in a history. `RecordBuilder` makes it in one pass, and the checkers read it.
///
/// - `messages` and `requests` are the operations, each invocation paired with its completion.
/// - `holds` are the deliveries: which session had which message, from when to when, and how that
///   ended.
/// - `faults` says what each fault did to each queue.
/// - Each of `queues` says when it was unavailable.
///
/// The tables refer to each other by index, and -1 stands for none. A queue's index is its place in
/// the header. Instants are in nanoseconds. Where events of one instant must be ordered, their
/// `Position` does that.
package struct HistoryRecord: Sendable {
  /// The number of an event in its history.
  package typealias Position = UInt32

  package let index: HistoryIndex
  package let routes: DeadLetterRoutes
  package let criteria: Criteria

  /// In the order of their publishes. A dead letter is a message of its own in its new queue.
  package internal(set) var messages: [MessageRecord] = []
  /// In the order of their invocations.
  package internal(set) var requests: [RequestRecord] = []
  /// In the order of their arrival.
  package internal(set) var holds: [Hold] = []
  /// By session number.
  package internal(set) var sessions: [SessionRecord] = []
  package internal(set) var queues: [QueueRecord]

  package internal(set) var faults: FaultEffectTracker
  package internal(set) var disturbance: BrokerDisturbance
  /// Faults, polls, phases, sessions, consumes and cancels.
  package internal(set) var timeline: [TimelineEntry] = []
  /// Nil unless a checker needs every event in its order.
  var journal: Journal?

  /// In the order of their arrival.
  package internal(set) var lateConfirms: [LateConfirm] = []
  /// The publishes of an open loop that came after their intended time.
  package internal(set) var delays: [(message: Int32, delay: Duration)] = []
  /// The publishes that repeated an unconfirmed one; nil unless publishers resend.
  package internal(set) var resends: [(message: Int32, original: MessageID)]?
  /// When messages first reached the dead-letter queue that witnesses drops.
  package internal(set) var witnessedDrops: [MessageID: Int64] = [:]
  /// In their order.
  package internal(set) var strayAnswers: [StrayAnswer] = []
  /// Set if the publishes of a channel are not numbered 1, 2, 3 and so on.
  package internal(set) var numberingFailure: CheckerFailure?
  /// Whether the history reaches the end of the run.
  package internal(set) var isOver = false
  /// When the last phase began.
  package internal(set) var endedAt = Int64.min
  package internal(set) var lastEventAt = Int64.min

  var numbers = ValueTable()
  /// By published message and hop: its dead letter.
  var letters: [LetterKey: Int32] = [:]
  /// By hold without a message: what it brought.
  var strayMessages: [Int32: MessageID] = [:]
  /// By hold, for unflagged duplicates: `EarliestSending.counted`.
  var countedSendTimes: [Int32: Int64] = [:]

  struct LetterKey: Hashable, Sendable {
    var message: Int32
    var hop: Int32
  }

  init(header: HistoryHeader, criteria: Criteria) {
    index = HistoryIndex(header: header)
    routes = DeadLetterRoutes(index)
    self.criteria = criteria
    queues = header.queues.map { QueueRecord($0, in: header, criteria: criteria) }
    faults = FaultEffectTracker(
      header: header, plan: criteria.liveness, followingMirrorsBy: criteria.rules)
    disturbance = BrokerDisturbance(rules: criteria.rules)
  }

  package var header: HistoryHeader { index.header }

  /// The index of a message in the queue to which it was published.
  package func number(of message: MessageID) -> Int32? { numbers.value(of: message) }

  /// The dead letter that a published message became after so many hops, if a consumer got it.
  package func letter(of message: Int32, hop: Int) -> Int32? {
    letters[LetterKey(message: message, hop: Int32(hop))]
  }

  /// What a delivery brought, even if that was never published to its queue.
  package func messageID(of hold: Int32) -> MessageID {
    let number = holds[Int(hold)].message
    return number >= 0 ? messages[Int(number)].message : strayMessages[hold] ?? .foreign
  }

  /// Calls `body` with the deliveries of a message, the latest first.
  @inlinable package func holds(of message: MessageRecord, _ body: (Int32, Hold) -> Void) {
    var number = message.last
    while number >= 0 {
      let hold = holds[Int(number)]
      body(number, hold)
      number = hold.previous
    }
  }

  /// The earliest instant at which the broker can have sent a delivery. A prefetch dates it only
  /// until the first disturbance, after which a queue may count from zero again.
  @inlinable package func sent(_ hold: Hold) -> Int64 {
    if hold.receivedAt < disturbance.from { return hold.roomAfter }
    if hold.receivedAt > disturbance.from { return hold.sentAfter }
    return max(hold.sentAfter, sessions[Int(hold.session)].creditBeforeDisturbance)
  }

  /// The same for a duplicate without the `redelivered` flag, with its prefetch counted through
  /// disturbances.
  package func sentThroughDisturbances(_ hold: Int32) -> Int64 {
    countedSendTimes[hold] ?? holds[Int(hold)].sentAfter
  }

  /// Until when a session was definitely open at the broker. A history that ends early may lack the
  /// loss of any session.
  package func aliveUntil(_ session: Int32) -> Int64 {
    sessions[Int(session)].isLost || !isOver ? sessions[Int(session)].aliveAt : .max
  }

  /// The confirms of a queue, and for a dead-letter queue, which may have none, its deliveries.
  package func messageCount(of queue: Int) -> Int {
    let hasLetters = index.receivesDeadLetters(header.queues[queue].id)
    return queues[queue].confirmed + (hasLetters ? queues[queue].holds.count : 0)
  }

  /// A session with its client and node, for a witness.
  package func name(ofSession session: Int32) -> WitnessText {
    "\(SessionID(UInt32(session)), of: sessions[Int(session)].owner)"
  }
}
