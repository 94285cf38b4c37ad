package import AMQP
package import ClientLogic
import Environment
package import Harness
import Operations

/// Translates between the harness's commands and events and those of AMQP.
///
/// Every event of AMQP is at most one of the harness. Commands that end the channel or the
/// connection are not translated: the driver passes them to the session machine.
package struct SessionTranslation: Sendable {
  private static let consumerTag = "stoat"
  /// Tokens of commands that are no operations of the history.
  private static let silentToken = UInt64.max

  private let body: MessageBody
  private let queueDefaults: QueueDefaults
  private let noAck: Bool
  private var incarnation: UInt32 = 0
  private var settlements: [UInt64: (tag: UInt64, multiple: Bool, kind: SettlementKind)] = [:]
  private var nextSettlement: UInt64 = 1 << 32
  /// The commands that ask for counts.
  private var counting: Set<UInt64> = []
  private var style = SessionStyle()
  /// The token of a basic.recover that is written and not yet answered.
  private var recovering: UInt64?
  private var recovers: Set<UInt64> = []

  /// A translation that makes and recognises messages of one run.
  package init(body: MessageBody, queueDefaults: QueueDefaults = .planOnly, noAck: Bool = false) {
    self.body = body
    self.queueDefaults = queueDefaults
    self.noAck = noAck
  }

  /// Appends the AMQP commands for one command of the harness.
  package mutating func translate(
    _ command: SessionCommand, into commands: inout [ChannelCommand]
  ) {
    switch command {
    case .publish(let operation, let queue, let message, let bytes):
      let publication = publication(of: message, bytes: bytes, to: "", key: queue)
      commands.append(.init(token: UInt64(operation.rawValue), .publish(publication)))
    case .get(let operation, let queue):
      commands.append(.init(token: UInt64(operation.rawValue), .get(queue: queue, noAck: noAck)))
    case .consume(let operation, let queue, let prefetch):
      let subscription = Subscription(queue: queue, tag: Self.consumerTag, prefetch: prefetch)
      subscribe(operation, subscription, into: &commands)
    case .settle(let incarnation, let tag, let multiple, let kind):
      settle(incarnation, tag, multiple, kind, into: &commands)
    case .recover(let incarnation, let tag):
      let token = settlementToken(tag, multiple: true, .requeue)
      recovers.insert(token)
      commands.append(.init(token: token, .recover(incarnation: incarnation)))
    case .endTransaction(let operation, let commits):
      commands.append(.init(token: UInt64(operation.rawValue), commits ? .commit : .rollback))
    case .purge(let operation, let queue):
      commands.append(.init(token: UInt64(operation.rawValue), .purge(queue: queue)))
    case .resubscribe(let cancel, let consume, let subscription):
      resubscribe(cancel, consume, subscription, into: &commands)
    case .adopt(let adopted): style = adopted
    case .declare(let operation, let queue, let deadLetters):
      let declaration = QueueDeclaration(queue, deadLetters: deadLetters, defaults: queueDefaults)
      commands.append(.init(token: UInt64(operation.rawValue), .declare(declaration)))
    case .declareTransient(let operation, let queue, let isExclusive):
      let declaration = QueueDeclaration(
        transient: queue, isExclusive: isExclusive, defaults: queueDefaults)
      commands.append(.init(token: UInt64(operation.rawValue), .declare(declaration)))
    case .delete(let operation, let queue):
      commands.append(.init(token: UInt64(operation.rawValue), .delete(queue: queue)))
    case .bind(let operation, let queue, let key):
      let binding = QueueBinding(queue: queue, exchange: FanOutExchange.name, routingKey: key)
      commands.append(.init(token: UInt64(operation.rawValue), .bind(binding)))
    case .publishToExchange(let operation, let key, let message, let bytes):
      let publication = publication(of: message, bytes: bytes, to: FanOutExchange.name, key: key)
      commands.append(.init(token: UInt64(operation.rawValue), .publish(publication)))
    case .route(let operation, let routing):
      let request = routing.operation(body: body, defaults: queueDefaults)
      commands.append(.init(token: UInt64(operation.rawValue), request))
    case .count(let operation, let queue):
      counting.insert(UInt64(operation.rawValue))
      let declaration = QueueDeclaration(queue: queue, passive: true)
      commands.append(.init(token: UInt64(operation.rawValue), .declare(declaration)))
    case .subscribe(let operation, let subscription):
      subscribe(operation, subscription, into: &commands)
    case .cancel(let operation, let tag):
      commands.append(.init(token: UInt64(operation.rawValue), .cancel(consumerTag: tag)))
    case .closeChannel, .closeConnection, .drop: break
    }
  }

  private func subscribe(
    _ operation: OperationID, _ subscription: Subscription, into commands: inout [ChannelCommand]
  ) {
    if let prefetch = subscription.prefetch {
      commands.append(
        .init(token: Self.silentToken, .qos(prefetchCount: UInt16(clamping: prefetch))))
    }
    commands.append(.init(token: UInt64(operation.rawValue), .consume(request(for: subscription))))
  }

  /// The answer to basic.qos shows that the broker has taken what precedes it.
  private func resubscribe(
    _ cancel: OperationID, _ consume: OperationID, _ subscription: Subscription,
    into commands: inout [ChannelCommand]
  ) {
    let prefetch = UInt16(clamping: subscription.prefetch ?? 0)
    commands += [
      .init(token: UInt64(cancel.rawValue), .cancelWithoutWaiting(consumerTag: subscription.tag)),
      .init(token: Self.silentToken, .consumeWithoutWaiting(request(for: subscription))),
      .init(token: UInt64(consume.rawValue), .qos(prefetchCount: prefetch)),
    ]
  }

  private func request(for subscription: Subscription) -> ConsumeRequest {
    var request = ConsumeRequest(
      queue: subscription.queue, consumerTag: subscription.tag, noAck: noAck,
      arguments: subscription.arguments)
    (request.exclusive, request.noLocal) = (style.consumesExclusively, style.consumesExclusively)
    return request
  }

  private func publication(of message: MessageID, bytes: Int, to exchange: String, key: String)
    -> Publication
  {
    var properties = MessageProperties.of(message, isTransient: body.isTransient)
    properties.priority = style.marks.priority(of: message)
    properties.expiration = style.marks.expiration(of: message).map {
      String($0.nanoseconds / 1_000_000)
    }
    return Publication(
      exchange: exchange, routingKey: key, mandatory: style.mode != .unconfirmed,
      properties: properties, body: body.encode(message, bytes: bytes))
  }

  /// A transactional session commits each settlement. Before every fifth it sends an ack and rolls
  /// that back, which must change nothing.
  private mutating func settle(
    _ incarnation: UInt32, _ tag: UInt64, _ multiple: Bool, _ kind: SettlementKind,
    into commands: inout [ChannelCommand]
  ) {
    let reference = DeliveryReference(incarnation: incarnation, deliveryTag: tag)
    if style.mode == .transactional, tag % 5 == 0 {
      commands.append(.init(token: Self.silentToken, .ack(reference, multiple: false)))
      commands.append(.init(token: Self.silentToken, .rollback))
    }
    let operation: ChannelOperation =
      switch kind {
      case .ack: .ack(reference, multiple: multiple)
      case .requeue: .nack(reference, multiple: multiple, requeue: true)
      case .discard where style.discardsByReject && !multiple && tag % 2 == 0:
        .reject(reference, requeue: false)
      case .discard: .nack(reference, multiple: multiple, requeue: false)
      case .reject: .reject(reference, requeue: true)
      }
    commands.append(.init(token: settlementToken(tag, multiple: multiple, kind), operation))
    if style.mode == .transactional { commands.append(.init(token: Self.silentToken, .commit)) }
  }

  private mutating func settlementToken(_ tag: UInt64, multiple: Bool, _ kind: SettlementKind)
    -> UInt64
  {
    defer { nextSettlement += 1 }
    settlements[nextSettlement] = (tag, multiple, kind)
    return nextSettlement
  }

  /// What the harness is told for one event of AMQP; nil if nothing.
  package mutating func event(for event: ChannelEvent) -> SessionEvent? {
    switch event {
    case .opened(let incarnation):
      self.incarnation = incarnation
      return .opened(incarnation: incarnation)
    case .lost(let incarnation, let reason):
      return .lost(incarnation: incarnation, reason: SessionLoss(reason))
    case .written(let token, let publishTag):
      return written(token, publishTag)
    case .completed(let token, let outcome):
      return completed(token, outcome)
    case .closeAnswered: return .closeAnswered
    // The recover has requeued it already, and its tag is no longer valid.
    case .delivered where recovering != nil: return nil
    case .delivered(let delivery):
      let receipt = SessionReceipt(
        tag: delivery.arguments.deliveryTag, redelivered: delivery.arguments.redelivered,
        properties: delivery.properties, body: delivery.body, recognisedBy: body)
      return .delivered(incarnation: delivery.incarnation, receipt)
    case .consumerCancelled(let incarnation, _):
      return .consumerCancelled(incarnation: incarnation)
    case .answer(let incarnation, let answer):
      return self.answer(incarnation, answer)
    case .attemptFailed(let reason):
      return .attemptFailed(reason: reason.description, code: reason.notice?.replyCode)
    case .blocked, .unblocked, .stopped:
      return nil
    }
  }

  private mutating func written(_ token: UInt64, _ tag: UInt64?) -> SessionEvent? {
    if let operation = Self.operation(token) {
      return .written(operation, incarnation: incarnation, sequence: tag ?? 0)
    }
    guard let settlement = settlements.removeValue(forKey: token) else { return nil }
    if recovers.contains(token) { recovering = token }
    return .settled(
      incarnation: incarnation, tag: settlement.tag, multiple: settlement.multiple,
      kind: settlement.kind)
  }

  private mutating func completed(
    _ token: UInt64, _ outcome: CommandOutcome
  ) -> SessionEvent? {
    if let operation = Self.operation(token) {
      if counting.remove(token) != nil, case .ok(.declared(_, let ready, let consumers)) = outcome {
        return .completed(operation, .counted(ready: Int(ready), consumers: Int(consumers)))
      }
      if case .ok(.purged(let count)) = outcome {
        return .completed(operation, .counted(ready: Int(count), consumers: 0))
      }
      return .completed(operation, SessionOutcome(outcome, body: body))
    }
    if !recovers.isEmpty, recovers.remove(token) != nil, recovering == token { recovering = nil }
    settlements[token] = nil
    return nil
  }

  private func answer(_ incarnation: UInt32, _ answer: ProtocolAnswer) -> SessionEvent {
    switch answer {
    case .confirm(let tag, let multiple, let nacked):
      .answered(incarnation: incarnation, sequence: tag, multiple: multiple, positive: !nacked)
    case .returned(let returned):
      .returned(
        incarnation: incarnation,
        returned.token == nil && !returned.isOverdue && style.mode == .confirmed
          ? .foreign : body.decode(returned.body).message)
    }
  }

  private static func operation(_ token: UInt64) -> OperationID? {
    UInt32(exactly: token).map { OperationID($0) }
  }
}
