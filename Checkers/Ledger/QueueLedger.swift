import Environment
import Harness
import Operations
import Record

/// The totals and the violations of one queue.
struct QueueLedger: Sendable {
  let description: QueueDescription
  var totals: LedgerTotals
  /// The confirmed messages that were published to it and that no consumer finished with.
  var missing: [QueueAccount.Entry] = []
  var proofs: EmptinessProofs
  let doubt: TakenInDoubt
  /// The missing messages that a policy or client choice explains.
  var drops: [ExemptionCount] = []

  var lost: ViolationLog
  /// Those of `lost` that were never delivered.
  var undelivered: ViolationLog
  var undocumentedLosses = 0
  var lostLetters: ViolationLog
  /// The losses that at-most-once dead-lettering explains, which still violate `dead-letters`.
  var handedOver: ViolationLog
  var integrity: ViolationLog
  var unflagged: ViolationLog
  var resurrected: ViolationLog
  var overlaps: ViolationLog
  var outOfOrder: ViolationLog
  /// By kind: the repetitions that no failure or lost consumer explains.
  var unexplained: [Repetition.Kind: ViolationLog] = [:]

  /// The flagged first deliveries that a cancel explains.
  var cancelledDeliveries = 0
  /// The overlaps that a consumer timeout explains.
  var timedOutHolds = 0
  /// The acked messages that came back after a failure, and the acks that a failure can have lost.
  var lostAcks = 0
  var exposedAcks = 0
  /// Whether a delivery can have gone unrecorded, or the first of two have been recorded second.
  var mayHideDeliveries = false

  /// The deliveries that were requeued, or lost with their session.
  var returns = 0
  /// The duplicates, and the deliveries while another session consumed too.
  var contestedHolds = 0
  /// The first deliveries that had to follow another one of the same publishing channel.
  var orderedPairs = 0
  /// The dead letters whose order was not checked, because of a disturbance since their publish.
  var unorderedLetters = 0
  /// The messages that were acked or discarded.
  var finished = 0
  /// Those of them that a confirmation of emptiness followed, and something that could have brought
  /// them back.
  var settledAcks = 0

  /// The ledgers of all queues.
  static func all(
    in record: HistoryRecord, under effects: FaultEffects, models: FaultModels
  ) throws(CheckerFailure) -> [QueueLedger] {
    try record.routes.validate()
    var audit = DeliveryAudit(record, ledgers: record.queues.indices.map { .init($0, in: record) })
    audit.run(under: effects)
    var outcomes = MessageOutcomes(record, ledgers: audit.ledgers)
    outcomes.decide(under: effects, models: models)
    for ledger in outcomes.ledgers { try ledger.totals.reconcile() }
    return outcomes.ledgers
  }

  private init(_ place: Int, in record: HistoryRecord) {
    description = record.header.queues[place]
    totals = LedgerTotals(queue: description.id)
    proofs = EmptinessProofs(of: record.queues[place], nodes: record.header.nodes)
    doubt = TakenInDoubt(of: record.queues[place], in: record, proofs: proofs)
    let log = ViolationLog(limit: record.criteria.witnessLimit)
    (lost, undelivered, lostLetters, handedOver, integrity) = (log, log, log, log, log)
    (unflagged, resurrected, overlaps, outOfOrder) = (log, log, log, log)
  }

  var account: QueueAccount {
    var account = QueueAccount(queue: description.id)
    account.confirms = totals.confirmed
    account.delivered = totals.confirmed - missing.count
    account.missing = missing
    return account
  }

  var lostMessages: [MessageID] { missing.filter { $0.placement == .lost }.map(\.message) }

  mutating func place(_ message: MessageID, _ placement: QueueAccount.Placement) {
    missing.append(QueueAccount.Entry(message, placement))
  }
}
