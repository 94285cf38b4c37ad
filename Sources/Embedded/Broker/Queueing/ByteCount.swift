/// The total size of some messages.
struct ByteCount: Sendable {
  /// The bytes of their payloads, which is what they take in memory.
  private(set) var payloads = 0
  /// The bytes of their bodies. Finding a body decodes the properties before it, so this is nil
  /// unless a limit needs it.
  private var bodies: Int?

  init() {}

  init(of messages: [QueuedMessage], countsBodies: Bool = false) {
    bodies = countsBodies ? 0 : nil
    for message in messages { add(message) }
  }

  var countsBodies: Bool { bodies != nil }
  /// What counts towards `QueueLimits.maxBytes`.
  var limited: Int { bodies ?? payloads }

  mutating func add(_ message: QueuedMessage) {
    payloads += message.payload.count
    if let sum = bodies { bodies = sum + message.bodySize }
  }

  mutating func remove(_ message: QueuedMessage) {
    payloads -= message.payload.count
    if let sum = bodies { bodies = sum - message.bodySize }
  }
}
