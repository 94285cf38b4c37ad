import Environment
import Features
import Harness

extension ConcernRule {
  /// Blockers come first, because they decide which other rules apply.
  package static let all = blockers + changes + notes + clients + upgrades + exchanges

  /// The settings that decide what happens to messages, whatever the queue type.
  private static let behaviour = [
    "message-ttl", "expires", "max-length", "max-length-bytes", "overflow", "dead-letter-exchange",
    "dead-letter-routing-key", "consumer-timeout",
  ]
  private static let declaration = "rabbit_quorum_queue:declare/2"
  private static let capabilities = "rabbit_quorum_queue:capabilities/0"
  private static let guide = "rabbitmq.com/docs/quorum-queues"
  private static let upgradeGuide = "rabbitmq.com/docs/upgrade"

  private static let blockers = [
    ConcernRule(
      name: "transient-denied", severity: .blocker, scope: .classic,
      releases: RabbitMQFeature.transientQueuesDenied.releases,
      text: """
        RabbitMQ 4.3 refuses a non-durable queue that is not exclusive, and closes the connection. \
        Declare it durable or exclusive, or set \(RequiredSettings.transientQueues) on all nodes \
        before the upgrade.
        """,
      source: "rabbit_amqqueue:is_queue_args_combination_permitted/2",
      demonstration: "transient_denied", test: .queue("non-durable", if: \.queue.isTransient)),
    ConcernRule(
      name: "non-durable", severity: .blocker, scope: .classic,
      text: "A quorum queue cannot be non-durable. To move it, declare it durable.",
      source: declaration, demonstration: "non_durable",
      test: .queue("non-durable") { $0.queue.flags.contains("non-durable") }),
    ConcernRule(
      name: "auto-delete", severity: .blocker, scope: .classic,
      text: "A quorum queue cannot be auto-delete. To move it, let its owner delete it.",
      source: declaration, demonstration: "auto_delete",
      test: .queue("auto-delete") { $0.queue.flags.contains("auto_delete") }),
    ConcernRule(
      name: "exclusive", severity: .blocker, scope: .classic,
      text: "A quorum queue cannot be exclusive.", source: declaration, demonstration: "exclusive",
      test: .queue("exclusive") { $0.queue.flags.contains("exclusive") }),
    ConcernRule(
      name: "server-named", severity: .blocker, scope: .classic,
      text: "A quorum queue needs a name from the client.", source: capabilities,
      demonstration: "server_named",
      test: .queue("server-named") { QueueOwner(ofName: $0.queue.name) == .server }),
    ConcernRule(
      name: "plugin-queue", severity: .blocker, scope: .classic,
      text: """
        A plugin declares it. Its type comes from mqtt.durable_queue_type, the STOMP header \
        x-queue-type, or the federation upstream's queue-type.
        """,
      source: "rabbit_mqtt_processor:queue_args/2, rabbit_stomp_util, rabbit_federation_upstream",
      demonstration: nil,
      test: .queue("internal") { subject in
        QueueOwner(ofName: subject.queue.name) == .plugin
          || subject.queue.omitted.contains { $0.key == "x-internal-purpose" }
      }),
    ConcernRule(
      name: "priorities-missing", severity: .blocker, scope: .classic,
      releases: RabbitMQFeature.quorumPriorities.earlierReleases,
      text: "Quorum queues have no priorities. To move it, use one queue per priority.",
      source: capabilities, demonstration: "priorities_missing",
      test: .queue("max-priority", if: \.hasPriorities)),
    ConcernRule(
      name: "priorities-two", severity: .blocker, scope: .classic,
      releases: RabbitMQFeature.twoQuorumPriorities.releases,
      text: """
        Quorum queues have two priorities: above 4 is high, and gets two deliveries for each other \
        one. To move it, remove x-max-priority if that is enough, or use one queue per priority.
        """,
      source: "rabbit_fifo:priority_tag/1", demonstration: "priorities_two",
      test: .queue("max-priority", if: \.hasPriorities)),
    ConcernRule(
      name: "message-ttl", severity: .blocker, scope: .classic,
      releases: RabbitMQFeature.quorumMessageTTL.earlierReleases,
      text: "Quorum queues support it from RabbitMQ 3.10 on.", source: guide, demonstration: nil,
      test: .queue("message-ttl") { $0.before["message-ttl"] != nil }),
  ]

