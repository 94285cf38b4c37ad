/// Messages that somebody has and has not settled yet, under numbers that are never used twice.
struct HeldMessages: Sendable {
  private var messages = NumberedDeque<QueuedMessage>()
  /// The bytes of their payloads.
  private(set) var bytes = 0
  /// The number of the next one.
  private(set) var nextNumber: UInt64 = 1

  init() {}

  /// What was held when a snapshot was made.
  init(_ deliveries: [Delivery], nextNumber: UInt64) {
    for delivery in deliveries { messages.put(delivery.message, at: delivery.number) }
    bytes = deliveries.reduce(0) { $0 + $1.message.payload.count }
    self.nextNumber = nextNumber
  }

  /// How many messages are held.
  var count: Int { messages.count }

  /// Takes one more.
  mutating func append(_ message: QueuedMessage) -> Delivery {
    defer { nextNumber += 1 }
    messages.put(message, at: nextNumber)
    bytes += message.payload.count
    return Delivery(number: nextNumber, message: message)
  }

  /// All that is held from `first` on, at most `limit` of it.
  func deliveries(from first: UInt64 = 0, limit: Int = .max) -> [Delivery] {
    messages.elements(from: first).prefix(limit).map {
      Delivery(number: $0.number, message: $0.element)
    }
  }

  /// Forgets those with the numbers of a range, and says how many they were.
  mutating func settle(_ numbers: ClosedRange<UInt64>) -> Int {
    let before = count
    var settled = 0
    messages.remove(numbers) { settled += $0.payload.count }
    bytes -= settled
    return before - count
  }

  /// Takes out those with the numbers of a range, in order.
  mutating func take(_ numbers: ClosedRange<UInt64>) -> [QueuedMessage] {
    var taken: [QueuedMessage] = []
    messages.remove(numbers) { taken.append($0) }
    bytes -= taken.reduce(0) { $0 + $1.payload.count }
    return taken
  }
}
