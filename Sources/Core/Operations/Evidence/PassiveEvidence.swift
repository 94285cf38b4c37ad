/// What the protocol alone said of a queue that was to be found empty: the evidence of an `emptied`
/// event, or of an `undrained` one where the nodes could not be asked past it.
///
/// It is weaker than `EmptinessEvidence`: a passive declaration counts what can be delivered at the
/// queue's leader, and neither what is delivered and not settled, nor any replica. And some brokers
/// answer with zeros for a queue whose leader they cannot reach. So it counts as empty only while
/// the broker also knows of exactly the run's own consumers, or answers the run's gets.
public struct PassiveEvidence: Hashable, Sendable {
  /// How many looks in a row, between which nothing was delivered, found the queue empty; two are
  /// needed. Nil if unknown.
  public var looks: Int?
  /// What was counted through each node that answered.
  public var counts: [PassiveCount]
  /// The nodes through which nothing was learnt.
  public var unasked: [NodeID]
  /// The nodes that did not know the queue.
  public var strangers: [NodeID]
  /// How many of the run's own clients consumed from the queue; nil if unknown.
  public var consumers: Int?
  /// How many deliveries they had not settled; nil if unknown.
  public var held: Int?
  /// How many of their gets found the queue empty since the look before; nil if unknown.
  public var emptyGets: Int?
  /// Whether, after the second look, each consumer was answered on its own channel that nothing is
  /// ready: behind everything that had been delivered to it, and nothing had. Nil if unknown.
  public var isFlushed: Bool?

  /// Evidence.
  public init(
    looks: Int?, counts: [PassiveCount] = [], unasked: [NodeID] = [], strangers: [NodeID] = [],
    consumers: Int? = nil, held: Int? = nil, emptyGets: Int? = nil, isFlushed: Bool? = nil
  ) {
    self.looks = looks
    self.counts = counts
    self.unasked = unasked
    self.strangers = strangers
    self.consumers = consumers
    self.held = held
    self.emptyGets = emptyGets
    self.isFlushed = isFlushed
  }

  /// Whether this look found nothing ready through any node, nothing in the run's own hands, and
  /// every node that answered knowing of the run's consumers and of no other, or answering its
  /// gets.
  public var isEmpty: Bool {
    guard !counts.isEmpty, unasked.isEmpty, strangers.isEmpty, held == 0, let consumers else {
      return false
    }
    let isAnswered = consumers > 0 || emptyGets ?? 0 > 0
    return isAnswered && counts.allSatisfy { $0.ready == 0 && $0.consumers == consumers }
  }

  /// Whether no message can be anywhere any more: none is ready, none is in the hands of consumers,
  /// who are the run's own, and none is on its way to one.
  public var provesEmptiness: Bool { looks == 2 && isFlushed == true }

  /// Whether somebody counted a message that could be delivered.
  public var hasMessages: Bool { counts.contains { $0.ready > 0 } }

  /// Whether nobody counted a message and the queue was not found empty either, so that nobody
  /// knows.
  public var isOpen: Bool { looks != 2 && !hasMessages }
}

/// What a broker counted in a queue, as the protocol tells it.
public struct PassiveCount: Hashable, Sendable {
  /// The node through which it was asked.
  public var seenBy: NodeID
  /// Messages that can be delivered.
  public var ready: Int
  /// Consumers, whoever they are.
  public var consumers: Int

  /// A count.
  public init(seenBy: NodeID, ready: Int, consumers: Int) {
    self.seenBy = seenBy
    self.ready = ready
    self.consumers = consumers
  }
}

extension PassiveEvidence: CustomStringConvertible {
  /// For people: what was found, or what stands in the way.
  public var description: String {
    if looks == 2 {
      return "found empty twice over AMQP: no message could be delivered, and the run's own "
        + "clients held none"
        + (isFlushed == true ? ", nor was any in flight to them" : "")
    }
    var complaints = unasked.map { "\($0) could not be polled" }
    complaints += strangers.map { "\($0) does not know the queue" }
    for count in counts {
      if count.ready > 0 { complaints.append("\(count.seenBy) counts \(count.ready) ready") }
      if let consumers, count.consumers != consumers {
        complaints.append(
          "\(count.seenBy) counts \(count.consumers) consumers, but the run has \(consumers)")
      }
    }
    if let held, held > 0 { complaints.append("the run's own clients hold \(held) unacked") }
    if consumers == 0, emptyGets ?? 0 == 0 { complaints.append("no consumers and no basic.get") }
    if !complaints.isEmpty { return complaints.joined(separator: "; ") }
    return looks == 1 ? "found empty only once, over AMQP" : "unknown"
  }
}
