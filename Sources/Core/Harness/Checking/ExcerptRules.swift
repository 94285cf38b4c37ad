package import Operations

/// What may be left out of a history so that what is left still proves what the whole one does.
///
/// Reduction is sound if every excerpt of a legal history is legal. So a message is removed with
/// all its events, and everything that could excuse the broker stays. Removing messages is sound
/// because:
///
/// - at-least-once, dead-letters: fewer are missing, while the indeterminate takes stay. This fails
///   with a length limit, a delivery limit, automatic acks or transient messages.
/// - channel-order, delivery-protocol: gaps are allowed.
/// - prefetch, single-active: fewer messages are held, and fewer deliveries have fewer switches.
/// - linearizability: a valid order remains valid without some values.
/// - empty-while-ready, requeue-position: fewer messages are definitely ready.
/// - eventual-drain, clean-logs, queue-lifecycle, oldest-promoted: no single message matters.
///
/// It is unsound for bounded-unavailability, replicas-agree, no-orphans, cluster-recovers and
/// progress, where removal could create an outage, an idle queue or a stuck message. The other
/// guarantees check each message by itself.
package enum Reducibility: Hashable, Sendable {
  /// Whole messages: a legal history without them is legal.
  case messages
  /// Every message: the guarantee is not about any.
  case allMessages
  /// Nothing, for the reason given.
  case nothing(String)
}

/// What an excerpt needs of a history in order to be judged by one guarantee.
package struct ExcerptRules: Hashable, Sendable {
  /// Which messages besides those that a witness names may be needed to prove it.
  package enum Companions: Hashable, Sendable {
    /// None: the guarantee is about one message, or those that are named.
    case none
    /// What nobody received: operations in doubt explain some of it, and not all.
    case unreceived
    /// What nobody was done with when the violation began, and as much of the rest as there is room
    /// for.
    case unfinished
    /// Those published shortly before and after: they show which sessions were alive, and since
    /// when something can have been sent.
    case nearest
  }

  /// Which dequeues in doubt may explain what is missing.
  package enum Doubts: Hashable, Sendable {
    /// None.
    case none
    /// Those that the broker forgets what they take.
    case takes
    /// All.
    case all
  }

  /// What else of a history is kept, since it may excuse something or is what is wrong.
  package struct Excuses: OptionSet, Hashable, Sendable {
    /// The set as a number.
    package let rawValue: UInt16

    /// A set.
    package init(rawValue: UInt16) {
      self.rawValue = rawValue
    }

    /// Faults.
    package static let faults = Excuses(rawValue: 1)
    /// What the harness saw of nodes and leaders.
    package static let disturbances = Excuses(rawValue: 2)
    /// The loss of a consumer.
    package static let consumerLosses = Excuses(rawValue: 4)
    /// Later proofs of emptiness.
    package static let proofs = Excuses(rawValue: 8)
    /// Lines of logs.
    package static let logs = Excuses(rawValue: 16)
    /// Confirms.
    package static let answers = Excuses(rawValue: 32)
    /// Consumers, by what they may hold or by what they have room for.
    package static let consumes = Excuses(rawValue: 64)
    /// Settlements of many, which may have settled what nobody saw.
    package static let unseenSettlements = Excuses(rawValue: 128)
    /// The loss of a session, whoever's: something may have been sent to it that nobody read.
    package static let hiddenDeliveries = Excuses(rawValue: 256)
    /// Sessions on which the broker broke the protocol.
    package static let breaches = Excuses(rawValue: 512)
  }

  /// What may be left out.
  package var reducibility: Reducibility
  /// Which messages may be needed.
  package var companions: Companions
  /// Which dequeues in doubt may explain what is missing.
  package var doubts: Doubts
  /// What else may excuse something, and is kept.
  package var keeps: Excuses
  /// Whether those consumers do not whose sessions got nothing that is left.
  package var dropsIdleConsumers: Bool

  init(
    _ companions: Companions, reducing reducibility: Reducibility = .messages,
    doubts: Doubts = .none, keeps: Excuses = [], dropsIdleConsumers: Bool = false
  ) {
    self.reducibility = reducibility
    self.companions = companions
    self.doubts = doubts
    self.keeps = keeps
    self.dropsIdleConsumers = dropsIdleConsumers
  }

  static let ofLinearizability = ExcerptRules(
    .unfinished, doubts: .all, keeps: [.consumes, .faults, .disturbances, .unseenSettlements])

  package static let ofStreams = ExcerptRules(
    .none, reducing: .nothing("a stream is checked against the final read of its whole log"),
    keeps: .faults)

  package static let ofSideClients = ExcerptRules(
    .none, reducing: .nothing("a churned or bound queue is checked against its whole audit"),
    keeps: .faults)

  /// Whether a dequeue of this kind that ends in doubt may explain what is missing.
  package func explains(_ action: Action) -> Bool {
    switch doubts {
    case .none: false
    case .takes: action != .get
    case .all: true
    }
  }
}

extension Guarantee {
  package func excerptRules(of queue: QueueID, in header: HistoryHeader) -> ExcerptRules {
    let isStream = header.queues.contains { $0.id == queue && $0.isStream }
    var rules = facts.excerpt
    // An unseen requeue can reorder dead letters.
    if self == .channelOrder, header.queues.contains(where: { $0.deadLetters == queue }) {
      rules.keeps = [.faults, .disturbances, .consumes, .hiddenDeliveries]
      rules.doubts = .all
    }
    return isStream && Self.ofStreamContents.contains(self) ? .ofStreams : rules
  }
}
