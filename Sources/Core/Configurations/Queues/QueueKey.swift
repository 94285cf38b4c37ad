import CanonicalJSON
import Environment
import Harness

/// A policy key or queue argument that RabbitMQ knows: its values and the queues that support it.
///
/// The scopes follow `capabilities/0` of `rabbit_classic_queue` and `rabbit_quorum_queue` in
/// RabbitMQ 3.10, 3.13 and 4.2.
struct QueueKey: Sendable {
  /// The values of a key.
  enum Form: Sendable {
    case count(ClosedRange<Int64>)
    case milliseconds(least: Int64)
    case choice([String])
    case bytes, text, flag, age
    /// A number of replicas or a list of node names.
    case replicas
    /// No test queue gets the key, so its value is not validated.
    case unread
  }

  /// The queues that support a key.
  enum Scope: Sendable {
    case all, classic, mirrored, quorum, stream
  }

  /// Where a key may be given. An argument's name has the prefix `x-`.
  enum Place: Sendable {
    case policy, argument, both
  }

  let name: String
  let form: Form
  let scope: Scope
  let place: Place
  /// Whether RabbitMQ ignores a whole policy that has the key for a queue outside its scope.
  let disqualifiesPolicy: Bool
  /// Why no test queue gets the key; nil if they do.
  let omission: String?

  private init(
    _ name: String, _ form: Form, _ scope: Scope = .all, in place: Place = .both,
    disqualifies: Bool = false, omission: String? = nil
  ) {
    self.name = name
    self.form = form
    self.scope = scope
    self.place = place
    disqualifiesPolicy = disqualifies
    self.omission = omission
  }

  /// The key with exactly this name in a policy, or among arguments.
  static func named(_ name: String, in place: Place) -> QueueKey? {
    (place == .argument ? arguments : policyKeys)[name]
  }

  private static let (arguments, policyKeys) = (index(of: .argument), index(of: .policy))

  private static func index(of place: Place) -> [String: QueueKey] {
    Dictionary(
      uniqueKeysWithValues: all.filter { $0.isAllowed(in: place) }.map {
        ($0.spelling(in: place), $0)
      })
  }

  var needsPlugin: Bool { omission == Self.plugin }

  func isAllowed(in wanted: Place) -> Bool { place == .both || place == wanted }

  func spelling(in wanted: Place) -> String { wanted == .argument ? "x-" + name : name }

  private static let placement = "Stoat places the leader, so that faults can target it"
  private static let streams = "only streams support it"
  private static let plugin = "it needs a plugin that would change what the test queues receive"
  private static let delay = "a queue looks empty while it delays messages, so they would seem lost"
  private static let promotions = Promotion.allCases.map(\.rawValue)
  private static let natural = Form.count(0...Int64.max)
  private static let positive = Form.count(1...Int64.max)

  static let all: [QueueKey] = [
    QueueKey("message-ttl", .milliseconds(least: 0)),
    QueueKey("expires", .milliseconds(least: 1)),
    QueueKey("consumer-timeout", .milliseconds(least: 0)),
    QueueKey("max-length", natural),
    QueueKey("max-length-bytes", .bytes),
    QueueKey("overflow", .choice(["drop-head", "reject-publish", "reject-publish-dlx"])),
    QueueKey("dead-letter-exchange", .text),
    QueueKey("dead-letter-routing-key", .text),
    QueueKey("single-active-consumer", .flag, in: .argument),
    QueueKey(
      "dead-letter-strategy", .choice(["at-most-once", "at-least-once"]), .quorum,
      disqualifies: true),
    QueueKey("delivery-limit", .count(-1...Int64.max), .quorum, disqualifies: true),
    QueueKey("max-in-memory-length", natural, .quorum, disqualifies: true),
    QueueKey("max-in-memory-bytes", .bytes, .quorum, disqualifies: true),
    QueueKey("target-group-size", positive, .quorum, in: .policy, disqualifies: true),
    QueueKey("quorum-target-group-size", positive, .quorum, in: .argument),
    QueueKey("quorum-initial-group-size", positive, .quorum, in: .argument),
    QueueKey("delayed-retry-type", .unread, .quorum, omission: delay),
    QueueKey("delayed-retry-min", .unread, .quorum, omission: delay),
    QueueKey("delayed-retry-max", .unread, .quorum, omission: delay),
    QueueKey("max-priority", .count(0...255), .classic, in: .argument),
    QueueKey("queue-mode", .choice(["default", "lazy"]), .classic, disqualifies: true),
    QueueKey("queue-version", .count(1...2), .classic),
    QueueKey(
      "ha-mode", .choice(["all", "exactly", "nodes"]), .mirrored, in: .policy, disqualifies: true),
    QueueKey("ha-params", .replicas, .mirrored, in: .policy, disqualifies: true),
    QueueKey(
      "ha-sync-mode", .choice(["manual", "automatic"]), .mirrored, in: .policy, disqualifies: true),
    QueueKey(
      "ha-promote-on-failure", .choice(promotions), .mirrored, in: .policy, disqualifies: true),
    QueueKey(
      "ha-promote-on-shutdown", .choice(promotions), .mirrored, in: .policy, disqualifies: true),
    QueueKey("ha-sync-batch-size", positive, .mirrored, in: .policy),
    QueueKey("queue-master-locator", .unread, .classic, disqualifies: true, omission: placement),
    QueueKey("queue-leader-locator", .unread, omission: placement),
    QueueKey("queue-type", .text, in: .argument, omission: "each test queue has its own type"),
    QueueKey("max-age", .age, .stream, disqualifies: true, omission: streams),
    QueueKey("initial-cluster-size", .unread, .stream, disqualifies: true, omission: streams),
    QueueKey(
      "stream-max-segment-size-bytes", .bytes, .stream, disqualifies: true, omission: streams),
    QueueKey("stream-filter-size-bytes", .unread, .stream, omission: streams),
    QueueKey("alternate-exchange", .unread, in: .policy, omission: "it applies to exchanges"),
    QueueKey("message-deduplication", .unread, omission: plugin),
    QueueKey("cache-size", .unread, omission: plugin),
    QueueKey("cache-ttl", .unread, omission: plugin),
    QueueKey("cache-persistence", .unread, omission: plugin),
    QueueKey("shards-per-node", .unread, in: .policy, omission: plugin),
    QueueKey("routing-key", .unread, in: .policy, omission: plugin),
  ]
}

