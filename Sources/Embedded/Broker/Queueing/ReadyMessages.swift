import DequeModule
import Environment

/// What waits in a queue: first what came back to its head, then the rest in order.
struct ReadyMessages: Sendable {
  private(set) var returned: Deque<QueuedMessage> = []
  private(set) var arrived: Deque<QueuedMessage> = []
  private(set) var size = ByteCount()

  init() {}

  /// What waited when a snapshot was made.
  init(returned: [QueuedMessage], arrived: [QueuedMessage]) {
    self.returned = Deque(returned)
    self.arrived = Deque(arrived)
    size = ByteCount(of: returned + arrived)
  }

  var isEmpty: Bool { arrived.isEmpty && returned.isEmpty }
  var count: Int { returned.count + arrived.count }
  var first: QueuedMessage? { returned.first ?? arrived.first }
  /// The bytes of all payloads.
  var bytes: Int { size.payloads }

  /// Starts or stops counting bodies in `size`.
  mutating func countBodies(_ isCounting: Bool) {
    guard isCounting != size.countsBodies else { return }
    size = ByteCount(of: Array(returned) + Array(arrived), countsBodies: isCounting)
  }

  /// To the tail.
  mutating func append(_ message: QueuedMessage) {
    size.add(message)
    arrived.append(message)
  }

  /// To the head, behind those that came back before.
  mutating func putBack(_ message: QueuedMessage) {
    size.add(message)
    returned.append(message)
  }

  /// To the place that its number gives it among those that arrived.
  mutating func restore(_ message: QueuedMessage) {
    size.add(message)
    let place = arrived.firstPlace { $0.number < message.number }
    arrived.insert(message, at: place)
  }

  mutating func popFirst() -> QueuedMessage? {
    guard let message = returned.popFirst() ?? arrived.popFirst() else { return nil }
    size.remove(message)
    return message
  }
}
