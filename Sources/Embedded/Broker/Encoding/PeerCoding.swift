import AMQP

extension WireWriter {
  mutating func place(_ place: FilePlace) {
    long(place.file)
    longLong(UInt64(place.offset))
  }

  mutating func peer(_ message: PeerMessage) {
    switch message {
    case .hello(let hello):
      octet(0)
      self.hello(hello)
    case .verdict(let replica, let isTrusted):
      octet(1)
      longLong(replica)
      flag(isTrusted)
    case .raft(let group, let message):
      octet(2)
      long(group)
      raft(message)
    case .catalogueApplied(let index):
      octet(3)
      longLong(index)
    case .change(let bytes):
      octet(4)
      longString(bytes)
    case .leads(let queue, let term, let isLeading):
      octet(5)
      long(queue)
      longLong(term)
      flag(isLeading)
    case .order(let queue, let bytes):
      octet(6)
      long(queue)
      longString(bytes)
    case .event(let queue, let event):
      octet(7)
      long(queue)
      self.event(event)
    case .recall(let queue, let id, let first):
      octet(8)
      long(queue)
      consumer(id)
      longLong(first)
    case .count(let queue, let question):
      octet(9)
      long(queue)
      longLong(question)
    case .counted(let question, let messages, let consumers):
      octet(10)
      longLong(question)
      long(messages)
      long(consumers)
    case .handOver(let queue, let node):
      octet(11)
      long(queue)
      long(node)
    case .mirror(let queue, let message):
      octet(15)
      mirrorMessage(message, of: queue)
    case .short(let shortage):
      octet(12)
      octet(shortage?.rawValue ?? 0)
    case .drained(let isDrained): octet(isDrained ? 32 : 33)
    case .partition(let message):
      octet(31)
      partition(message)
    case .delete(let request):
      octet(13)
      conditionalDelete(request)
    case .deleteResult(let id, let outcome, let messages):
      octet(14)
      longLong(id)
      octet(outcome.rawValue)
      long(messages)
    }
  }

  private mutating func hello(_ hello: PeerHello) {
    longLong(hello.replica)
    longLong(hello.life)
    flag(hello.isBlank)
    place(hello.end)
  }

  private mutating func conditionalDelete(_ request: ConditionalDelete) {
    longLong(request.id)
    long(request.queue)
    flag(request.ifEmpty)
    flag(request.ifUnused)
  }

  private mutating func handed(_ message: HandedMessage) {
    longLong(message.number)
    long(message.returns)
    longString(message.payload)
  }

  private mutating func event(_ event: SessionEvent) {
    switch event {
    case .applied(let id, let numbers):
      octet(0)
      session(id)
      range(numbers)
    case .refused(let id, let number):
      octet(1)
      session(id)
      longLong(number)
    case .resend(let id):
      octet(2)
      session(id)
    case .consuming(let id):
      octet(3)
      consumer(id)
    case .deliver(let id, let message):
      octet(4)
      consumer(id)
      handed(message)
    case .held(let id, let messages):
      octet(5)
      consumer(id)
      list(messages) { $0.handed($1) }
    case .got(let id, let message, let remaining):
      octet(6)
      consumer(id)
      long(remaining)
      list(message.map { [$0] } ?? []) { $0.handed($1) }
    case .getRefused(let id):
      octet(7)
      consumer(id)
    case .purged(let id, let count):
      octet(8)
      session(id)
      long(count)
    case .accepts(let id, let isAccepting):
      octet(9)
      session(id)
      flag(isAccepting)
    case .consumeRefused(let id):
      octet(10)
      consumer(id)
    case .unknown(let id):
      octet(11)
      session(id)
    }
  }
}

extension WireReader {
  mutating func place() throws(WireError) -> FilePlace {
    try FilePlace(file: long(), offset: Int(truncatingIfNeeded: longLong()))
  }

  mutating func peer() throws(WireError) -> PeerMessage {
    switch try octet() {
    case 0:
      return try .hello(
        PeerHello(replica: longLong(), life: longLong(), isBlank: flag(), end: place()))
    case 1: return try .verdict(replica: longLong(), isTrusted: flag())
    case 2: return try .raft(group: long(), raft())
    case 3: return .catalogueApplied(try longLong())
    case 4: return .change(try longString())
    case 5: return try .leads(queue: long(), term: longLong(), flag())
    case 6: return try .order(queue: long(), longString())
    case 7: return try .event(queue: long(), event())
    case 8: return try .recall(queue: long(), consumer(), from: longLong())
    case 9: return try .count(queue: long(), question: longLong())
    case 10: return try .counted(question: longLong(), messages: long(), consumers: long())
    case 11: return try .handOver(queue: long(), to: long())
    case 15: return try .mirror(queue: long(), mirrorMessage())
    case 12: return .short(Shortage(rawValue: try octet()))
    case 13:
      return try .delete(
        ConditionalDelete(id: longLong(), queue: long(), ifEmpty: flag(), ifUnused: flag()))
    case 14:
      let id = try longLong()
      guard let outcome = ConditionalDelete.Outcome(rawValue: try octet()) else { throw .truncated }
      return .deleteResult(request: id, outcome, messages: try long())
    case 32: return .drained(true)
    case 33: return .drained(false)
    case 31: return .partition(try partition())
    case let kind: throw .unknownFieldType(kind)
    }
  }

  private mutating func handed() throws(WireError) -> HandedMessage {
    try HandedMessage(number: longLong(), returns: long(), payload: longString())
  }

  private mutating func event() throws(WireError) -> SessionEvent {
    switch try octet() {
    case 0: return try .applied(session(), range())
    case 1: return try .refused(session(), longLong())
    case 2: return .resend(try session())
    case 3: return .consuming(try consumer())
    case 4: return try .deliver(consumer(), handed())
    case 5: return try .held(consumer(), list { (reader) throws(WireError) in try reader.handed() })
    case 6:
      let id = try consumer()
      let remaining = try long()
      let messages = try list { (reader) throws(WireError) in try reader.handed() }
      return .got(id, messages.first, remaining: remaining)
    case 7: return .getRefused(try consumer())
    case 8: return try .purged(session(), count: long())
    case 9: return try .accepts(session(), flag())
    case 10: return .consumeRefused(try consumer())
    case 11: return .unknown(try session())
    case let kind: throw .unknownFieldType(kind)
    }
  }
}
