import Environment
import Features
import Harness

/// One queue as it is today, and as the quorum queue that would replace it.
struct QueueMigration {
  let queue: DefinitionsFile.Queue
  let today: QueueSetup
  let migrated: QueueSetup
  /// The policy from which that of the quorum queue is derived.
  let basePolicy: NamedPolicy?
  /// The quorum queue's operator policy; nil if a tie or rabbitmq.conf decides it.
  let exportedOperatorPolicy: QueueSettings?
  let warnings: [String]
  /// With one entry of members, which names no queue.
  private(set) var group: QueueSurvey.Group

  /// `matches` are the policies and operator policies whose patterns match the queue's name.
  init(
    _ queue: DefinitionsFile.Queue, matches: [NamedPolicy], from release: BrokerRelease,
    to target: BrokerRelease
  ) {
    let (own, operators) = (
      matches.filter { !$0.isOperatorPolicy }, matches.filter(\.isOperatorPolicy)
    )
    let policy = PolicyChoice(among: own, for: queue.target, on: release)
    let operatorPolicy = PolicyChoice(among: operators, for: queue.target, on: release)
    self.queue = queue
    today = QueueSetup(
      arguments: queue.arguments, policy: policy.definition,
      operatorPolicy: operatorPolicy.definition)
    warnings = policy.warnings + operatorPolicy.warnings
    basePolicy = Self.base(
      policy.policy, PolicyChoice(among: own, for: .quorum, on: target).policy, on: release)
    let laterOperatorPolicy = PolicyChoice(among: operators, for: .quorum, on: target)
    exportedOperatorPolicy =
      laterOperatorPolicy.isTied || laterOperatorPolicy.policy?.source == .conf
      ? nil : laterOperatorPolicy.definition
    migrated =
      queue.target != .classic
      ? today
      : QueueSetup(
        arguments: Self.forQuorum(queue.arguments, in: .argument),
        policy: Self.forQuorum(basePolicy?.definition ?? [:], in: .policy),
        operatorPolicy: laterOperatorPolicy.definition)
    let settings = today.effectiveSettings(of: queue.target, on: release)
    let size = settings["quorum-initial-group-size"] ?? settings["initial-cluster-size"]
    let (type, isReplicated): (QueueSurvey.QueueType, Bool) =
      switch queue.target {
      case .classic where settings["ha-mode"] == nil || !release.has(.mirroredQueues):
        (.classic, false)
      case .classic: (.mirrored, MirroringKeys(settings).replicates)
      case .quorum: (.quorum, size != .integer(1))
      case .stream: (.stream, size != .integer(1))
      }
    let members = QueueSurvey.Members(
      vhost: queue.vhost, policy: policy.policy?.name, operatorPolicy: operatorPolicy.policy?.name,
      effectivePolicy: today.effectivePolicy(on: release).masking([]), queues: [])
    group = QueueSurvey.Group(
      id: 0, type: type, isReplicated: isReplicated, settings: settings.masking(Self.names),
      concerns: [], members: [members])
    let after = migrated.effectiveSettings(of: .quorum, on: target).masking(Self.names)
    let unmoved = QueueSetup(
      arguments: queue.arguments,
      policy: PolicyChoice(among: own, for: queue.target, on: target).definition,
      operatorPolicy: PolicyChoice(among: operators, for: queue.target, on: target).definition
    ).effectiveSettings(of: queue.target, on: target).masking(Self.names)
    group.concerns = ConcernRule.concerns(
      about: ConcernRule.Subject(
        queue: queue, type: type, before: group.settings, after: after, unmoved: unmoved,
        basePolicy: basePolicy?.definition ?? [:], route: .init(from: release, to: target)))
    if !queue.flags.isEmpty {
      group.untestedBecause = "temporary queues promise nothing after a failure"
    }
  }

  /// Today's policy, overridden by one that the user has already made for quorum queues.
  private static func base(_ today: NamedPolicy?, _ quorum: NamedPolicy?, on release: BrokerRelease)
    -> NamedPolicy?
  {
    guard var merged = today, let quorum,
      !quorum.targets.contains(.classic)
        || quorum.disqualifyingKey(for: .classic, on: release) != nil
    else { return today ?? quorum }
    merged.name += "+" + quorum.name
    merged.definition = merged.definition.overridden(by: quorum.definition)
    return merged
  }

  /// Many installations have a dead-letter target per queue, so these values do not split a group.
  static let names = ["dead-letter-exchange", "dead-letter-routing-key"]

  var isProposed: Bool { group.readiness == .unchanged || group.readiness == .needsChanges }

  /// What a quorum queue supports of these settings, without any that concern other systems.
  static func forQuorum(_ settings: QueueSettings, in place: QueueKey.Place) -> QueueSettings {
    var kept = QueueSettings()
    for entry in settings.entries {
      guard let key = QueueKey.named(entry.key, in: place),
        (key.scope == .all && key.omission == nil) || key.scope == .quorum,
        !SensitiveSetting.isSecret(key: entry.key, value: entry.value.description)
      else { continue }
      kept[entry.key] =
        entry.value == .string("reject-publish-dlx") && key.name == "overflow"
        ? .string("reject-publish") : entry.value
    }
    return kept
  }
}

extension QueueSettings {
  /// With `*` for the values of `keys`, and for those that may be secret.
  fileprivate func masking(_ keys: [String]) -> QueueSettings {
    var masked = self
    for entry in entries where keys.contains(entry.key) || entry.isSensitive {
      masked[entry.key] = .string("*")
    }
    return masked
  }
}

extension QueueSettings.Entry {
  fileprivate var isSensitive: Bool {
    SensitiveSetting.isSensitive(key: key, value: value.description)
  }

  var isFederation: Bool { key.hasBytePrefix("federation-") }

  /// Of an effective setting: whether a plugin other than federation may read it.
  var needsPlugin: Bool {
    let known = QueueKey.named(key, in: .policy) ?? QueueKey.named("x-" + key, in: .argument)
    return !isFederation && known?.needsPlugin != false
  }

  /// Of an argument: whether `release` no longer accepts it for a queue of this type.
  func isDenied(for type: NamedPolicy.Target, on release: BrokerRelease) -> Bool {
    switch key {
    case "x-queue-master-locator": !release.has(.deprecatedArguments)
    case "x-queue-version": value == .integer(1) && !release.has(.deprecatedArguments)
    case "x-consumer-timeout":
      type == .classic && release.latestPatch.has(.classicQueuesRejectConsumerTimeout)
    default: false
    }
  }
}
