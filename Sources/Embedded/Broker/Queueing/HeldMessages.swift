/// Messages that somebody has and has not settled yet, under numbers that are never used twice.
struct HeldMessages: Sendable {
  private var messages = NumberedDeque<QueuedMessage>()
  private(set) var size = ByteCount()
  /// The number of the next one.
  private(set) var nextNumber: UInt64 = 1

  init() {}

  /// What was held when a snapshot was made.
  init(_ deliveries: [Delivery], nextNumber: UInt64) {
    for delivery in deliveries { messages.put(delivery.message, at: delivery.number) }
    size = ByteCount(of: deliveries.map(\.message))
    self.nextNumber = nextNumber
  }

  /// How many messages are held.
  var count: Int { messages.count }
  /// The bytes of their payloads.
  var bytes: Int { size.payloads }

  /// Starts or stops counting bodies in `size`.
  mutating func countBodies(_ isCounting: Bool) {
    guard isCounting != size.countsBodies else { return }
    size = ByteCount(of: deliveries().map(\.message), countsBodies: isCounting)
  }

  /// Takes one more.
  mutating func append(_ message: QueuedMessage) -> Delivery {
    defer { nextNumber += 1 }
    messages.put(message, at: nextNumber)
    size.add(message)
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
    var rest = size
    messages.remove(numbers) { rest.remove($0) }
    size = rest
    return before - count
  }

  /// Takes out those with the numbers of a range, in order.
  mutating func take(_ numbers: ClosedRange<UInt64>) -> [QueuedMessage] {
    var taken: [QueuedMessage] = []
    messages.remove(numbers) { taken.append($0) }
    for message in taken { size.remove(message) }
    return taken
  }
}
