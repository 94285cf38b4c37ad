import Features
import Harness

/// The policy that RabbitMQ applies to a queue, and what its owner may not expect about that.
struct PolicyChoice {
  let policy: NamedPolicy?
  private(set) var warnings: [String] = []
  /// Whether RabbitMQ may choose another policy.
  private(set) var isTied = false

  /// `matches` are the policies, or the operator policies, whose patterns match the queue's name.
  init(among matches: [NamedPolicy], for type: NamedPolicy.Target, on release: BrokerRelease) {
    let ranked = matches.filter { $0.targets.contains(type) }.sorted { $0.priority > $1.priority }
    let applicable = ranked.filter { $0.disqualifyingKey(for: type, on: release) == nil }
    policy = applicable.first
    for ignored in ranked {
      guard let key = ignored.disqualifyingKey(for: type, on: release) else { break }
      let queues = type.rawValue.replacing("_", with: " ")
      warnings.append(
        "RabbitMQ \(release) ignores the whole \(ignored.label) for \(queues), because it has "
          + "\(key)"
      )
    }
    guard let policy,
      let rival = applicable.first(where: {
        $0.priority == policy.priority && $0.definition != policy.definition
      })
    else { return }
    isTied = true
    warnings.append(
      "\(policy.label) and \(rival.label) have the same priority, so RabbitMQ may apply either; "
        + "Stoat assumes the first")
  }

  var definition: QueueSettings { policy?.definition ?? QueueSettings() }
}
