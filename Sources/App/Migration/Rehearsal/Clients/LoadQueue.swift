import AMQP
import CanonicalJSON
import Configurations
import Harness
import RecordingProxy

/// A queue as the generated clients treat it.
struct LoadQueue: Sendable {
  /// The size of a body, apart from the large ones.
  static let bodySize = 100
  /// What RabbitMQ 4 may count towards a limit in bytes, with the properties.
  private static let storedSize: Int64 = 400
  private static let maxPrefetch = 20
  /// With a shorter one, a pause of the publishers alone could expire the backlog.
  private static let minTTLForBacklog = Duration.seconds(120)

  let name: QueueName
  /// What an unchanged client declares and binds; nil and empty for a stand-in.
  private(set) var arguments: FieldTable?
  private(set) var bindings: [QueueBinding] = []
  /// How many messages certainly fit its length limits; nil if it has none.
  private(set) var capacity: Int?
  /// How many messages certainly fill it; nil unless it then rejects publishes.
  private(set) var fill: Int?
  private(set) var hasByteLimit = false
  /// Nil unless a message can reach it within a run.
  private(set) var ttl: Duration?
  /// Whether the clients keep it at its limit.
  var isFull = false
  /// How many messages its consumer keeps in it.
  private(set) var backlog = 0

  init(standIn name: QueueName) { self.name = name }

  init(_ queue: MigrationTopology.Queue, bindings: [MigrationTopology.Binding]) {
    name = queue.qualifiedName
    arguments = FieldTable(queue.entry["arguments"] ?? [:])
    self.bindings = bindings.map {
      QueueBinding(
        queue: queue.name, exchange: $0.source, routingKey: $0.key,
        arguments: FieldTable($0.arguments))
    }
    let count = queue.settings["max-length"]?.integer
    let bytes = queue.settings["max-length-bytes"]?.integer
    func messages(ofSize size: Int64) -> Int? {
      [count, bytes.map { $0 / size }].compactMap(\.self).filter { $0 >= 0 }.min().map {
        Int(min($0, 1 << 40))
      }
    }
    capacity = messages(ofSize: Self.storedSize)
    hasByteLimit = bytes != nil
    if let time = queue.settings["message-ttl"]?.integer, time < TestExport.longTime {
      ttl = .milliseconds(time)
    }
    if !queue.dropsAtLimit, queue.settings["overflow"] == .string("reject-publish") {
      fill = messages(ofSize: Int64(Self.bodySize))
    }
  }

  var prefetch: Int { min(Self.maxPrefetch, max(1, (capacity ?? .max) / 2)) }

  /// Takes the part of `wanted` that fills at most half of it, and that waits for at most a tenth
  /// of its TTL. It gets a message at least every `interval`.
  mutating func keepBacklog(of wanted: Int, fedEvery interval: Duration) {
    backlog = min(wanted, (capacity ?? .max) / 2)
    if let ttl {
      backlog = ttl < Self.minTTLForBacklog ? 0 : min(backlog, Int(ttl / 10 / interval))
    }
  }
}