  private static let changes = [
    ConcernRule(
      name: "denied-arguments", severity: .change, scope: .staying,
      releases: RabbitMQFeature.deprecatedArguments.laterReleases,
      text: """
        RabbitMQ 4.3 refuses x-queue-master-locator and x-queue-version 1, even for classic \
        queues. From 4.3.2 on, a classic queue also refuses x-consumer-timeout.
        """,
      source: "release-notes/4.3.0.md, rabbit_classic_queue:capabilities/0",
      demonstration: "classic_arguments",
      test: .queue { subject in
        subject.queue.arguments.entries.filter { $0.isDenied(for: .classic, on: subject.route.to) }
          .map(removal)
      }),
    ConcernRule(
      name: "priorities-clamped", severity: .change, scope: .moving,
      releases: RabbitMQFeature.twoQuorumPriorities.laterReleases,
      text: """
        Remove x-max-priority, and check the priorities that you publish: a quorum queue takes any \
        above 31 as 31, and none as 4 instead of 0.
        """,
      source: "rabbit_fifo:msg_priority/1", demonstration: "priorities_clamped",
      test: .queue("max-priority", if: \.hasPriorities)),
    ConcernRule(
      name: "overflow-dlx", severity: .change, scope: .moving,
      text: """
        A quorum queue treats reject-publish-dlx as drop-head. Use reject-publish: rejected \
        messages are nacked, but no longer dead-lettered.
        """,
      source: "rabbit_quorum_queue:overflow/3", demonstration: "overflow_dlx",
      test: .queue { subject in
        guard subject.before["overflow"] == .string("reject-publish-dlx") else { return [] }
        let lead = subject.rejectsPublishes ? "" : "Another policy overrides the proposal."
        return [Match(key: "overflow", lead: lead)]
      }),
    ConcernRule(
      name: "classic-arguments", severity: .change, scope: .moving,
      text: "A quorum queue cannot be created with an argument of classic queues.",
      source: capabilities, demonstration: "classic_arguments",
      test: .queue {
        $0.queue.arguments.entries.filter { !QuorumSupport.supports(argument: $0.key) }.map(removal)
      }),
    ConcernRule(
      name: "plugin-settings", severity: .change, scope: .moving,
      text: """
        The proposal leaves out plugin settings. Add them again if the plugin supports quorum \
        queues.
        """,
      source: capabilities, demonstration: nil,
      test: .queue { subject in
        (subject.before.entries + subject.basePolicy.entries).filter(\.needsPlugin).map {
          Match(key: $0.key)
        }
      }),
    ConcernRule(
      name: "policy-choice", severity: .change, scope: .moving,
      text: "Other policies or precedence rules apply to quorum queues.",
      source: "rabbit_queue_type:is_policy_applicable/2", demonstration: "policy_choice",
      test: .queue { differences(from: $0.before, to: $0.after) }),
    ConcernRule(
      name: "policy-after-upgrade", severity: .change, scope: .unmoved,
      text: "The target version applies other policies or precedence rules to this queue.",
      source: "rabbit_classic_queue:capabilities/0", demonstration: "policy_after_upgrade",
      test: .queue { differences(from: $0.before, to: $0.unmoved) }),
    ConcernRule(
      name: "expires", severity: .change, scope: .moving,
      text: """
        Only a consumer or basic.get renews the lease of a quorum queue. If clients keep it alive \
        by redeclaring it, it expires with its messages. Remove the expiry, or keep a consumer.
        """,
      source: "rabbit_fifo:is_expired/2", demonstration: "expires",
      test: .queue("expires") { $0.after["expires"] != nil }),
    ConcernRule(
      name: "strict-redeclaration", severity: .change, scope: .moving,
      releases: RabbitMQFeature.relaxedRedeclaration.earlierReleases,
      text: "Its clients must declare it with x-queue-type: quorum, or they get error 406.",
      source: "rabbit_amqqueue:assert_equivalence/5", demonstration: "redeclaration",
      test: .queue("queue-type") { _ in true }),
  ]

