import CanonicalJSON
import Environment
import Features
import Harness
import YAMLDocuments

/// A policy or operator policy of one virtual host.
struct NamedPolicy: Sendable {
  /// The queue types that policies tell apart, by their `apply-to` value.
  enum Target: String, Sendable, CaseIterable {
    case classic = "classic_queues"
    case quorum = "quorum_queues"
    case stream = "streams"

    static let forms = "all, queues, classic_queues, quorum_queues, streams or exchanges"

    /// The types that an `apply-to` value covers; nil for an unknown value.
    static func covered(by applyTo: String) -> [Target]? {
      if applyTo == "all" || applyTo == "queues" { return allCases }
      if applyTo == "exchanges" { return [] }
      return Target(rawValue: applyTo).map { [$0] }
    }
  }

  var name: String
  var isOperatorPolicy: Bool
  var source = OmittedSetting.Source.definitions
  var pattern: PolicyPattern
  var targets = Target.allCases
  var priority: Int64 = 0
  var definition = QueueSettings()

  /// For example `policy ha-all` or `operator policy limits`.
  var label: String { (isOperatorPolicy ? "operator policy " : "policy ") + name }

  /// A key because of which RabbitMQ ignores the whole policy for such a queue; nil if it applies.
  func disqualifyingKey(for target: Target, on release: BrokerRelease) -> String? {
    definition.entries.first { Self.disqualifies($0.key, for: target, on: release) }?.key
  }

  /// Follows `capabilities/0` of the queue types in 3.10.8, 3.12.13, 3.13.7, 4.2.5 and 4.3.6.
  private static func disqualifies(_ name: String, for target: Target, on release: BrokerRelease)
    -> Bool
  {
    guard let key = QueueKey.named(name, in: .policy) else {
      return target == .quorum && !release.has(.policyKeyBlocklists)
    }
    switch (target, name) {
    case (.classic, _) where !release.has(.policyKeyBlocklists): return false
    case (.classic, "queue-leader-locator"): return !release.has(.classicLeaderLocator)
    case (.classic, "max-in-memory-length"), (.classic, "max-in-memory-bytes"):
      return release.has(.classicQueuesRejectMemoryLimits)
    case (.classic, _):
      return key.disqualifiesPolicy && key.scope != .classic && key.scope != .mirrored
    case (.quorum, "message-ttl"): return !release.has(.quorumMessageTTL)
    case (.quorum, _): return key.disqualifiesPolicy && key.scope != .quorum
    case (.stream, "max-length-bytes"), (.stream, "consumer-timeout"): return false
    case (.stream, _):
      return key.scope == .all
        ? key.omission == nil : key.disqualifiesPolicy && key.scope != .stream
    }
  }
}

extension [NamedPolicy] {
  /// The policies whose pattern and `apply-to` match, highest priority first and then in order.
  func matching(_ name: String, _ target: NamedPolicy.Target) -> [NamedPolicy] {
    filter { $0.targets.contains(target) && $0.pattern.matches(name) }
      .sorted { $0.priority > $1.priority }
  }
}

extension NamedPolicy {
  /// The operator policies that the `default_policies.operator.*` lines of rabbitmq.conf create in
  /// a virtual host, and entries for those that they create only in others.
  static func defaults(
    _ settings: [ConfSetting], vhost: String
  ) throws(DocumentError) -> (policies: [NamedPolicy], omitted: [OmittedSetting]) {
    var policies: [NamedPolicy] = []
    var foreign: [String] = []
    for setting in settings {
      let parts = setting.key.fields(separatedBy: ".")
      guard parts.count >= 4, let field = parts.last else { continue }
      let label = "operator policy \(parts[2])"
      do throws(QueueValueProblem) {
        let index = policies.firstIndex { $0.label == label } ?? policies.count
        if index == policies.count {
          policies.append(
            NamedPolicy(
              name: parts[2], isOperatorPolicy: true, source: .conf, pattern: try PolicyPattern(""))
          )
        }
        if field != "vhost_pattern" {
          try policies[index].set(field, to: setting.value)
        } else if try PolicyPattern(setting.value).matches(vhost) == false {
          foreign.append(label)
        }
      } catch {
        throw DocumentError(
          file: setting.origin.place ?? "rabbitmq.conf", line: nil, path: setting.key,
          problem: error.text)
      }
    }
    return (
      policies.filter { !foreign.contains($0.label) },
      foreign.map { OmittedSetting(.conf, key: $0, reason: "it is for other virtual hosts") }
    )
  }

  private mutating func set(_ field: String, to value: String) throws(QueueValueProblem) {
    switch field {
    case "queue_pattern": pattern = try PolicyPattern(value)
    case "apply_to":
      guard let covered = Target.covered(by: value) else {
        throw QueueValueProblem(text: "expected \(Target.forms)")
      }
      targets = covered
    default:
      let key = field.fields(separatedBy: "_").joined(separator: "-")
      var written = value
      // In rabbitmq.conf, KB, MB and GB are powers of 1,024, and a duration may count weeks.
      let unit = String(value.lowercased().suffix(2))
      if key.hasSuffix("-bytes"), ["kb", "mb", "gb"].contains(unit) {
        written = String(value.dropLast())
      } else if value.hasSuffix("w"), let weeks = UInt16(value.dropLast()) {
        written = "\(Int(weeks) * 7)d"
      }
      try definition.set(key, to: .string(written), in: .policy)
    }
  }
}
