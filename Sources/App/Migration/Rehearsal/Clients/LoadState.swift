import AMQP
import Environment
import RecordingProxy

/// What the generated clients of one run share: their messages, and how many each queue owes.
final class LoadState {
  /// What the clients do besides publishing and acking.
  struct Habits: Sendable {
    /// Whether consumers declare their queues as they did before the migration.
    let redeclares: Bool
    let rebinds: Bool
    let rejects: Bool
    /// The name that every second message has as its `user_id`.
    let user: String
  }

  /// What the first consumer of a message does with it, besides an ack.
  enum Handling: String {
    case reject
    /// As Celery retries a task: through the exchange that the delivery names.
    case republish
  }

  /// Above the size up to which a classic queue keeps a message in its index.
  private static let largeBodySize = 20_000
  /// In milliseconds.
  private static let expiration = "36000000"

  let plan: LoadPlan
  let habits: Habits
  /// Whether the consumers of full queues catch up.
  var makesRoom = false
  private let hasByteLimit: Bool
  private let noteAltered: (QueueName) -> Void
  private var depths: [QueueName: Int] = [:]
  private var lastToken: UInt64 = 0

  init(_ plan: LoadPlan, habits: Habits, noteAltered: @escaping (QueueName) -> Void) {
    self.noteAltered = noteAltered
    self.plan = plan
    self.habits = habits
    hasByteLimit = plan.queues.values.contains(where: \.hasByteLimit)
  }

  /// The messages that are on their way to a queue's consumer. A duplicate makes it too low.
  func depth(of queue: QueueName) -> Int { depths[queue] ?? 0 }

  func add(_ count: Int, to queues: [QueueName]) {
    for queue in queues { depths[queue] = max(0, depth(of: queue) + count) }
  }

  func newToken() -> UInt64 {
    lastToken += 1
    return lastToken
  }

  /// `number` counts the messages of the stream.
  func message(number: Int, ofStream index: Int) -> (token: UInt64, Publication) {
    let (stream, token) = (plan.streams[index], newToken())
    var properties = BasicProperties.persistent
    properties.headers = stream.route.headers
    properties.messageID = "\(token)"
    properties.appID = "\(index)"
    properties.type = handling(ofMessage: number, in: stream)?.rawValue
    if number % 2 == 0 { properties.userID = habits.user }
    if number % 3 == 0 { properties.expiration = Self.expiration }
    let size = number % 50 == 0 && !hasByteLimit ? Self.largeBodySize : LoadQueue.bodySize
    let label = Array("\(token)".utf8)
    var publication = Publication(
      exchange: stream.route.exchange, routingKey: stream.route.key, mandatory: false,
      properties: properties, body: label + Array(repeating: 32, count: size - label.count))
    publication.seal()
    return (token, publication)
  }

  /// Reports a message that is no longer what was published. A dead letter loses its expiration.
  func verify(_ delivery: ChannelDelivery, from queue: QueueName) {
    var properties = delivery.properties
    if properties.headers?["x-death"] != nil { properties.expiration = properties.replyTo }
    if properties.correlationID != properties.checksum(with: delivery.body) { noteAltered(queue) }
  }

  private func handling(ofMessage number: Int, in stream: LoadPlan.Stream) -> Handling? {
    if number % 10 == 3, habits.rejects, let rejection = stream.rejection {
      // A burst of the backlog must not overflow a queue on the way.
      let queues = (rejection.passed + rejection.ends).compactMap { plan.queues[$0] }
      let isInBurst = number <= stream.backlog && queues.contains { $0.capacity != nil }
      return isInBurst ? nil : .reject
    }
    guard number % 10 == 7, stream.isDirect else { return nil }
    return plan.queues[stream.path.ends[0]]?.capacity == nil ? .republish : nil
  }
}

extension Publication {
  /// Adds a checksum, and a copy of the expiration that outlasts dead-lettering.
  mutating func seal() {
    properties.replyTo = properties.expiration
    properties.correlationID = properties.checksum(with: body)
  }
}

extension BasicProperties {
  fileprivate func checksum(with body: [UInt8]) -> String {
    let fields = [messageID, appID, type, userID, expiration, "\(isPersistent)", "\(body.count)"]
    let text = fields.map { $0 ?? "" }.joined(separator: " ")
    return String(FNV1a.hash64(Array(text.utf8) + body.prefix(LoadQueue.bodySize)), radix: 16)
  }
}
