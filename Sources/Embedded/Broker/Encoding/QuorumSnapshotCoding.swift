import AMQP
import DequeModule
import Environment

/// The state of a quorum queue as bytes.
extension QuorumQueue {
  /// About how many bytes the messages take in a snapshot.
  var snapshotSize: Int { bytes + 33 * (readyCount + heldCount + deadLetterCount) }

  /// The present state, which replaces the log up to here. Only a planted bug omits what is held.
  package func snapshot(includesHeld: Bool = true) -> [UInt8] {
    var writer = WireWriter()
    writer.flag(settings.hasSingleActiveConsumer)
    writer.count(settings.defaultDeliveryLimit)
    writer.limits(limits)
    writer.instant(now)
    writer.instant(lastUse)
    writer.longLong(nextNumber)
    writer.list(ready.returned) { $0.queued($1) }
    writer.list(ready.arrived) { $0.queued($1) }
    writer.list(sessions) { writer, session in
      writer.session(session.id)
      writer.longLong(session.nextPublish)
      writer.long(session.nextConsumer)
    }
    writer.list(consumers.members) { $0.member($1, includesHeld: includesHeld) }
    writer.list(consumers.lines.filter { !$0.consumers.isEmpty }) { writer, line in
      writer.long(UInt32(bitPattern: line.priority))
      writer.list(line.consumers) { $0.consumer($1) }
    }
    writer.longLong(consumers.nextRank)
    writer.list(consumers.active.map { [$0] } ?? []) { $0.consumer($1) }
    writer.flag(isRefusing)
    writer.list(deadLetters.deliveries()) { $0.delivery($1) }
    writer.longLong(deadLetters.nextNumber)
    writer.longLong(lastForwarded)
    if consumers.activatesByPriority { writer.octet(1) }
    return writer.take()
  }

  /// The queue of a snapshot, which continues exactly as the original; nil if it is damaged.
  package init?(snapshot: [UInt8]) {
    var reader = WireReader(snapshot)
    guard let queue = try? reader.quorumQueue(), reader.remaining == 0 else { return nil }
    self = queue
    for index in consumers.members.indices {
      let isInLine = consumers.canTake(consumers.members[index])
      consumers.members[index].isInLine = isInLine
    }
    forwardedCount = deadLetters.deliveries().count { $0.number <= queue.lastForwarded }
  }
}

extension WireWriter {
  fileprivate mutating func queued(_ message: QueuedMessage) {
    longString(message.payload)
    longLong(message.number)
    instant(message.expiry)
    long(message.returns)
    octet(message.dropReason.map { $0.rawValue } ?? .max)
  }

  fileprivate mutating func delivery(_ delivery: Delivery) {
    longLong(delivery.number)
    queued(delivery.message)
  }

  fileprivate mutating func member(_ member: Subscriber, includesHeld: Bool) {
    consumer(member.id)
    long(UInt32(bitPattern: member.priority))
    long(member.prefetch)
    octet(member.status.rawValue)
    longLong(member.rank)
    list(includesHeld ? member.held.deliveries() : []) { $0.delivery($1) }
    longLong(member.held.nextNumber)
  }
}

extension WireReader {
  fileprivate mutating func queued() throws(WireError) -> QueuedMessage {
    var message = try QueuedMessage(payload: longString(), number: longLong(), expiry: instant())
    message.returns = try long()
    message.dropReason = DropReason(rawValue: try octet())
    return message
  }

  private mutating func held() throws(WireError) -> HeldMessages {
    let deliveries = try list { (reader) throws(WireError) in
      try Delivery(number: reader.longLong(), message: reader.queued())
    }
    return HeldMessages(deliveries, nextNumber: try longLong())
  }

  private mutating func member() throws(WireError) -> Subscriber {
    let id = try consumer()
    let priority = Int32(bitPattern: try long())
    let prefetch = try long()
    guard let status = Subscriber.Status(rawValue: try octet()) else { throw .truncated }
    return try Subscriber(
      id: id, priority: priority, prefetch: prefetch, status: status, rank: longLong(), held: held()
    )
  }

  fileprivate mutating func quorumQueue() throws(WireError) -> QuorumQueue {
    var settings = QuorumSettings()
    settings.hasSingleActiveConsumer = try flag()
    settings.defaultDeliveryLimit = try count()
    var queue = QuorumQueue(settings: settings, limits: try limits())
    queue.now = try instant()
    queue.lastUse = try instant()
    queue.nextNumber = try longLong()
    queue.ready = try ReadyMessages(
      returned: list { (reader) throws(WireError) in try reader.queued() },
      arrived: list { (reader) throws(WireError) in try reader.queued() })
    queue.sessions = try list { (reader) throws(WireError) in try reader.quorumSession() }
    queue.consumers.members = try list { (reader) throws(WireError) in try reader.member() }
    queue.consumers.lines = try list { (reader) throws(WireError) in try reader.line() }
    queue.consumers.nextRank = try longLong()
    queue.consumers.active = try list { (reader) throws(WireError) in try reader.consumer() }.first
    queue.isRefusing = try flag()
    queue.deadLetters = try held()
    queue.lastForwarded = try longLong()
    // Only a queue that activates by priority writes a further byte.
    if remaining > 0 {
      guard try octet() == 1 else { throw .truncated }
      queue.consumers.activatesByPriority = true
    }
    return queue
  }

  private mutating func quorumSession() throws(WireError) -> QuorumSession {
    try QuorumSession(id: session(), nextPublish: longLong(), nextConsumer: long())
  }

  private mutating func line() throws(WireError) -> ServiceLine {
    try ServiceLine(
      priority: Int32(bitPattern: long()),
      consumers: Deque(list { (reader) throws(WireError) in try reader.consumer() }))
  }
}
