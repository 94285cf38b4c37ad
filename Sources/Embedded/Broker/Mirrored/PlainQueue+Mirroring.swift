import DequeModule
import Environment
import Mirroring

/// A change of a master's contents, for its mirrors.
enum MasterChange: Hashable, Sendable {
  case enqueued(QueuedMessage, SessionID, sequence: UInt64)
  case removed(QueuedMessage)
}

extension PlainQueue {
  /// The ready and the unacknowledged messages, in queue order.
  var mirroredMessages: [MirroredMessage] {
    var messages = Array(ready.returned) + Array(ready.arrived)
    for member in consumers.members { messages += member.held.deliveries().map(\.message) }
    messages.sort { $0.number < $1.number }
    return messages.map { MirroredMessage($0) }
  }

  /// The queue of a new master. Any of its messages may have been delivered before.
  init(settings: PlainSettings, limits: QueueLimits, promoted messages: [MirroredMessage]) {
    self.init(settings: settings, limits: limits)
    isMirrored = true
    load(messages)
  }

  /// Adds messages that an earlier process or master may have delivered.
  mutating func load(_ messages: some Sequence<MirroredMessage>) {
    for stored in messages {
      var message = QueuedMessage(
        payload: stored.payload, number: stored.number, expiry: Instant(nanoseconds: stored.expiry))
      message.returns = 1
      message.isRecorded = stored.isPersistent
      ready.append(message)
      nextNumber = stored.number + 1
    }
  }
}

extension MirroredMessage {
  init(_ message: QueuedMessage) {
    self.init(
      number: message.number, expiry: message.expiry.nanoseconds,
      isPersistent: message.isRecorded, payload: message.payload)
  }

  init(_ record: RecoveredGroup.Record) {
    self.init(
      number: record.index, expiry: Int64(bitPattern: record.tag), isPersistent: true,
      payload: record.payload)
  }
}

extension PublishID {
  init(_ session: SessionID, number: UInt64) {
    self.init(channel: session.number, node: session.node, number: number)
  }

  var session: SessionID { SessionID(node: node, number: channel) }
}
