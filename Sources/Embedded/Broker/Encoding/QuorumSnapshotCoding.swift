import AMQP
import DequeModule
import Environment

/// The state of a quorum queue as bytes.
extension QuorumSnapshot {
  var bytes: [UInt8] {
    var writer = WireWriter()
    writer.flag(settings.hasSingleActiveConsumer)
    writer.count(settings.defaultDeliveryLimit)
    writer.limits(limits)
    writer.instant(now)
    writer.instant(lastUse)
    writer.longLong(nextNumber)
    writer.list(returned) { $0.queued($1) }
    writer.list(arrived) { $0.queued($1) }
    writer.list(sessions) { writer, session in
      writer.session(session.id)
      writer.longLong(session.nextPublish)
      writer.long(session.nextConsumer)
    }
    writer.list(members) { $0.member($1) }
    writer.list(lines) { writer, line in
      writer.long(UInt32(bitPattern: line.priority))
      writer.list(line.consumers) { $0.consumer($1) }
    }
    writer.longLong(nextRank)
    writer.list(active.map { [$0] } ?? []) { $0.consumer($1) }
    writer.flag(isRefusing)
    writer.list(deadLetters) { $0.delivery($1) }
    writer.longLong(nextDeadLetter)
    writer.longLong(lastForwarded)
    if activatesByPriority { writer.octet(1) }
    return writer.take()
  }

  /// The state in some bytes; nil if there is none.
  init?(_ bytes: [UInt8]) {
    var reader = WireReader(bytes)
    guard let snapshot = try? reader.snapshot(), reader.remaining == 0 else { return nil }
    self = snapshot
  }

  /// Loses what consumers hold, for a planted mistake.
  mutating func forgetHeld() {
    for place in members.indices { members[place].held = [] }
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

  fileprivate mutating func member(_ member: QuorumSnapshot.Member) {
    consumer(member.id)
    long(UInt32(bitPattern: member.priority))
    long(member.prefetch)
    octet(member.status.rawValue)
    longLong(member.rank)
    list(member.held) { $0.delivery($1) }
    longLong(member.nextDelivery)
  }
}

extension WireReader {
  fileprivate mutating func queued() throws(WireError) -> QueuedMessage {
    var message = try QueuedMessage(payload: longString(), number: longLong(), expiry: instant())
    message.returns = try long()
    message.dropReason = DropReason(rawValue: try octet())
    return message
  }

  fileprivate mutating func delivery() throws(WireError) -> Delivery {
    try Delivery(number: longLong(), message: queued())
  }

  fileprivate mutating func member() throws(WireError) -> QuorumSnapshot.Member {
    let id = try consumer()
    let priority = Int32(bitPattern: try long())
    let prefetch = try long()
    guard let status = Subscriber.Status(rawValue: try octet()) else { throw .truncated }
    let rank = try longLong()
    let held = try list { (reader) throws(WireError) in try reader.delivery() }
    return QuorumSnapshot.Member(
      id: id, priority: priority, prefetch: prefetch, status: status, rank: rank, held: held,
      nextDelivery: try longLong())
  }

  fileprivate mutating func snapshot() throws(WireError) -> QuorumSnapshot {
    var settings = QuorumSettings()
    settings.hasSingleActiveConsumer = try flag()
    settings.defaultDeliveryLimit = try count()
    var snapshot = try QuorumSnapshot(
      settings: settings, limits: limits(), now: instant(), lastUse: instant(),
      nextNumber: longLong(),
      returned: list { (reader) throws(WireError) in try reader.queued() },
      arrived: list { (reader) throws(WireError) in try reader.queued() },
      sessions: list { (reader) throws(WireError) in try reader.quorumSession() },
      members: list { (reader) throws(WireError) in try reader.member() },
      lines: list { (reader) throws(WireError) in try reader.line() },
      nextRank: longLong(),
      active: list { (reader) throws(WireError) in try reader.consumer() }.first,
      isRefusing: flag(),
      deadLetters: list { (reader) throws(WireError) in try reader.delivery() },
      nextDeadLetter: longLong(), lastForwarded: longLong())
    // Only a queue that activates by priority writes a further byte.
    if remaining > 0 {
      guard try octet() == 1 else { throw .truncated }
      snapshot.activatesByPriority = true
    }
    return snapshot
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
