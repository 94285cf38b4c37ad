import AMQP

extension LyingBroker {
  /// Takes a publish of a client.
  mutating func publish(
    _ content: Content, channel: UInt16, on line: inout LyingLine
  ) throws(WireError) {
    guard case .publish(let exchange, let key, let mandatory, _) = content.method else { return }
    if !queues.contains(key) { queues.append(key) }
    line.published += 1
    let number = line.published
    let isSwallowed = lies(.dropsConfirmed)
    if isSwallowed { line.swallowed.append((number, content.properties.messageID ?? "")) }
    if let first = line.swallowed.first, first.number + confirmLag == number {
      falselyConfirmed.append(line.swallowed.removeFirst().id)
      try line.tellClient(.ack(deliveryTag: first.number, multiple: false), channel: channel)
    }
    if isSwallowed { return }
    var content = content
    if let other = queues.first(where: { $0 != key }), lies(.misroutes) {
      content.method = .publish(exchange: exchange, routingKey: other, mandatory: mandatory)
    }
    line.forwarded += 1
    line.unanswered.append((line.forwarded, number, content))
    try line.tellBroker(content, channel: channel)
    if lies(.storesTwice) {
      line.forwarded += 1
      try line.tellBroker(content, channel: channel)
    }
  }

  /// Takes what the broker says of publishes and queues.
  mutating func hear(
    broker method: BasicMethod, channel: UInt16, on line: inout LyingLine
  ) throws(WireError) {
    switch method {
    case .ack(let tag, let multiple):
      for (number, content) in line.answer(tag, multiple: multiple) {
        try confirm(number, content, channel: channel, on: &line)
      }
    case .nack(let tag, let multiple, let requeue):
      for (number, _) in line.answer(tag, multiple: multiple) {
        try line.tellClient(
          .nack(deliveryTag: number, multiple: false, requeue: requeue), channel: channel)
      }
    default: try line.tellClient(method, channel: channel)
    }
  }

  private mutating func confirm(
    _ number: UInt64, _ content: Content, channel: UInt16, on line: inout LyingLine
  ) throws(WireError) {
    if lies(.neverConfirms) { return }
    let ack = BasicMethod.ack(deliveryTag: number, multiple: false)
    if case .publish(let exchange, let key, _, _) = content.method, lies(.returnsAndKeeps) {
      let arguments = ReturnArguments(exchange: exchange, routingKey: key)
      try line.tellClient(
        Content(
          method: .return(arguments), properties: content.properties, body: content.body),
        channel: channel)
    }
    if lies(.refusesAndConfirms) {
      try line.tellClient(
        .nack(deliveryTag: number, multiple: false, requeue: false), channel: channel)
    }
    try line.tellClient(ack, channel: channel)
    if lies(.confirmsTwice) { try line.tellClient(ack, channel: channel) }
    if lies(.confirmsUnknown) {
      try line.tellClient(
        .ack(deliveryTag: number + 1_000_000, multiple: false), channel: channel)
    }
  }
}
