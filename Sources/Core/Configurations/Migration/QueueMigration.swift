import Environment
import Harness

/// One queue as it is today, and as the quorum queue that would replace it.
struct QueueMigration {
  /// The settings that decide what happens to messages, whatever the queue type.
  private static let behaviour = [
    "message-ttl", "expires", "max-length", "max-length-bytes", "overflow", "dead-letter-exchange",
    "dead-letter-routing-key", "consumer-timeout",
  ]

  let queue: DefinitionsFile.Queue
  let today: QueueSetup
  let migrated: QueueSetup
  /// The policy from which that of the quorum queue is derived.
  let basePolicy: NamedPolicy?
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
    migrated =
      queue.target != .classic
      ? today
      : QueueSetup(
        arguments: Self.forQuorum(queue.arguments, in: .argument),
        policy: Self.forQuorum(basePolicy?.definition ?? [:], in: .policy),
        operatorPolicy: PolicyChoice(among: operators, for: .quorum, on: target).definition)
    let settings = today.effectiveSettings(of: queue.target, on: release)
    let size = settings["quorum-initial-group-size"] ?? settings["initial-cluster-size"]
    let (type, isReplicated): (QueueSurvey.QueueType, Bool) =
      switch queue.target {
      case .classic where settings["ha-mode"] == nil || release.isAtLeast(4): (.classic, false)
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
    if queue.target == .classic {
      addBlockers(on: target)
      addChanges(to: after)
    }
    if queue.target != .stream, group.readiness != .blocked {
      addNotes(about: after, from: release)
    }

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
        (key.scope == .all && key.omission == nil) || key.scope == .quorum, !entry.isSensitive
      else { continue }
      kept[entry.key] =
        entry.value == .string("reject-publish-dlx") && key.name == "overflow"
        ? .string("reject-publish") : entry.value
    }
    return kept
  }

  private mutating func add(_ severity: MigrationConcern.Severity, _ key: String, _ text: String) {
    if !group.concerns.contains(where: { $0.key == key }) {
      group.concerns.append(MigrationConcern(severity, key, text))
    }
  }

  private mutating func addBlockers(on target: BrokerRelease) {
    for flag in queue.flags.map({ $0.replacing("_", with: "-") }) {
      let remedy = flag == "non-durable" ? "declare it durable" : "use a queue TTL (expires)"
      add(.blocker, flag, "A quorum queue cannot be \(flag). Keep it classic, or \(remedy).")
    }
    if queue.name.hasBytePrefix("amq.") {
      add(.blocker, "server-named", "A quorum queue needs a name from the client.")
    }
    if queue.omitted.contains(where: { $0.key == "x-internal-purpose" })
      || ["mqtt-subscription-", "stomp-subscription-"].contains(where: queue.name.hasBytePrefix)
    {
      add(.blocker, "internal", "A plugin declares it; set its type in the plugin's configuration.")
    }
    if queue.arguments["x-max-priority"]?.integer ?? 0 > 0 {
      if target.isAtLeast(4, 3) {
        add(
          .change, "max-priority",
          "Remove x-max-priority: quorum queues always have the priorities 0 to 31.")
      } else {
        add(
          .blocker, "max-priority",
          "Quorum queues have no priorities before 4.0, and only two until 4.3. Use one queue per "
            + "priority, or keep it classic.")
      }
    }
    if !target.isAtLeast(3, 10), group.settings["message-ttl"] != nil {
      add(.blocker, "message-ttl", "Quorum queues support it from RabbitMQ 3.10 on.")
    }
    if group.readiness == .blocked, group.type == .mirrored {
      add(.note, "ha-mode", "From RabbitMQ 4.0 on, a queue that stays classic is not replicated.")
    }
  }

  private mutating func addChanges(to after: QueueSettings) {
    if group.settings["overflow"] == .string("reject-publish-dlx") {
      let proposed =
        after["overflow"] == .string("reject-publish")
        ? "" : " Another policy overrides the proposal."
      add(
        .change, "overflow",
        "A quorum queue treats reject-publish-dlx as drop-head. Use reject-publish: rejected "
          + "messages are nacked, but no longer dead-lettered." + proposed)
    }
    for entry in queue.arguments.entries where !QuorumSupport.supports(argument: entry.key) {
      add(
        .change, String(entry.key.dropFirst(2)),
        "Remove \(entry.key) from the declaration: quorum queues refuse it.")
    }
    for entry in group.settings.entries + (basePolicy?.definition.entries ?? []) {
      let key =
        QueueKey.named(entry.key, in: .policy) ?? QueueKey.named("x-" + entry.key, in: .argument)
      guard key?.needsPlugin ?? true else { continue }
      add(
        .change, entry.key,
        "The proposal leaves out plugin settings. Add it if the plugin supports quorum queues.")
    }
    for key in Self.behaviour where group.settings[key] != after[key] {
      let (old, new) = (
        group.settings[key]?.description ?? "unset", after[key]?.description ?? "unset"
      )
      add(
        .change, key,
        "It changes from \(old) to \(new), because other policies or precedence rules apply to "
          + "quorum queues."
      )
    }
    for unknown in queue.omitted.filter({ $0.source == .argument }).map(\.key).sorted() {
      add(.note, unknown, "Stoat does not know this argument, and the proposal leaves it out.")
    }
  }

  private mutating func addNotes(about after: QueueSettings, from release: BrokerRelease) {
    let isNew = queue.target == .classic
    let outcome = after["dead-letter-exchange"] == nil ? "drops" : "dead-letters"
    if let limit = after["delivery-limit"]?.integer {
      if isNew, limit >= 0 {
        add(
          .note, "delivery-limit",
          "The quorum queue \(outcome) a message after \(limit) redeliveries.")
      }
    } else if isNew || !release.isAtLeast(4) {
      add(
        .note, "delivery-limit",
        "From RabbitMQ 4.0 on, the default delivery limit \(outcome) a message after 20 "
          + "redeliveries."
      )
    }
    if group.type == .mirrored, let count = group.settings["ha-params"]?.integer, count > 3 {
      add(
        .note, "ha-params",
        "A quorum queue has 3 members by default; for \(count), set x-quorum-initial-group-size.")
    }
    if after["dead-letter-strategy"] == .string("at-least-once"),
      after["overflow"] != .string("reject-publish")
    {
      add(
        .note, "dead-letter-strategy",
        "At-least-once has no effect without the overflow mode reject-publish.")
    }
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
    let isKnown =
      QueueKey.named(key, in: .policy) != nil || QueueKey.named(key, in: .argument) != nil
    // The full check is slow, and only an address can make the value of a known key sensitive.
    if isKnown, !value.description.contains(byte: ":") { return false }
    return SensitiveSetting.reason(key: key, value: value.description) != nil
  }
}