  private static let notes = [
    ConcernRule(
      name: "unreplicated", severity: .note, scope: .staying,
      text: "From RabbitMQ 4.0 on, a queue that stays classic is not replicated.",
      source: "rabbit_mirror_queue_misc", demonstration: "unreplicated",
      test: .queue("ha-mode") { $0.type == .mirrored }),
    ConcernRule(
      name: "own-delivery-limit", severity: .note, scope: .moving,
      text: "A delivery limit has no effect on classic queues, but will apply now.", source: guide,
      demonstration: "delivery_limit",
      test: .queue { subject in
        guard let limit = subject.after["delivery-limit"]?.integer, limit >= 0 else { return [] }
        let lead = "The quorum queue \(subject.discards) a message after \(limit) redeliveries."
        return [Match(key: "delivery-limit", lead: lead)]
      }),
    ConcernRule(
      name: "delivery-limit", severity: .note, scope: .quorum,
      text: "From RabbitMQ 4.0 on, the default delivery limit is 20.", source: guide,
      demonstration: "delivery_limit",
      test: .queue { subject in
        guard subject.after["delivery-limit"] == nil,
          subject.type != .quorum || !subject.route.from.has(.defaultDeliveryLimit)
        else { return [] }
        let lead = "A quorum queue \(subject.discards) a message that is requeued too often."
        return [Match(key: "delivery-limit", lead: lead)]
      }),
    ConcernRule(
      name: "overflow-overshoot", severity: .note, scope: .moving,
      text: "With reject-publish, a quorum queue accepts some messages beyond its length limit.",
      source: "rabbit_fifo:is_over_limit/1", demonstration: "overflow_overshoot",
      test: .queue("overflow", if: \.rejectsPublishes)),
    ConcernRule(
      name: "group-size", severity: .note, scope: .moving,
      text: "A quorum queue has 3 members by default; for more, set x-quorum-initial-group-size.",
      source: guide, demonstration: nil,
      test: .queue("ha-params") { $0.type == .mirrored && $0.before["ha-params"]?.integer ?? 0 > 3 }
    ),
    ConcernRule(
      name: "dead-letter-strategy", severity: .note, scope: .quorum,
      releases: RabbitMQFeature.atLeastOnceDeadLettering.releases,
      text: """
        Dead letters are lost while their target is unavailable, unless the queue has both \
        dead-letter-strategy at-least-once and overflow reject-publish. Set them only if every \
        dead letter reaches a queue: unroutable ones stay, and block those behind them.
        """,
      source: "rabbit_quorum_queue:dlh/5", demonstration: "dead_letter_strategy",
      test: .queue("dead-letter-strategy") { subject in
        subject.after["dead-letter-strategy"] == .string("at-least-once")
          ? !subject.rejectsPublishes : subject.after["dead-letter-exchange"] != nil
      }),
    ConcernRule(
      name: "federation-policy", severity: .note, scope: .moving,
      text: "Quorum queues can be federated. The proposal keeps the policy key, but no upstream.",
      source: capabilities, demonstration: "federation_policy",
      test: .queue { $0.basePolicy.entries.filter(\.isFederation).map { Match(key: $0.key) } }),
    ConcernRule(
      name: "unknown-argument", severity: .note, scope: .moving,
      text: "Stoat does not know this argument, or what it does to a quorum queue.",
      source: capabilities, demonstration: nil,
      test: .queue {
        $0.queue.omitted.filter { $0.source == .argument }.map(\.key).sorted().map {
          Match(key: $0)
        }
      }),
  ]

