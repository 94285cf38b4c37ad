import AMQP

extension LyingBroker {
  /// Takes a content of the broker: a pushed message, the answer to a get, or a return.
  mutating func deliver(
    _ content: Content, channel: UInt16, on connection: Int, _ line: inout LyingLine
  ) throws(WireError) {
    switch content.method {
    case .deliver(let arguments):
      try push(
        content, as: arguments.deliveryTag, channel: channel, on: connection, &line)
    case .getOk(let arguments):
      try answer(content, as: arguments.deliveryTag, channel: channel, on: &line)
    default: try line.tellClient(content, channel: channel)
    }
  }

  private mutating func push(
    _ content: Content, as tag: UInt64, channel: UInt16, on connection: Int,
    _ line: inout LyingLine
  ) throws(WireError) {
    if let (before, brokersTag) = line.detained {
      line.detained = nil
      try hand(content, as: tag, channel: channel, to: &line)
      return try hand(before, as: brokersTag, channel: channel, to: &line)
    }
    if lies(.swallowsDelivery) {
      return try line.tellBroker(.ack(deliveryTag: tag, multiple: false), channel: channel)
    }
    // Who has no room for a second message would wait for it for ever.
    if !line.held.isEmpty, lies(.reorders) {
      line.detained = (content, tag)
      return
    }
    if lies(.breaksFrame) { line.tellClientNonsense() }
    if lies(.usesClosedChannel) { try line.tellClient(.getEmpty, channel: channel + 1) }
    try hand(changed(content), as: tag, channel: channel, to: &line)
    if lies(.duplicates) { try hand(content, as: nil, channel: channel, to: &line) }
    if lies(.invents) { try hand(content.neverPublished, as: nil, channel: channel, to: &line) }
    if lies(.inventsForeign) { try hand(content.foreign, as: nil, channel: channel, to: &line) }
    try share(content, channel: channel, from: connection)
  }

  /// Delivers the message to another consumer as well.
  private mutating func share(
    _ content: Content, channel: UInt16, from connection: Int
  ) throws(WireError) {
    guard lie == .sharesHeld,
      let other = lines.indices.first(where: { $0 != connection && lines[$0]?.isConsuming == true }
      ),
      var line = lines[other], lies(.sharesHeld)
    else { return }
    try hand(content.flagged(true), as: nil, channel: channel, to: &line)
    lines[other] = line
  }

  private mutating func answer(
    _ content: Content, as tag: UInt64, channel: UInt16, on line: inout LyingLine
  ) throws(WireError) {
    if line.isSwapping {
      line.isSwapping = false
      return try hand(content, as: tag, channel: channel, to: &line)
    }
    if lies(.emptyWhileReady) {
      try line.tellBroker(.nack(deliveryTag: tag, multiple: false, requeue: true), channel: channel)
      return try line.tellClient(.getEmpty, channel: channel)
    }
    if case .getOk(let arguments) = content.method, arguments.messageCount > 0, lies(.swapsGets) {
      line.kept = (content, tag)
      line.isSwapping = true
      return try line.tellBroker(
        .get(queue: arguments.routingKey, noAck: false), channel: channel)
    }
    try hand(changed(content), as: tag, channel: channel, to: &line)
  }

  /// Tells a client of a message with the next tag; the broker knows it by `brokersTag`.
  mutating func hand(
    _ content: Content, as brokersTag: UInt64?, channel: UInt16, to line: inout LyingLine
  ) throws(WireError) {
    var tag = line.lastTag + 1
    if line.lastTag > 1, lies(.repeatsTag) { tag = line.lastTag }
    if line.lastTag > 1, lies(.fallingTag) { tag = line.lastTag - 1 }
    if lies(.zeroTag) { tag = 0 }
    line.lastTag = max(line.lastTag, tag)
    line.held.append(LyingLine.Held(tag: tag, brokersTag: brokersTag, content: content))
    try line.tellClient(content.tagged(tag), channel: channel)
  }

  /// The message as it is handed on.
  private mutating func changed(_ content: Content) -> Content {
    var content = content
    if !content.body.isEmpty, lies(.corruptsBody) { content.body[content.body.count - 1] ^= 0x40 }
    if lies(.cutsBody) { content.body.removeLast(min(1, content.body.count)) }
    if lies(.extendsBody) { content.body.append(0) }
    if lies(.changesMode) { content.properties.deliveryMode = 1 }
    if let offset = content.properties.headers?["x-stream-offset"]?.integer, offset > 0,
      lies(.shiftsOffset)
    {
      content.properties.headers?["x-stream-offset"] = .int64(offset - 1)
    }
    if lies(.dropsHeaders) { content.properties.headers = nil }
    if lies(.swapsIdentifier) { content.properties.messageID = "0.0.0" }
    if content.isFlagged, lies(.unflagsReturned) { content = content.flagged(false) }
    if lies(.flagsEverything) { content = content.flagged(true) }
    if case .deliver(var arguments) = content.method, lies(.addressesStranger) {
      arguments.consumerTag = "nobody"
      content.method = .deliver(arguments)
    }
    return content
  }
}

extension Content {
  /// Whether the broker says that it may have delivered it before.
  var isFlagged: Bool {
    switch method {
    case .deliver(let arguments): arguments.redelivered
    case .getOk(let arguments): arguments.redelivered
    default: false
    }
  }

  /// The same with another flag.
  func flagged(_ redelivered: Bool) -> Content {
    var content = self
    switch method {
    case .deliver(var arguments):
      arguments.redelivered = redelivered
      content.method = .deliver(arguments)
    case .getOk(var arguments):
      arguments.redelivered = redelivered
      content.method = .getOk(arguments)
    default: break
    }
    return content
  }

  /// The same with another tag.
  func tagged(_ tag: UInt64) -> Content {
    var content = self
    switch method {
    case .deliver(var arguments):
      arguments.deliveryTag = tag
      content.method = .deliver(arguments)
    case .getOk(var arguments):
      arguments.deliveryTag = tag
      content.method = .getOk(arguments)
    default: break
    }
    return content
  }

  /// A message like this one of the same run, which nobody has published.
  fileprivate var neverPublished: Content {
    InventedMessage(like: self)?.content ?? foreign
  }

  /// A message that is none of the run's.
  fileprivate var foreign: Content {
    var content = self
    content.body = Array("nobody's message".utf8)
    return content
  }
}
