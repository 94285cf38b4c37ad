/// How often something happened that could have broken a guarantee.
///
/// Each checker states with its findings what it judged: `held over 3,403 deliveries`.
public struct Exercise: Hashable, Sendable {
  /// What happened.
  public var kind: ExerciseKind
  /// How often.
  public var count: Int

  /// So much of something.
  public init(_ kind: ExerciseKind, _ count: Int) {
    self.kind = kind
    self.count = count
  }
}

/// What can exercise a guarantee; the raw value is its name in results.json and in the lines of
/// `stoat check`.
public enum ExerciseKind: String, Hashable, Sendable, CaseIterable {
  /// Messages that the broker confirmed.
  case confirmedMessages = "confirmed-messages"
  /// Deliveries, whatever they brought.
  case deliveries
  /// Deliveries of messages that had been delivered before.
  case repeats
  /// Deliveries that their consumer gave back, or that were lost with its session.
  case deliveriesGivenBack = "deliveries-given-back"
  /// Deliveries of a message that had come before, or while two sessions got messages at once.
  case holdsThatCouldOverlap = "holds-that-could-overlap"
  /// Acks, settled by a proof, after which something could have brought the message back.
  case settledAcks = "settled-acks"
  /// First deliveries that had to come after another one of the same publishing session.
  case orderedPairs = "ordered-pairs"
  /// Dead letters that came, or whose message was discarded or never came.
  case deadLetters = "dead-letters"
  /// Proofs that the queue is empty.
  case proofsOfEmptiness = "proofs-of-emptiness"
  /// Attempts to prove that the queue is empty.
  case drainAttempts = "attempts-to-prove-it-empty"
  /// Gets, takes and drains that brought a message or found the queue empty.
  case answeredDequeues = "answered-dequeues"
  /// Gets, takes and drains that found the queue empty.
  case emptyAnswers = "empty-answers"
  /// Publishes that the broker answered, positively or not.
  case answeredPublishes = "answered-publishes"
  /// Messages that came back as unroutable.
  case returnedMessages = "returned-messages"
  /// Publishes that were offered in the load phase.
  case offeredPublishes = "offered-publishes"
  /// For how long publishes were offered.
  case offeredMilliseconds = "milliseconds-of-offers"
  /// Times at which a consumer held as many messages as its prefetch allows.
  case fullConsumers = "full-consumers"
  /// Nodes whose logs were read.
  case readLogs = "logs-read"
  /// Replicas whose messages were counted.
  case countedReplicas = "counted-replicas"
  /// Messages that a consumer was done with.
  case effects
  /// Effects whose acks a proof of emptiness settled.
  case settledEffects = "settled-effects"
  /// Times at which a message was surely ready.
  case readyMessages = "ready-messages"
  /// Messages that were surely back in the queue, and came again.
  case returnsJudged = "returns"
  /// Deliveries that might have overtaken something.
  case placedDeliveries = "placed-deliveries"
  /// Times at which one of several mirrors took the place of a leader that was gone.
  case promotions
  /// Churned queues that had to exist, or had to be gone, and were audited.
  case auditedQueues = "audited-queues"
}

extension ExerciseKind {
  /// What so many of them are called: `deliveries`, but `delivery` of one.
  public func words(_ count: Int) -> String {
    var words = plural.split(separator: " ").map { String($0) }
    // The first word that is a plural is the noun; what follows says more about it.
    if count == 1, let noun = words.firstIndex(where: { $0.hasSuffix("s") }) {
      words[noun] = Self.singular(words[noun])
    }
    return words.joined(separator: " ")
  }

  private var plural: String {
    switch self {
    case .repeats: "duplicate deliveries"
    case .deliveriesGivenBack: "requeued deliveries"
    case .holdsThatCouldOverlap: "deliveries that could overlap"
    case .settledAcks: "acks known to have taken effect"
    case .proofsOfEmptiness: "empty-queue confirmations"
    case .drainAttempts: "drain attempts"
    case .emptyAnswers: "empty dequeues"
    case .offeredPublishes: "attempted publishes"
    case .offeredMilliseconds: "milliseconds of load"
    case .fullConsumers: "times at the prefetch limit"
    case .effects: "processed messages"
    case .settledEffects: "messages definitely acked"
    case .returnsJudged: "requeues"
    case .placedDeliveries: "deliveries that could overtake"
    case .confirmedMessages, .deliveries, .orderedPairs, .deadLetters, .answeredDequeues,
      .answeredPublishes, .returnedMessages, .readLogs, .countedReplicas, .readyMessages,
      .auditedQueues, .promotions:
      rawValue.split(separator: "-").joined(separator: " ")
    }
  }

  private static func singular(_ plural: String) -> String {
    if plural.hasSuffix("ies") { return plural.dropLast(3) + "y" }
    return String(plural.dropLast(plural.hasSuffix("shes") ? 2 : 1))
  }
}

extension Exercise: CustomStringConvertible {
  /// `222 deliveries`, for people.
  public var description: String { "\(count) \(kind.words(count))" }
}