  private static let clients = [
    ConcernRule(
      name: "redeclaration", severity: .change, scope: .moving,
      releases: RabbitMQFeature.relaxedRedeclaration.releases,
      text: """
        A client that declares a moved queue as before gets error 406, unless every node has \
        \(RequiredSettings.relaxedChecks) and the virtual host has a default queue type. Keep \
        the default queue type at classic during the move, because quorum breaks the clients of \
        queues that have not moved.
        """,
      source: "rabbit_amqqueue:equivalence_check_level/2", demonstration: "redeclaration",
      test: .installation("redeclaration")),
    ConcernRule(
      name: "global-prefetch", severity: .note, scope: .moving,
      releases: RabbitMQFeature.globalPrefetch.releases,
      text: "Consuming from a quorum queue with global prefetch closes the connection.",
      source: "rabbit_quorum_queue:consume/3", demonstration: "global_prefetch",
      test: .installation("global-prefetch")),
    ConcernRule(
      name: "global-prefetch-ignored", severity: .note, scope: .installation,
      releases: RabbitMQFeature.globalPrefetch.laterReleases,
      text: "Global prefetch becomes a limit per consumer, for all queue types.",
      source: "rabbit_channel:handle_method/3", demonstration: "global_prefetch",
      test: .installation("global-prefetch") { $0.from.has(.globalPrefetch) }),
    ConcernRule(
      name: "exclusive-consumer", severity: .note, scope: .moving,
      text: "A quorum queue ignores a consumer's exclusive flag; use x-single-active-consumer.",
      source: "rabbitmq.com/docs/consumers", demonstration: "exclusive_consumer",
      test: .installation("exclusive-consumer")),
    ConcernRule(
      name: "cancel-on-ha-failover", severity: .note, scope: .moving,
      releases: RabbitMQFeature.mirroredQueues.releases,
      text: "A quorum queue refuses a consumer with the argument x-cancel-on-ha-failover.",
      source: "rabbit_amqqueue:check_consume_arguments/3", demonstration: "cancel_on_ha_failover",
      test: .installation("cancel-on-ha-failover")),
    ConcernRule(
      name: "priorities-implicit", severity: .note, scope: .moving,
      releases: RabbitMQFeature.quorumPriorities.releases,
      text: "The priority of a message reorders a quorum queue even without x-max-priority.",
      source: guide, demonstration: "priorities_implicit", test: .installation("priority")),
    ConcernRule(
      name: "delivery-limit-nacks", severity: .note, scope: .installation,
      releases: RabbitMQFeature.deliveryLimitIgnoresNacks.releases,
      text: "A requeue by basic.nack does not count towards the delivery limit; basic.reject does.",
      source: guide, demonstration: "delivery_limit_nacks",
      test: .installation("delivery-limit") { !$0.from.has(.deliveryLimitIgnoresNacks) }),
  ]

