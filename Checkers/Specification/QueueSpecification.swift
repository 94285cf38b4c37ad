/// The sequential specification of a queue, in the style of a Porcupine model. A history is
/// linearizable if its operations, each at one instant of its interval, are steps of this model.
///
/// All queue types take the same steps. They differ in when `release` and `recover` may happen,
/// which `QueueFailures` decides:
///
/// - Every type releases the messages of a session that has ended ("Automatic Requeueing" in
///   RabbitMQ's guide to acknowledgements).
/// - A quorum queue replicates who holds what, so a new leader releases nothing, and an ack that
///   took effect is final. A leader that cannot reach a node releases that node's consumers and
///   restores their credit, although their sessions stay open (`noconnection` in rabbit_fifo.erl).
///   From 4.3 on it first waits for a timeout. It also takes back the deliveries that were in
///   flight to a cancelled consumer (`handle_delivery` in rabbit_fifo_client.erl).
/// - A classic queue that restarts, or a mirror that is promoted, releases every session. It does
///   not know what was delivered, so it may flag its whole backlog, but it keeps the order
///   (`promote_me` in rabbit_mirror_queue_slave.erl). These types may also lose confirmed messages
///   or acks in a failure. That is no step of this model: it makes them not linearizable.
///
/// The position of a requeued message depends on the type and version, and is left open here;
/// `requeue-position` checks it.
package struct QueueSpecification: Hashable, Sendable {
  package typealias Message = Int
  package typealias Session = Int

  /// An operation, with its result.
  package enum Step: Hashable, Sendable {
    case publish(Message)
    /// A prefetch of 0 is unlimited.
    case deliver(Message, to: Session, redelivered: Bool, prefetch: Int)
    case get(Message, by: Session, redelivered: Bool)
    case getEmpty
    case ack(Message, by: Session)
    case requeue(Message, by: Session)
    case release(Session)
    case recover
  }

  /// The messages that were never delivered, oldest first.
  package private(set) var backlog: [Message] = []
  package private(set) var requeued: Set<Message> = []
  package private(set) var held: [Session: Set<Message>] = [:]
  /// The messages of the backlog that may be flagged.
  private var recovered: Set<Message> = []

  package init() {}

  /// Takes a step and returns whether it was legal. After an illegal one, the state is undefined.
  package mutating func step(_ step: Step) -> Bool {
    switch step {
    case .publish(let message):
      backlog.append(message)
    case .deliver(let message, let session, let redelivered, let prefetch):
      let hasCredit = prefetch == 0 || held[session, default: []].count < prefetch
      return hasCredit && take(message, for: session, redelivered: redelivered)
    case .get(let message, let session, let redelivered):
      return take(message, for: session, redelivered: redelivered)
    case .getEmpty:
      return backlog.isEmpty && requeued.isEmpty
    case .ack(let message, let session):
      return settle(message, by: session)
    case .requeue(let message, let session):
      requeued.insert(message)
      return settle(message, by: session)
    case .release(let session):
      requeued.formUnion(held.removeValue(forKey: session) ?? [])
    case .recover:
      recovered = Set(backlog)
      // order-free: a union
      requeued.formUnion(held.values.joined())
      held = [:]
    }
    return true
  }

  private mutating func settle(_ message: Message, by session: Session) -> Bool {
    defer { if held[session] == [] { held[session] = nil } }
    return held[session]?.remove(message) != nil
  }

  private mutating func take(_ message: Message, for session: Session, redelivered: Bool) -> Bool {
    held[session, default: []].insert(message)
    if requeued.remove(message) != nil { return redelivered }
    guard backlog.first == message else { return false }
    backlog.removeFirst()
    return recovered.remove(message) != nil || !redelivered
  }
}
