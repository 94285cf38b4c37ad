package import CanonicalJSON
import Environment
package import Operations

/// The behaviours of one queue, with what the run and the checkers must know of them beyond its
/// arguments and policies.
package struct QueueUsage: Hashable, Sendable, JSONRecord {
  /// One behaviour, as the plan records it.
  package struct Entry: Hashable, Sendable {
    package var name: String
    /// What it does with its parameter, as a clause.
    package var words: String
    /// What shows in a history that it occurred.
    package var sign: BehaviourSign

    package init(name: String, words: String, sign: BehaviourSign) {
      self.name = name
      self.words = words
      self.sign = sign
    }
  }

  private static let formatVersion = 1

  package var behaviours: [Entry] = []
  package var marks = MessageMarks()
  /// The largest body, in bytes.
  package var largestBody = 0
  /// Whether each subscriber has the number of its node as its priority.
  package var ranksConsumers = false
  /// Whether the clients use methods or flags that only Stoat's own AMQP client has.
  package var needsOwnClient = false
  /// Consumers work for this long, stall for as long, and so on; zero if they never stall.
  package var stall = Duration.zero
  /// The mean pauses between an operator's actions; zero for none.
  package var purgeInterval = Duration.zero
  package var redeclareInterval = Duration.zero
  package var policyInterval = Duration.zero

  package init() {}

  /// Whether an operator removes messages.
  package var isEmptied: Bool { purgeInterval > .zero || redeclareInterval > .zero }

  package static let codec = JSONCodec<Self>.object(isStrict: true) { field in
    let version = try field("format_version", { _ in formatVersion }, .integer(in: 1...Int.max))
    try field.require(version == formatVersion, "format_version", expected: "\(formatVersion)")
    let time = JSONCodec<Duration>.duration(in: .zero ... .seconds(86_400))
    var usage = QueueUsage()
    usage.behaviours = try field("behaviours", \.behaviours, .list(entry))
    usage.largestBody = try field("largest_body", \.largestBody, .integer(in: 0...1 << 30))
    usage.marks.priorities = try field(
      "priorities", \.marks.priorities, .integer(in: 0...MessageMarks.maxPriorities), omitting: 0)
    usage.marks.expiration = try field("expiration_ns", \.marks.expiration, time, omitting: .zero)
    usage.ranksConsumers = try field("ranks_consumers", \.ranksConsumers, .bool, omitting: false)
    usage.needsOwnClient = try field("needs_own_client", \.needsOwnClient, .bool, omitting: false)
    usage.stall = try field("stall_ns", \.stall, time, omitting: .zero)
    usage.purgeInterval = try field("purge_ns", \.purgeInterval, time, omitting: .zero)
    usage.redeclareInterval = try field("redeclare_ns", \.redeclareInterval, time, omitting: .zero)
    usage.policyInterval = try field("policy_change_ns", \.policyInterval, time, omitting: .zero)
    return usage
  }

  private static let entry = JSONCodec<Entry>.object(isStrict: true) { field in
    try Entry(
      name: field("name", \.name, .string), words: field("words", \.words, .string),
      sign: field("sign", \.sign, .choice))
  }
}

extension QueuePlan {
  /// The policy keys that an operator changes and removes.
  package static let limitKeys = [
    "delivery-limit", "max-length", "max-length-bytes", "message-ttl",
  ]
  /// A changed policy has limits that are this many times the planned ones.
  package static let changedLimitFactor = 2
  /// How long a queue may take to apply a policy.
  package static let policyLag = Duration.seconds(2)

  /// The queue after an operator's action on its policy.
  package func after(_ action: OperatorAction) -> QueuePlan {
    var queue = self
    for key in Self.limitKeys where action != .setPolicy {
      guard let limit = policy[key]?.integer else { continue }
      queue.policy[key] =
        action == .changePolicy ? .integer(limit * Int64(Self.changedLimitFactor)) : nil
    }
    return queue
  }
}
