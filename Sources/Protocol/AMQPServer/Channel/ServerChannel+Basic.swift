internal import AMQP

extension ServerChannel {
  /// Takes a method of class basic; a publish waits for its content.
  mutating func receive(
    _ method: BasicMethod, _ context: inout ConnectionContext
  ) throws(Refusal) {
    switch method {
    case .publish: try begin(method, &context)
    case .qos(let size, let count, let global):
      guard size == 0 else {
        throw Refusal(ReplyCode.notImplemented, "prefetch_size!=0 (\(size))")
      }
      if global { return ask(.limitChannel(prefetch: count), for: .basic(method), &context) }
      prefetch = count
      send(.basic(.qosOk), &context)
    case .consume(let request): try consume(request, &context)
    case .cancel(let tag, let noWait):
      if let consumer = consumers.first(where: { $0.tag == tag }) {
        ask(.cancel(consumer: consumer.number), for: .basic(method), &context)
      } else if !noWait {
        send(.basic(.cancelOk(consumerTag: tag)), &context)
      }
    case .get(let queue, let noAck):
      guard noAck || context.unacknowledged < bounds.maximumUnacknowledged else {
        throw Refusal(
          ReplyCode.resourceError, "too many unacknowledged messages (\(context.unacknowledged))")
      }
      ask(.get(queue: try named(queue), noAck: noAck), for: .basic(method), &context)
    case .ack(let tag, let multiple): try settle(tag, multiple: multiple, .accept, &context)
    case .reject(let tag, let requeue):
      try settle(tag, multiple: false, requeue ? .requeue : .discard, &context)
    case .nack(let tag, let multiple, let requeue):
      try settle(tag, multiple: multiple, requeue ? .requeue : .discard, &context)
    case .recoverAsync(let requeue): try recover(requeue: requeue, &context)
    case .recover(let requeue):
      try recover(requeue: requeue, &context)
      send(.basic(.recoverOk), &context)
    // Some clients answer a cancel that asks for no answer.
    case .cancelOk: break
    case .qosOk, .consumeOk, .return, .deliver, .getOk, .getEmpty, .recoverOk:
      throw Self.unimplemented
    }
  }

  private mutating func consume(
    _ request: ConsumeRequest, _ context: inout ConnectionContext
  ) throws(Refusal) {
    var request = request
    request.queue = try named(request.queue)
    lastConsumer &+= 1
    if request.consumerTag.isEmpty { request.consumerTag = freeTag() }
    guard !consumers.contains(where: { $0.tag == request.consumerTag }) else {
      throw Refusal(
        ReplyCode.notAllowed, "attempt to reuse consumer tag '\(request.consumerTag)'")
    }
    guard context.consumers < bounds.maximumConsumers else {
      throw Refusal(
        ReplyCode.notAllowed, "reached maximum (\(bounds.maximumConsumers)) of consumers")
    }
    context.consumers += 1
    consumers.append(
      Consumer(number: lastConsumer, tag: request.consumerTag, noAck: request.noAck))
    let subscription = BrokerSubscription(
      consumer: lastConsumer, request: request, prefetch: prefetch)
    ask(.consume(subscription), for: .basic(.consume(request)), &context)
  }

  /// A tag that no consumer of the channel has: the client may have chosen one like ours.
  private func freeTag() -> String {
    var tag = "amq.ctag-\(lastConsumer)"
    while consumers.contains(where: { $0.tag == tag }) { tag += "-" }
    return tag
  }

  private mutating func settle(
    _ tag: UInt64, multiple: Bool, _ settlement: Settlement, _ context: inout ConnectionContext
  ) throws(Refusal) {
    guard let taken = unacknowledged.take(tag, multiple: multiple) else {
      throw Refusal(ReplyCode.preconditionFailed, "unknown delivery tag \(tag)")
    }
    try settle(taken, settlement, &context)
  }

  private mutating func recover(
    requeue: Bool, _ context: inout ConnectionContext
  ) throws(Refusal) {
    guard requeue else { throw Refusal(ReplyCode.notImplemented, "requeue=false") }
    let taken = unacknowledged.takeAll()
    context.unacknowledged -= taken.count
    if !taken.isEmpty { context.request(.settle(taken.map(\.handle), .requeue), of: id) }
  }

  private mutating func settle(
    _ taken: [UnacknowledgedDeliveries.Entry], _ settlement: Settlement,
    _ context: inout ConnectionContext
  ) throws(Refusal) {
    guard !taken.isEmpty else { return }
    let command = BrokerCommand.settle(taken.map(\.handle), settlement)
    guard transaction != nil else {
      context.unacknowledged -= taken.count
      context.request(command, of: id)
      return
    }
    // They count as unacknowledged until the commit: a rollback brings them back.
    transaction?.taken += taken
    try buffer(command, size: Self.messageOverhead, &context)
  }

