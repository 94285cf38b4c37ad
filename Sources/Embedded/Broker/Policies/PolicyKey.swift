import CanonicalJSON

/// A key that RabbitMQ accepts in the definition of a policy, without plugins.
struct PolicyKey: Sendable {
  /// The values that a key accepts.
  enum Form: Sendable {
    case text
    case integer(minimum: Int64)
    case choice([String])
    case queueVersion
    case age
    /// Depends on `ha-mode`; `PolicyDefinition` checks the two together.
    case mirrorParameters
  }

  /// The queue types that support a key. A policy does not apply to a queue of another type.
  enum Scope: Sendable {
    case any, classic, quorum, stream
  }

  /// How the key combines with the queue argument `x-NAME`.
  enum Effect: Sendable {
    case minimum
    case argumentWins
    case policyWins
    /// The argument wins for classic queues, and the policy for quorum queues.
    case overflow
    /// The key has no corresponding queue argument.
    case policyOnly
    case unsupported
  }

  let name: String
  let form: Form
  let effect: Effect
  let scope: Scope

  private init(_ name: String, _ form: Form, _ effect: Effect, _ scope: Scope = .any) {
    self.name = name
    self.form = form
    self.effect = effect
    self.scope = scope
  }

  private static let natural = Form.integer(minimum: 0)
  private static let positive = Form.integer(minimum: 1)
  private static let promotion = Form.choice(["always", "when-synced"])

  static let all: [PolicyKey] = [
    PolicyKey("max-length", natural, .minimum),
    PolicyKey("max-length-bytes", natural, .minimum),
    PolicyKey("message-ttl", natural, .minimum),
    PolicyKey("expires", positive, .minimum),
    PolicyKey("delivery-limit", .integer(minimum: -1), .minimum, .quorum),
    PolicyKey(
      "overflow", .choice(["drop-head", "reject-publish", "reject-publish-dlx"]), .overflow),
    PolicyKey("dead-letter-exchange", .text, .argumentWins),
    PolicyKey("dead-letter-routing-key", .text, .argumentWins),
    PolicyKey(
      "dead-letter-strategy", .choice(["at-most-once", "at-least-once"]), .argumentWins, .quorum),
    PolicyKey(
      "queue-master-locator", .choice(["client-local", "min-masters", "random"]), .argumentWins,
      .classic),
    PolicyKey(
      "queue-leader-locator", .choice(["client-local", "balanced", "least-leaders", "random"]),
      .policyWins),
    PolicyKey("alternate-exchange", .text, .policyOnly),
    PolicyKey("ha-mode", .choice(["all", "exactly", "nodes"]), .policyOnly, .classic),
    PolicyKey("ha-params", .mirrorParameters, .policyOnly, .classic),
    PolicyKey("ha-sync-mode", .choice(["manual", "automatic"]), .policyOnly, .classic),
    PolicyKey("ha-sync-batch-size", positive, .policyOnly),
    PolicyKey("ha-promote-on-failure", promotion, .policyOnly, .classic),
    PolicyKey("ha-promote-on-shutdown", promotion, .policyOnly, .classic),
    PolicyKey("consumer-timeout", natural, .unsupported),
    PolicyKey("queue-mode", .choice(["default", "lazy"]), .unsupported, .classic),
    PolicyKey("queue-version", .queueVersion, .unsupported),
    PolicyKey("max-in-memory-length", natural, .unsupported, .quorum),
    PolicyKey("max-in-memory-bytes", natural, .unsupported, .quorum),
    PolicyKey("target-group-size", positive, .unsupported, .quorum),
    PolicyKey("max-age", .age, .unsupported, .stream),
    PolicyKey("initial-cluster-size", natural, .unsupported, .stream),
    PolicyKey("stream-max-segment-size-bytes", natural, .unsupported, .stream),
    PolicyKey("stream-filter-size-bytes", positive, .unsupported),
  ]

  /// What the key takes instead of `value`; nil if `value` is valid.
  func expectation(failedBy value: JSONValue) -> String? {
    switch form {
    case .text:
      if case .string = value { return nil }
      return "a string"
    case .integer(let minimum):
      if case .integer(let number) = value, number >= minimum { return nil }
      return "an integer of at least \(minimum)"
    case .choice(let choices):
      if case .string(let text) = value, choices.contains(text) { return nil }
      return "one of " + choices.joined(separator: ", ")
    case .queueVersion:
      if case .integer(let number) = value, number == 1 || number == 2 { return nil }
      return "1 or 2"
    case .age:
      if case .string(let text) = value, let unit = text.last, "YMDhms".contains(unit),
        UInt64(text.dropLast()) != nil
      {
        return nil
      }
      return "a number and a unit (Y, M, D, h, m or s), such as \"7D\""
    case .mirrorParameters: return nil
    }
  }
}
