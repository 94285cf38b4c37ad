import Broker
import DequeModule

/// The size of some messages, in both ways that a length limit can count it.
struct ModelSize {
  private var payloads = 0
  private var bodies = 0

  mutating func add(_ message: QueuedMessage, times factor: Int = 1) {
    payloads += factor * message.payload.count
    bodies += factor * QueueContents.bodySize(of: message)
  }

  func bytes(under limits: QueueLimits) -> Int { limits.countsBodiesOnly ? bodies : payloads }
}

/// The ready messages of a `QueueModel`, in delivery order.
struct ModelBacklog {
  /// Where a message joins the backlog.
  enum Position {
    case tail
    /// Ahead of all messages but those that were requeued this way before.
    case head
    /// In publish order.
    case original
  }

  private var messages: Deque<QueuedMessage> = []
  private var requeuedAtHead = 0
  private(set) var size = ModelSize()

  var count: Int { messages.count }
  var first: QueuedMessage? { messages.first }
  var all: [QueuedMessage] { Array(messages) }

  mutating func insert(_ message: QueuedMessage, at position: Position) {
    size.add(message)
    switch position {
    case .tail: messages.append(message)
    case .head:
      messages.insert(message, at: requeuedAtHead)
      requeuedAtHead += 1
    case .original:
      let place = messages.firstIndex { $0.number > message.number } ?? messages.count
      messages.insert(message, at: place)
    }
  }

  mutating func popFirst() -> QueuedMessage? {
    guard let message = messages.popFirst() else { return nil }
    requeuedAtHead = max(0, requeuedAtHead - 1)
    size.add(message, times: -1)
    return message
  }
}
