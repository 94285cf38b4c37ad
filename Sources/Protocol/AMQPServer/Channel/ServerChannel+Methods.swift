internal import AMQP
internal import Environment

extension ServerChannel {
  /// Takes a method of the client.
  mutating func receive(
    _ method: Method, _ context: inout ConnectionContext
  ) throws(Refusal) {
    switch method {
    case .channel(let method): try receive(method, &context)
    case .access(.request): send(.access(.requestOk(ticket: 1)), &context)
    case .exchange(let exchange): try receive(exchange, of: method, &context)
    case .queue(let queue): try receive(queue, of: method, &context)
    case .basic(let method): try receive(method, &context)
    case .confirm(.select(let noWait)):
      guard transaction == nil else {
        throw Refusal(ReplyCode.preconditionFailed, "cannot switch from tx to confirm mode")
      }
      if confirms == nil { confirms = PublisherConfirms() }
      if !noWait { send(.confirm(.selectOk), &context) }
    case .tx(let method): try receive(method, &context)
    case .connection, .access, .confirm: throw Self.unimplemented
    }
  }

  static var unimplemented: Refusal {
    Refusal(ReplyCode.commandInvalid, "unimplemented method")
  }

  private mutating func receive(
    _ method: ChannelMethod, _ context: inout ConnectionContext
  ) throws(Refusal) {
    switch method {
    case .open: throw Refusal(ReplyCode.channelError, "second 'channel.open' seen")
    case .close: ask(.closeChannel, for: .channel(method), &context)
    case .flow(active: true): send(.channel(.flowOk(active: true)), &context)
    case .flow(active: false): throw Refusal(ReplyCode.notImplemented, "active=false")
    case .openOk, .flowOk, .closeOk: throw Self.unimplemented
    }
  }

  private mutating func receive(
    _ exchange: ExchangeMethod, of method: Method, _ context: inout ConnectionContext
  ) throws(Refusal) {
    switch exchange {
    case .declare(let declaration):
      try refuseDefaultExchange(declaration.exchange)
      let types = ["direct", "fanout", "topic", "headers"]
      guard declaration.passive || types.contains(declaration.type) else {
        throw Refusal(
          ReplyCode.commandInvalid, "unknown exchange type '\(declaration.type)'")
      }
      ask(.declareExchange(declaration), for: method, &context)
    case .delete(let name, let ifUnused, _):
      try refuseDefaultExchange(name)
      guard !name.hasBytePrefix("amq.") else {
        let resource = ResourceName.exchange(name, in: client.virtualHost)
        throw Refusal(
          ReplyCode.accessRefused, "deletion of system \(resource) not allowed")
      }
      ask(.deleteExchange(name, ifUnused: ifUnused), for: method, &context)
    case .bind(let binding):
      try refuseDefaultExchange(binding.source, binding.destination)
      ask(.bindExchange(binding), for: method, &context)
    case .unbind(let binding):
      try refuseDefaultExchange(binding.source, binding.destination)
      ask(.unbindExchange(binding), for: method, &context)
    case .declareOk, .deleteOk, .bindOk, .unbindOk: throw Self.unimplemented
    }
  }

  private func refuseDefaultExchange(_ names: String...) throws(Refusal) {
    guard !names.contains("") else {
      throw Refusal(
        ReplyCode.accessRefused, "operation not permitted on the default exchange")
    }
  }

  private mutating func receive(
    _ queue: QueueMethod, of method: Method, _ context: inout ConnectionContext
  ) throws(Refusal) {
    switch queue {
    case .declare(let declaration):
      try declaration.check(in: client.virtualHost)
      ask(.declareQueue(declaration), for: method, &context)
    case .delete(let name, let ifUnused, let ifEmpty, _):
      let name = try named(name)
      ask(.deleteQueue(name, ifUnused: ifUnused, ifEmpty: ifEmpty), for: method, &context)
    case .purge(let name, _): ask(.purgeQueue(try named(name)), for: method, &context)
    case .bind(let binding):
      try refuseDefaultExchange(binding.exchange)
      ask(.bindQueue(try named(binding)), for: method, &context)
    case .unbind(let binding):
      try refuseDefaultExchange(binding.exchange)
      ask(.unbindQueue(try named(binding)), for: method, &context)
    case .declareOk, .bindOk, .purgeOk, .deleteOk, .unbindOk: throw Self.unimplemented
    }
  }

  /// The queue that a name means: an empty one is the queue that the channel declared last.
  func named(_ queue: String) throws(Refusal) -> String {
    guard queue.isEmpty else { return queue }
    guard !lastQueue.isEmpty else {
      throw Refusal(ReplyCode.notFound, "no previously declared queue")
    }
    return lastQueue
  }

  /// With neither queue nor key, the queue that was declared last stands for both.
  private func named(_ binding: QueueBinding) throws(Refusal) -> QueueBinding {
    var binding = binding
    if binding.queue.isEmpty, binding.routingKey.isEmpty { binding.routingKey = lastQueue }
    binding.queue = try named(binding.queue)
    return binding
  }

  private mutating func receive(
    _ method: TransactionMethod, _ context: inout ConnectionContext
  ) throws(Refusal) {
    if method == .select {
      guard confirms == nil else {
        throw Refusal(ReplyCode.preconditionFailed, "cannot switch from confirm to tx mode")
      }
      if transaction == nil { transaction = Transaction() }
      return send(.tx(.selectOk), &context)
    }
    guard let ended = transaction else {
      throw Refusal(ReplyCode.preconditionFailed, "channel is not transactional")
    }
    guard method == .commit || method == .rollback else { throw Self.unimplemented }
    transaction = Transaction()
    context.unfinished -= ended.bytes
    if method == .commit {
      context.unacknowledged -= ended.taken.count
      return ask(.commit(ended.commands), for: .tx(method), &context)
    }
    unacknowledged.restore(ended.taken)
    send(.tx(.rollbackOk), &context)
  }
}

extension QueueDeclaration {
  /// Refuses what no quorum queue can be, whether or not it exists.
  fileprivate func check(in virtualHost: String) throws(Refusal) {
    guard !passive, arguments["x-queue-type"]?.text == "quorum" else { return }
    let name = ResourceName.queue(queue, in: virtualHost)
    let property: String? =
      if !durable { "non-durable" } else if exclusive { "exclusive-owner" } else if autoDelete {
        "auto-delete"
      } else { nil }
    if queue.isEmpty {
      throw Refusal(
        ReplyCode.preconditionFailed,
        "Cannot declare a server-named queue for type rabbit_quorum_queue")
    }
    if let property {
      throw Refusal(
        ReplyCode.preconditionFailed, "invalid property '\(property)' for \(name)")
    }
    if arguments["x-max-priority"] != nil {
      throw Refusal(
        ReplyCode.preconditionFailed,
        "invalid arg 'x-max-priority' for \(name) of queue type rabbit_quorum_queue")
    }
  }
}
