import DequeModule

/// What waits in a queue: first what came back to its head, then the rest in order.
struct ReadyMessages: Sendable {
  private(set) var returned: Deque<QueuedMessage> = []
  private(set) var arrived: Deque<QueuedMessage> = []
  /// The bytes of all payloads.
  private(set) var bytes = 0

  init() {}

  /// What waited when a snapshot was made.
  init(returned: [QueuedMessage], arrived: [QueuedMessage]) {
    self.returned = Deque(returned)
    self.arrived = Deque(arrived)
    bytes = (returned + arrived).reduce(0) { $0 + $1.payload.count }
  }

  var isEmpty: Bool { arrived.isEmpty && returned.isEmpty }
  var count: Int { returned.count + arrived.count }
  var first: QueuedMessage? { returned.first ?? arrived.first }

  /// To the tail.
  mutating func append(_ message: QueuedMessage) {
    bytes += message.payload.count
    arrived.append(message)
  }

  /// To the head, behind those that came back before.
  mutating func putBack(_ message: QueuedMessage) {
    bytes += message.payload.count
    returned.append(message)
  }

  /// To the place that its number gives it among those that arrived.
  mutating func restore(_ message: QueuedMessage) {
    bytes += message.payload.count
    let place = arrived.firstPlace { $0.number < message.number }
    arrived.insert(message, at: place)
  }

  mutating func popFirst() -> QueuedMessage? {
    guard let message = returned.popFirst() ?? arrived.popFirst() else { return nil }
    bytes -= message.payload.count
    return message
  }
}
