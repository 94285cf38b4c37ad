import Environment
import Harness
package import Operations

/// Where a client is in a stream.
///
/// AMQP does not tell a reader where a log ends. So each publisher appends an end marker in the
/// drain, and a reader that reaches one has passed everything that was confirmed before.
struct StreamCursor: Sendable {
  /// The offset after the last one that a reader received.
  var next = 0
  /// The lowest offset at which it received an end marker.
  var end: Int?
  private var attachments = 0

  /// The sequence number from which a publisher's messages are end markers.
  var firstMarker: UInt32?
  var isMarkerConfirmed = false
  var nextMarker = Instant.zero

  /// The offset of the next subscription. Every second one goes back a little, as a reader does
  /// that stores its offset only now and then.
  mutating func attach() -> Int {
    attachments += 1
    return max(0, next - (attachments.isMultiple(of: 2) ? 0 : attachments % 10))
  }
}

/// A client that the drain of a stream waits for.
package struct StreamLaggard: Hashable, Sendable {
  package var node: NodeID
  /// How many messages it has yet to read or publish; at least one.
  package var remaining: Int
  package var text: String
}

extension Interpreter {
  func laggards(of queue: QueueID) -> [StreamLaggard] {
    let own = clients.filter { $0.description.queue == queue }
    let end = own.compactMap { $0.stream?.end }.min()
    let length = end ?? progress.queues[Int(queue.rawValue)].confirmed
    return own.compactMap { client in
      guard let cursor = client.stream, !cursor.isMarkerConfirmed, cursor.end == nil,
        cursor.next <= end ?? .max
      else { return nil }
      let name = "\(client.description.id) on \(client.node)"
      return StreamLaggard(
        node: client.node, remaining: client.isPublisher ? 1 : max(1, length - cursor.next),
        text: client.isPublisher
          ? "publisher \(name) gets no confirm"
          : "reader \(name) is \(client.consumer == .consuming ? "" : "not ")subscribed and "
            + "waits for offset \(cursor.next)"
      )
    }
  }

  /// Appends a marker every second, until one is confirmed and one has been read.
  mutating func publishMarker(_ index: Int, at now: Instant, into actions: inout [Action])
    -> Instant?
  {
    let queue = clients[index].description.queue
    guard let cursor = clients[index].stream, clients[index].session != nil,
      !cursor.isMarkerConfirmed
        || !clients.contains(where: { $0.description.queue == queue && $0.stream?.end != nil })
    else { return nil }
    guard now >= cursor.nextMarker else { return cursor.nextMarker }
    let first = cursor.firstMarker ?? clients[index].published
    clients[index].stream?.firstMarker = first
    clients[index].stream?.nextMarker = now + .seconds(1)
    perform(.publish(bytes: MessageBody.minimumBytes), by: index, due: nil, at: now, into: &actions)
    return now + .seconds(1)
  }

  mutating func noteRead(of message: MessageID, at offset: Int, by index: Int) {
    clients[index].stream?.next = min(offset, Int(UInt32.max)) + 1
    let publisher = Int(message.client.rawValue)
    guard publisher < clients.count, let first = clients[publisher].stream?.firstMarker,
      message.sequence >= first, clients[index].stream?.end == nil
    else { return }
    clients[index].stream?.end = offset
  }
}
