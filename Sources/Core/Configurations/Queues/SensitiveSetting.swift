import Environment

/// Recognises policy keys and queue arguments whose values must reach no plan, message or command.
package enum SensitiveSetting {
  /// Why the setting is left out; nil if it is harmless. `key` may be spelled as on a command line.
  package static func reason(key: String, value: String) -> String? {
    let words = KeyRules.words(of: key)
    if words.contains("federation") || words.contains("shovel") {
      return "it would contact other systems"
    }
    let written = key.trimmingSpace
    let isKnown = QueueKey.all.contains {
      WrittenName.matches(written, $0.name) || WrittenName.matches(written, "x-" + $0.name)
    }
    if !isKnown, KeyRules.reason(for: key) == .secret { return "it may be a secret" }
    let hasCredentials = value.contains(byte: ":") && value.contains(byte: "@")
    return hasCredentials || value.contains("://") ? "its value is an address" : nil
  }

  /// Whether proposed definitions must lack it. They need the names that routes and upstreams are
  /// known by, so those count only with credentials in them.
  static func isSecret(key: String, value: String) -> Bool {
    let names = ["dead-letter-exchange", "dead-letter-routing-key", "alternate-exchange"]
    guard key.hasBytePrefix("federation-") || names.contains(where: key.hasSuffix) else {
      return isSensitive(key: key, value: value)
    }
    return value.contains(byte: "@") && value.contains("://")
  }

  /// Whether there is a `reason`, for a key as RabbitMQ spells it; fast for a key that Stoat knows.
  static func isSensitive(key: String, value: String) -> Bool {
    let isKnown =
      QueueKey.named(key, in: .policy) != nil || QueueKey.named(key, in: .argument) != nil
    // Only an address can make the value of a known key sensitive.
    if isKnown, !value.contains(byte: ":") { return false }
    return reason(key: key, value: value) != nil
  }
}
