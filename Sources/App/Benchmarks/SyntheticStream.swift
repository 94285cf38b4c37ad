import Environment
import Operations

extension History {
  /// A correct history of a stream with about as many events. Clients of even number publish, and
  /// the others read; the last reads in the drain.
  var asStream: History {
    var stream = History(header: header, events: Array(events.prefix(header.clients.count)))
    stream.header.queues[0].kind = .stream
    let (queue, pairs) = (header.queues[0].id, UInt32(header.clients.count / 2))
    var operations: UInt32 = 0
    func add(_ event: Event) {
      stream.events.append(TimedEvent(at: Instant(nanoseconds: Int64(stream.events.count)), event))
    }
    func perform(_ action: Action, by client: ClientID, _ answer: Answer) {
      let id = OperationID(operations)
      operations += 1
      add(.invoked(Invocation(operation: id, client: client, queue: queue, action: action)))
      add(.completed(id, .ok(answer)))
    }
    func message(_ offset: UInt32) -> MessageID {
      MessageID(client: ClientID(offset % pairs * 2), sequence: offset / pairs)
    }
    func read(_ offset: UInt32, by pair: UInt32) {
      if offset == 0 { perform(.consume(prefetch: 0), by: ClientID(pair * 2 + 1), .accepted) }
      var receipt = Receipt(
        session: SessionID(pair * 2 + 1), tag: UInt64(offset + 1), message: message(offset),
        redelivered: false)
      receipt.offset = Int(offset)
      add(.delivered(Delivery(queue: queue, receipt: receipt)))
    }
    let last = UInt32(events.count) / (pairs + 2)
    for offset in 0...last {
      if offset == last { add(.phase(.drain)) }
      perform(.publish(message(offset)), by: message(offset).client, .confirmed)
      for pair in 0..<pairs - 1 { read(offset, by: pair) }
    }
    for offset in 0...last { read(offset, by: pairs - 1) }
    add(.phase(.done))
    return stream
  }
}
