import Environment
import Features
import Harness
import Planning
import Procedures

/// The settings in the user's files that can stop a node of a newer version from booting.
///
/// It holds only their keys, because values may be secret.
struct BootObstacles {
  /// Of rabbitmq.conf, then of advanced.config.
  private static let importKeys = [
    "load_definitions", "management.load_definitions", "definitions.import_backend",
    "definitions.local.path", "definitions.https.url", "rabbit.load_definitions",
    "rabbit.definitions", "rabbitmq_management.load_definitions",
  ]

  /// The keys that a version rejects, each under the first such version.
  private(set) var removed: [(release: BrokerRelease, keys: [String])] = []
  /// The keys that import definitions at boot, if the migration leaves mirroring behind.
  private(set) var imports: [String] = []

  init(of plan: RehearsalPlan) {
    let configuration = plan.old.plan.cluster.configuration
    let path = plan.procedure.path
    let omitted = configuration.omitted.filter { $0.source == .conf || $0.source == .advanced }
    var keys = Set(configuration.settings.map(\.key) + omitted.map(\.key)).sorted()
    if path.first?.has(.mirroredQueues) == true, path.last?.has(.mirroredQueues) == false {
      imports = keys.filter { Self.importKeys.contains($0) }
    }
    for release in path.dropFirst() {
      let patterns = release.removedConfKeys
      let rejected = keys.filter { key in patterns.contains { Self.matches(key, pattern: $0) } }
      if rejected.isEmpty { continue }
      removed.append((release, rejected))
      keys.removeAll { rejected.contains($0) }
    }
  }

  /// What the operator must do about them.
  var instructions: [String] {
    let removals = removed.map { release, keys in
      "\(keys.joined(separator: ", ")): RabbitMQ \(release) does not boot with "
        + "\(keys.count == 1 ? "this key. Remove it" : "these keys. Remove them") from "
        + "rabbitmq.conf before a node starts on that version."
    }
    if imports.isEmpty { return removals }
    return removals + [
      "\(imports.joined(separator: ", ")): Your nodes import definitions at boot. From RabbitMQ "
        + "4.0 on, a node does not boot if they have a policy with ha-mode, and the script does "
        + "not edit them. Turn the import off for the migration, and use a new export afterwards."
    ]
  }

  /// Whether `key` is an instance of one of `BrokerRelease.removedConfKeys`.
  static func matches(_ key: String, pattern: String) -> Bool {
    // An escaped dot is part of its segment.
    let segments = key.replacing("\\.", with: "-").fields(separatedBy: ".")
    return segments.elementsEqual(pattern.fields(separatedBy: ".")) { segment, expected in
      segment == expected || expected.hasBytePrefix("$")
    }
  }
}
