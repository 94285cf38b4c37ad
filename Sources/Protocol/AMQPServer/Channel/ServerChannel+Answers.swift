internal import AMQP

/// What the broker says about a channel, as its client hears it.
extension ServerChannel {
  /// Takes the answer to the open question; throws if it is no answer to it.
  mutating func receive(
    _ answer: BrokerAnswer, to method: Method, _ context: inout ConnectionContext
  ) throws(Refusal) {
    switch (method, answer) {
    case (.channel(.close), .done):
      send(.channel(.closeOk), &context)
      phase = .closed
    case (.exchange(let method), .done): receiveDone(of: method, &context)
    case (.queue(let method), _): try receive(answer, to: method, &context)
    case (.basic(let method), _): try receive(answer, to: method, &context)
    case (.tx(.commit), .done): send(.tx(.commitOk), &context)
    default: throw Self.mismatch(method)
    }
  }

  private static func mismatch(_ method: Method) -> Refusal {
    .internalError("the broker gave an answer that does not belong to method \(method)")
  }

  private func receiveDone(of method: ExchangeMethod, _ context: inout ConnectionContext) {
    switch method {
    case .declare(let declaration):
      if !declaration.noWait { send(.exchange(.declareOk), &context) }
    case .delete(_, _, let noWait): if !noWait { send(.exchange(.deleteOk), &context) }
    case .bind(let binding): if !binding.noWait { send(.exchange(.bindOk), &context) }
    case .unbind(let binding): if !binding.noWait { send(.exchange(.unbindOk), &context) }
    case .declareOk, .deleteOk, .bindOk, .unbindOk: break
    }
  }

  private mutating func receive(
    _ answer: BrokerAnswer, to method: QueueMethod, _ context: inout ConnectionContext
  ) throws(Refusal) {
    switch (method, answer) {
    case (.declare(let declaration), .queue(let name, let messages, let consumers)):
      lastQueue = name
      guard !declaration.noWait else { return }
      let declared = QueueMethod.declareOk(
        queue: name, messageCount: messages, consumerCount: consumers)
      send(.queue(declared), &context)
    case (.delete(_, _, _, let noWait), .count(let count)):
      if !noWait { send(.queue(.deleteOk(messageCount: count)), &context) }
      let ended = endedConsumers
      endedConsumers = []
      for consumer in ended { endConsumer(consumer, &context) }
    case (.purge(_, let noWait), .count(let count)):
      if !noWait { send(.queue(.purgeOk(messageCount: count)), &context) }
    case (.bind(let binding), .done): if !binding.noWait { send(.queue(.bindOk), &context) }
    case (.unbind, .done): send(.queue(.unbindOk), &context)
    default: throw Self.mismatch(.queue(method))
    }
  }

  private mutating func receive(
    _ answer: BrokerAnswer, to method: BasicMethod, _ context: inout ConnectionContext
  ) throws(Refusal) {
    switch (method, answer) {
    case (.qos, .done): send(.basic(.qosOk), &context)
    case (.consume(let request), .done):
      if !request.noWait { send(.basic(.consumeOk(consumerTag: request.consumerTag)), &context) }
    case (.cancel(let tag, let noWait), .done):
      if let place = consumers.firstIndex(where: { $0.tag == tag }) {
        let cancelled = consumers.remove(at: place)
        // M18: the consumer still gets what is in flight.
        if bounds.planted.contains(.deliverAfterCancel) { cancelledConsumer = cancelled }
        context.consumers -= 1
      }
      if !noWait { send(.basic(.cancelOk(consumerTag: tag)), &context) }
    case (.get, .empty): send(.basic(.getEmpty), &context)
    case (.get(_, let noAck), .message(let delivery, let remaining)):
      let message = delivery.message
      let arguments = GetOkArguments(
        deliveryTag: tag(for: delivery, noAck: noAck, &context),
        redelivered: delivery.isRedelivered, exchange: message.exchange,
        routingKey: message.routingKey, messageCount: remaining)
      context.send(
        .getOk(arguments), message, deliveryCount: delivery.deliveryCount, on: number)
    default: throw Self.mismatch(.basic(method))
    }
  }

  private mutating func tag(
    for delivery: BrokerDelivery, noAck: Bool, _ context: inout ConnectionContext
  ) -> UInt64 {
    if noAck { return unacknowledged.nextTag() }
    context.unacknowledged += 1
    return unacknowledged.append(delivery.handle, at: context.now)
  }

  /// Sends a message to a consumer; one for a consumer that has ended goes back to its queue.
  mutating func deliver(
    _ delivery: BrokerDelivery, to consumer: UInt32, _ context: inout ConnectionContext
  ) {
    let active = consumers.first { $0.number == consumer }
    guard let target = active ?? cancelledConsumer, target.number == consumer else {
      context.request(.settle([delivery.handle], .requeue), of: id)
      return
    }
    let message = delivery.message
    let arguments = DeliverArguments(
      consumerTag: target.tag, deliveryTag: tag(for: delivery, noAck: target.noAck, &context),
      redelivered: delivery.isRedelivered, exchange: message.exchange,
      routingKey: message.routingKey)
    context.send(
      .deliver(arguments), message, deliveryCount: delivery.deliveryCount, on: number)
  }

  /// The broker ended a consumer.
  mutating func endConsumer(_ consumer: UInt32, _ context: inout ConnectionContext) {
    // RabbitMQ sends delete-ok first, and py-amqp fails the delete otherwise.
    if case .queue(.delete)? = question?.method { return endedConsumers.append(consumer) }
    guard let place = consumers.firstIndex(where: { $0.number == consumer }) else { return }
    let tag = consumers.remove(at: place).tag
    context.consumers -= 1
    if client.hearsCancel { send(.basic(.cancel(consumerTag: tag, noWait: true)), &context) }
  }

  /// Gives a message back that no queue took.
  func giveBack(_ message: BrokerMessage, _ context: inout ConnectionContext) {
    let arguments = ReturnArguments(exchange: message.exchange, routingKey: message.routingKey)
    context.send(.return(arguments), message, on: number)
  }

  mutating func settle(
    _ range: ClosedRange<UInt64>, isAccepted: Bool, _ context: inout ConnectionContext
  ) {
    context.unconfirmed -= confirms?.settle(range, isAccepted: isAccepted) ?? 0
  }

  /// Sends the confirms that are due.
  mutating func flushConfirms(_ context: inout ConnectionContext) {
    let number = number
    let isOffByOne = bounds.planted.contains(.confirmBeyondBatch)
    confirms?.drain { confirm in
      var confirm = confirm
      // M20: the end of a batch is taken as exclusive.
      if isOffByOne, case .ack(let tag, true) = confirm {
        confirm = .ack(deliveryTag: tag + 1, multiple: true)
      }
      context.send(.basic(confirm), on: number)
    }
  }
}
