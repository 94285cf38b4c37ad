import AMQP

extension LyingBroker {
  /// Takes what a client says of deliveries, and its questions.
  mutating func hear(
    client method: BasicMethod, channel: UInt16, on line: inout LyingLine
  ) throws(WireError) {
    switch method {
    case .ack(let tag, let multiple):
      for held in line.settle(tag, multiple: multiple) {
        try acknowledge(held, channel: channel, on: &line)
      }
    case .nack(let tag, let multiple, let requeue):
      for held in line.settle(tag, multiple: multiple) {
        try giveBack(held, requeue: requeue, channel: channel, on: &line)
      }
    case .reject(let tag, let requeue):
      for held in line.settle(tag, multiple: false) {
        try giveBack(held, requeue: requeue, channel: channel, on: &line)
      }
    case .qos(let size, let count, let isGlobal):
      let most = lies(.exceedsPrefetch) ? count + 5 : count
      try line.tellBroker(
        .qos(prefetchSize: size, prefetchCount: most, global: isGlobal), channel: channel)
    case .consume:
      line.isConsuming = true
      try line.tellBroker(method, channel: channel)
    case .get: try get(method, channel: channel, on: &line)
    default: try line.tellBroker(method, channel: channel)
    }
  }

  private mutating func acknowledge(
    _ held: LyingLine.Held, channel: UInt16, on line: inout LyingLine
  ) throws(WireError) {
    if line.isConsuming, lies(.resurrects) {
      try hand(held.content.flagged(true), as: nil, channel: channel, to: &line)
    }
    guard let tag = held.brokersTag else { return }
    if lies(.ignoresAcks) { return }
    let isTakenAsNack = lies(.takesAckAsNack)
    try line.tellBroker(
      isTakenAsNack
        ? .nack(deliveryTag: tag, multiple: false, requeue: true)
        : .ack(deliveryTag: tag, multiple: false), channel: channel)
  }

  private mutating func giveBack(
    _ held: LyingLine.Held, requeue: Bool, channel: UInt16, on line: inout LyingLine
  ) throws(WireError) {
    guard let tag = held.brokersTag else { return }
    if lies(requeue ? .forgetsRequeued : .forgetsDeadLetter) {
      return try line.tellBroker(.ack(deliveryTag: tag, multiple: false), channel: channel)
    }
    try line.tellBroker(
      .nack(deliveryTag: tag, multiple: false, requeue: requeue), channel: channel)
  }

  private mutating func get(
    _ method: BasicMethod, channel: UInt16, on line: inout LyingLine
  ) throws(WireError) {
    if let (content, tag) = line.kept, !line.isSwapping {
      line.kept = nil
      return try hand(content, as: tag, channel: channel, to: &line)
    }
    try line.tellBroker(method, channel: channel)
  }
}