  /// Keeps a command for `tx.commit`.
  private mutating func buffer(
    _ command: BrokerCommand, size: Int, _ context: inout ConnectionContext
  ) throws(Refusal) {
    transaction?.commands.append(command)
    transaction?.bytes += size
    context.unfinished += size
    try checkUnfinished(context)
  }
}

/// Publishes: method, header, body.
extension ServerChannel {
  private func checkUnfinished(_ context: ConnectionContext) throws(Refusal) {
    guard context.unfinished <= bounds.maximumUnfinishedBytes else {
      throw Refusal(
        ReplyCode.resourceError,
        "more than \(bounds.maximumUnfinishedBytes) bytes of unfinished messages")
    }
  }

  private mutating func begin(
    _ method: BasicMethod, _ context: inout ConnectionContext
  ) throws(Refusal) {
    if case .publish(_, _, _, immediate: true) = method {
      throw Refusal(ReplyCode.notImplemented, "immediate=true")
    }
    do throws(WireError) {
      try assembler.begin(method)
    } catch {
      throw Refusal(error)
    }
    unfinished = Self.messageOverhead
    context.unfinished += unfinished
  }

  /// Takes the header of a publish.
  mutating func receive(
    _ header: ContentHeader, _ context: inout ConnectionContext
  ) throws(Refusal) {
    guard header.bodySize <= UInt64(bounds.maximumMessageSize) || assembler.isIdle else {
      throw Refusal(
        ReplyCode.preconditionFailed,
        "message size \(header.bodySize) is larger than configured max size "
          + "\(bounds.maximumMessageSize)")
    }
    let content = try assemble { assembler throws(WireError) in try assembler.receive(header) }
    if let content { return try publish(content, &context) }
    unfinished += frameWeight
    context.unfinished += frameWeight
    try checkUnfinished(context)
  }

  /// Takes a piece of a body.
  mutating func receive(
    _ piece: [UInt8], _ context: inout ConnectionContext
  ) throws(Refusal) {
    let content = try assemble { assembler throws(WireError) in try assembler.receive(piece) }
    if let content { return try publish(content, &context) }
    unfinished += frameWeight
    context.unfinished += frameWeight
    try checkUnfinished(context)
  }

  private mutating func assemble(
    _ step: (inout ContentAssembler) throws(WireError) -> Content?
  ) throws(Refusal) -> Content? {
    do throws(WireError) {
      return try step(&assembler)
    } catch {
      throw Refusal(error)
    }
  }

  private mutating func publish(
    _ content: Content, _ context: inout ConnectionContext
  ) throws(Refusal) {
    let size = unfinished + frameWeight
    context.unfinished -= unfinished
    unfinished = 0
    guard case .publish(let exchange, let routingKey, let mandatory, _) = content.method else {
      throw Self.unimplemented
    }
    try check(content.properties)
    let message = BrokerMessage(
      exchange: exchange, routingKey: routingKey, properties: content.properties,
      body: content.body)
    var publish = BrokerPublish(message: message, isMandatory: mandatory)
    context.hasPublished = true
    if transaction != nil {
      return try buffer(.publish(publish), size: size, &context)
    }
    if let sequence = confirms?.append() {
      publish.sequence = sequence
      context.unconfirmed += 1
    }
    context.request(.publish(publish), of: id)
  }

  private func check(_ properties: BasicProperties) throws(Refusal) {
    if let user = properties.userID, user != client.user {
      throw Refusal(
        ReplyCode.preconditionFailed,
        "user_id property set to '\(user)' but authenticated user was '\(client.user)'")
    }
    guard let expiration = properties.expiration, let problem = Self.problem(of: expiration)
    else { return }
    throw Refusal(
      ReplyCode.preconditionFailed, "invalid expiration '\(expiration)': \(problem)")
  }

  /// What is wrong with a time to live in milliseconds, nil if nothing is.
  private static func problem(of expiration: String) -> String? {
    let longest = 315_360_000_000 as Int64
    let isSigned = expiration.first == "-" || expiration.first == "+"
    let digits = expiration.dropFirst(isSigned ? 1 : 0).prefix { ("0"..."9").contains($0) }
    guard !digits.isEmpty else { return "no_integer" }
    let rest = expiration[digits.endIndex...]
    guard rest.isEmpty else { return "{leftover_string,\"\(rest)\"}" }
    let value = Int64(expiration)
    if let value, value < 0 { return "{value_negative,\(value)}" }
    return value.map { $0 <= longest } == true ? nil : "{value_too_large,\(digits)}"
  }
}