extension QueueKey.Form {
  /// Ten years, the longest timeout that RabbitMQ accepts in an argument.
  private static let longestMilliseconds: Int64 = 315_360_000_000

  /// The value with the type that RabbitMQ expects; nil if the key does not take it.
  func value(of json: JSONValue) -> QueueSettings.Value? {
    let given = try? QueueSettings.Value(JSONReader(json, path: ""))
    if case .unread = self { return given ?? .bool(true) }
    guard let given else { return nil }
    if case .list(let names) = given {
      guard case .replicas = self, !names.isEmpty, names.allSatisfy({ $0.string != nil }) else {
        return nil
      }
      return given
    }
    return scalar(given.description)
  }

  private func scalar(_ text: String) -> QueueSettings.Value? {
    let number = Self.number(text)
    switch self {
    case .count(let range):
      guard let number, range.contains(number) else { return nil }
      return .integer(number)
    case .milliseconds(let least):
      guard let count = number ?? Self.wholeMilliseconds(text), count >= least else { return nil }
      return .integer(min(count, Self.longestMilliseconds))
    case .bytes:
      let size = ByteSize.bytes(written: text).map { Int64($0) }
      guard let count = number ?? size, count >= 0 else { return nil }
      return .integer(count)
    case .choice(let names): return WrittenName.find(text, among: names).map { .string($0) }
    case .flag: return Bool(text.lowercased()).map { .bool($0) }
    case .replicas:
      if let number { return number >= 1 ? .integer(number) : nil }
      let names = text.listItems
      return names.isEmpty ? nil : .list(names.map { QueueSettings.Value.string($0) })
    case .age: return StreamRetention.age(text).map { _ in .string(text) }
    case .text, .unread: return .string(text)
    }
  }

  /// What to write instead of a value that the key does not take. It follows "expected".
  func expectation(insteadOf text: String) -> String {
    switch self {
    case .count(let range):
      range.upperBound == .max
        ? "a whole number of at least \(range.lowerBound)"
        : "a whole number from \(range.lowerBound) to \(range.upperBound)"
    case .milliseconds(let least): "whole milliseconds from \(least), or a duration such as 30s"
    case .bytes: "a number of bytes, or a size such as 64MiB"
    case .choice(let names):
      "one of " + names.joined(separator: ", ") + NearestName.suggestion(for: text, among: names)
    case .flag: "true or false"
    case .age: "a number with one of the units s, m, h, D, M and Y, such as 30s"
    case .replicas: "a number of replicas of at least 1, or a list of node names"
    case .text, .unread: "a string"
    }
  }

  /// Erlang's integers have no upper bound; a limit beyond 64 bits is as good as the largest.
  private static func number(_ text: String) -> Int64? {
    if let exact = Int64(text.trimmingSpace) { return exact }
    let isDigits = !text.isEmpty && text.utf8.allSatisfy { $0 >= 0x30 && $0 <= 0x39 }
    return isDigits ? Int64.max : nil
  }

  private static func wholeMilliseconds(_ text: String) -> Int64? {
    guard let duration = Duration(written: text), duration.nanoseconds % 1_000_000 == 0 else {
      return nil
    }
    return duration.nanoseconds / 1_000_000
  }
}
