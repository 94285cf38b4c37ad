import AMQP
import ClientLogic
import Environment
import Harness
import Operations
import Sessions

extension RabbitMQMachine {
  /// Takes what the broker says on the channel.
  mutating func receive(_ answer: LineAnswer, at now: Instant) {
    if isClosingChannel, phase == .openingChannel { return receiveWhileClosing(answer, at: now) }
    switch (phase, answer) {
    case (.openingChannel, .channelOpened):
      phase = .selectingConfirms
      actions.append(.send(.selectConfirms))
    case (.selectingConfirms, .confirmsSelected): opened(at: now)
    case (.openingChannel, .channelClosed(let notice)),
      (.selectingConfirms, .channelClosed(let notice)), (.open, .channelClosed(let notice)):
      channelClosed(notice, at: now)
    case (.open, _): receiveOpen(answer)
    case (.openingChannel, _), (.selectingConfirms, _): unexpected(answer)
    case (.idle, _), (.connecting, _), (.closing, _), (.waiting, _), (.stopped, _): break
    }
  }

  private mutating func opened(at now: Instant) {
    phase = .open
    deadline = nil
    incarnation += 1
    failures = 0
    openedAt = now
    tell(.opened(incarnation: incarnation))
  }

  private mutating func receiveOpen(_ answer: LineAnswer) {
    switch answer {
    case .empty: answered(.get, answer, with: SessionOutcome(.ok(.empty), body: body))
    case .message(let message):
      answered(.get, answer, with: .message(incarnation: incarnation, receipt(message)))
    case .consuming: answered(.consume, answer, with: done)
    case .cancelAccepted:
      (isConsuming, hasConsumed) = (false, false)
      answered(.cancel, answer, with: done)
    case .declared(let ready, let consumers) where awaiting.first?.question == .count:
      answered(.count, answer, with: .counted(ready: Int(ready), consumers: Int(consumers)))
    case .declared: answered(.declare, answer, with: done)
    case .queueDeleted: answered(.deleteQueue, answer, with: done)
    case .bound: answered(.bind, answer, with: done)
    case .prefetchLimited: answered(.limitPrefetch, answer, with: done)
    case .delivery(let message):
      guard hasConsumed else { return close(because: .unknownConsumer(Self.consumerTag)) }
      tell(.delivered(incarnation: incarnation, receipt(message)))
    case .returned(let arguments, let bytes): returned(arguments, bytes)
    case .confirm(let tag, let multiple, let nacked):
      confirm(tag, multiple: multiple, nacked: nacked)
    case .cancelled(let tag, let isAnswered):
      if isAnswered { actions.append(.send(.acceptCancel(consumerTag: tag))) }
      isConsuming = false
      tell(.consumerCancelled(incarnation: incarnation))
    case .flow(let active):
      actions.append(.send(.acceptFlow(active: active)))
      mayPublish = active
      pump()
    case .channelOpened, .confirmsSelected, .channelClosed, .closeAccepted: unexpected(answer)
    }
  }

  private var done: SessionOutcome { SessionOutcome(.ok(.done), body: body) }

  private func receipt(_ message: LineMessage) -> SessionReceipt {
    SessionReceipt(
      tag: message.tag, redelivered: message.redelivered, properties: message.properties,
      body: message.body, recognisedBy: body)
  }

  private mutating func answered(
    _ question: Question, _ answer: LineAnswer, with outcome: SessionOutcome
  ) {
    guard let first = awaiting.first, first.question == question else { return unexpected(answer) }
    awaiting.removeFirst()
    if let operation = first.operation { tell(.completed(operation, outcome)) }
    pump()
  }

  private mutating func returned(_ arguments: ReturnArguments, _ bytes: [UInt8]) {
    let fingerprint = UnconfirmedPublishes.Fingerprint(
      exchange: arguments.exchange, routingKey: arguments.routingKey, messageID: nil, body: bytes)
    let isOwn =
      unconfirmed.note(arguments, of: fingerprint) != nil || unconfirmed.isOverdue(fingerprint)
    tell(.returned(incarnation: incarnation, isOwn ? body.decode(bytes).message : .foreign))
  }

  /// A tag of 0 with `multiple` means everything so far.
  private mutating func confirm(_ tag: UInt64, multiple: Bool, nacked: Bool) {
    tell(
      .answered(
        incarnation: incarnation, sequence: tag, multiple: multiple, positive: !nacked))
    let newest = unconfirmed.nextTag - 1
    let last = multiple && tag == 0 ? newest : min(tag, newest)
    var next = multiple ? unconfirmed.firstTag : tag
    while next <= last {
      if let completion = unconfirmed.settle(next, nacked: nacked) { complete(completion) }
      next += 1
    }
    pump()
  }

  private mutating func unexpected(_ answer: LineAnswer) {
    close(because: .unexpectedMethod("\(answer) while the session is \(phase)"))
  }
}