  private static let upgrades = [
    ConcernRule(
      name: "upgrade-path", severity: .change, scope: .installation,
      text: "An upgrade in place cannot skip these versions; 4.3 upgrades only from 4.2.",
      source: upgradeGuide, demonstration: nil,
      test: .installation { route in
        let lead = "Upgrade to \(route.stops.joined(separator: ", then to ")) first."
        return route.stops.isEmpty ? [] : [Match(key: "upgrade-path", lead: lead)]
      }),
    ConcernRule(
      name: "feature-flags", severity: .change, scope: .installation,
      text: """
        Before each upgrade in place, run rabbitmqctl enable_feature_flag all. A 3.13 cluster with \
        Khepri cannot be upgraded.
        """,
      source: upgradeGuide, demonstration: nil,
      test: .installation("feature-flags") {
        $0.from.series < $0.to.series
      }),
    ConcernRule(
      name: "message-size", severity: .note, scope: .installation,
      releases: RabbitMQFeature.smallerMessageSizeLimit.releases,
      text: "The default of max_message_size falls from 128 MiB to 16 MiB.",
      source: "deps/rabbit/Makefile", demonstration: "message_size",
      test: .installation("max-message-size", if: \.entersVersion4)),
    ConcernRule(
      name: "frame-size", severity: .note, scope: .installation,
      releases: RabbitMQFeature.largerMinimumFrameSize.releases,
      text: """
        A client with a frame_max below 8192 cannot connect. Check your clients and rabbitmq.conf; \
        amqplib for Node.js defaults to 4096 before 0.10.7.
        """,
      source: "release-notes/4.1.0.md", demonstration: nil,
      test: .installation("frame-max") { !$0.from.has(.largerMinimumFrameSize) }),
    ConcernRule(
      name: "death-counts", severity: .note, scope: .installation,
      releases: RabbitMQFeature.republishedDeathCounts.laterReleases,
      text: """
        The counts in x-death no longer grow when a client republishes a message, so a retry loop \
        that relies on them never ends. Count the attempts in a header of your own.
        """,
      source: "release-notes/4.0.1.md", demonstration: nil,
      test: .installation("x-death") { $0.from.has(.republishedDeathCounts) }),
    ConcernRule(
      name: "stalled-snapshots", severity: .change, scope: .installation,
      releases: RabbitMQFeature.stalledSnapshotsAfterUpgrade.releases,
      text: """
        Do not upgrade in place to 4.3.0 to 4.3.3; choose 4.3.4 or later. Quorum queues that once \
        ran on 3.13 can stop taking snapshots, so their logs keep growing (rabbitmq-server#16974).
        """,
      source: "release-notes/4.3.4.md", demonstration: nil,
      test: .installation("target-version") { $0.from < $0.to }),
  ]

  private static let delayedExchangeType = "x-delayed-message"
  /// The exchange types of the plugins that come with RabbitMQ.
  private static let bundledExchangeTypes = [
    "x-consistent-hash", "x-federation-upstream", "x-jms-topic", "x-local-random", "x-modulus-hash",
    "x-random", "x-recent-history",
  ]

  private static let exchanges = [
    ConcernRule(
      name: "delayed-exchange", severity: .change, scope: .installation,
      releases: RabbitMQFeature.mnesia.laterReleases,
      text: """
        The delayed message plugin needs Mnesia, so it does not run on RabbitMQ 4.3. Before the \
        upgrade, replace it, for example by queues with a TTL and a dead letter exchange, and wait \
        for the messages that it holds.
        """,
      source: "release-notes/4.3.0.md", demonstration: nil,
      test: .exchangeType { $0 == delayedExchangeType }),
    ConcernRule(
      name: "community-exchange", severity: .note, scope: .installation,
      releases: RabbitMQFeature.mnesia.laterReleases,
      text: """
        RabbitMQ 4.3 has no Mnesia, in which some community plugins keep their state. Check that \
        the exchange's plugin supports 4.3.
        """,
      source: "release-notes/4.3.0.md", demonstration: nil,
      test: .exchangeType { type in
        type != delayedExchangeType && !RouteGraph.builtInTypes.contains(type)
          && !bundledExchangeTypes.contains(type)
      }),
  ]

  private static func differences(from old: QueueSettings, to new: QueueSettings) -> [Match] {
    behaviour.filter { old[$0] != new[$0] }.map { key in
      let (first, second) = (old[key]?.description ?? "unset", new[key]?.description ?? "unset")
      return Match(key: key, lead: "It changes from \(first) to \(second).")
    }
  }

  private static func removal(of argument: QueueSettings.Entry) -> Match {
    Match(
      key: String(argument.key.dropFirst(2)), lead: "Remove \(argument.key) from the declaration.")
  }
}

extension ConcernRule.Subject {
  fileprivate var hasPriorities: Bool { queue.arguments["x-max-priority"]?.integer ?? 0 > 0 }
  fileprivate var rejectsPublishes: Bool { after["overflow"] == .string("reject-publish") }
  fileprivate var discards: String {
    after["dead-letter-exchange"] == nil ? "drops" : "dead-letters"
  }
}
