import Environment
import Features
import Harness

/// The three sources of a queue's settings, and how RabbitMQ combines them.
struct QueueSetup: Hashable, Sendable {
  var arguments = QueueSettings()
  var policy = QueueSettings()
  var operatorPolicy = QueueSettings()

  private static let limits: Set<String> = [
    "message-ttl", "expires", "max-length", "max-length-bytes", "max-in-memory-length",
    "max-in-memory-bytes", "delivery-limit", "consumer-timeout",
  ]

  /// What `rabbitmqctl list_queues` reports as `effective_policy_definition`.
  func effectivePolicy(on release: BrokerRelease) -> QueueSettings {
    var merged = policy.overridden(by: operatorPolicy)
    for entry in policy.entries {
      guard let other = operatorPolicy[entry.key] else { continue }
      if let limit = Self.stricter(entry.key, entry.value, other, on: release) {
        merged[entry.key] = limit
      } else if ["ha-mode", "ha-params", "target-group-size"].contains(entry.key),
        Self.replication(entry.value) > Self.replication(other)
      {
        merged[entry.key] = entry.value
      }
    }
    return merged
  }

  /// The effective policy merged with the arguments, whose keys lose their `x-`.
  func effectiveSettings(of type: NamedPolicy.Target, on release: BrokerRelease) -> QueueSettings {
    var merged = effectivePolicy(on: release)
    for entry in arguments.entries where entry.key != "x-queue-type" {
      let key = entry.key.removingBytePrefix("x-") ?? entry.key
      let policyWins =
        type == .quorum
        && (key == "overflow" || (key == "expires" && release.has(.quorumExpiryFromPolicy)))
      if policyWins, merged[key] != nil { continue }
      merged[key] =
        merged[key].flatMap { Self.stricter(key, $0, entry.value, on: release) } ?? entry.value
    }
    return merged
  }

  /// Nil if the key is not a limit. From 4.0 on, a negative one means no limit.
  private static func stricter(
    _ key: String, _ first: QueueSettings.Value, _ second: QueueSettings.Value,
    on release: BrokerRelease
  ) -> QueueSettings.Value? {
    guard limits.contains(key), let first = first.integer, let second = second.integer else {
      return nil
    }
    let lower = min(first, second)
    return .integer(lower < 0 && release.has(.negativeLimits) ? max(first, second) : lower)
  }

  /// Orders the values of one key by the number of replicas that they ask for.
  private static func replication(_ value: QueueSettings.Value) -> (Int, Int64) {
    switch value {
    case .string("all"): (2, 0)
    case .string("exactly"): (1, 0)
    case .integer(let count): (1, count)
    case .list(let nodes): (0, Int64(nodes.count))
    case .string, .bool: (0, 0)
    }
  }
}
