import Features
import Harness

/// Chooses the policy of each test queue, and remembers why the others were not chosen.
struct PolicySelection {
  private var chosen: [String] = []
  private var matched: [String] = []
  /// The keys because of which a quorum queue got a policy of lower priority.
  private(set) var unsupported: [OmittedSetting] = []

  /// The definition of the policy that RabbitMQ would choose.
  ///
  /// If RabbitMQ would ignore every matching policy because of its keys, the best of them is chosen
  /// anyway, so that the queue types are compared under the same limits.
  mutating func choose(
    among policies: [NamedPolicy], for name: String, _ target: NamedPolicy.Target,
    on release: BrokerRelease
  ) -> QueueSettings {
    let matches = policies.matching(name, target)
    guard !matches.isEmpty else { return QueueSettings() }
    let index = matches.firstIndex { $0.disqualifyingKey(for: target, on: release) == nil } ?? 0
    matched += matches.map(\.label)
    chosen.append(matches[index].label)
    for skipped in matches[..<index] where target == .quorum {
      unsupported += skipped.definition.entries.compactMap {
        QuorumSupport.omission(of: $0, in: .policy)
      }
    }
    return matches[index].definition
  }

  func unused(of policies: [NamedPolicy]) -> [OmittedSetting] {
    policies.filter { !chosen.contains($0.label) }.map { policy in
      var reason = "it matches no test queue; --like QUEUE tests the policy of one of yours"
      if policy.targets.isEmpty { reason = "it applies to exchanges" }
      if matched.contains(policy.label) { reason = "another policy takes precedence" }
      return OmittedSetting(policy.source, key: policy.label, reason: reason)
    }
  }
}
