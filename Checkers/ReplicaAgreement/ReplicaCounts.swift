import Operations

/// How many messages the replicas of a queue held, as a proof of emptiness counts them, whether it
/// succeeded or failed.
struct ReplicaCounts: Hashable, Sendable {
  /// What is known of one replica.
  struct Replica: Hashable, Sendable {
    var node: NodeID
    /// The lowest and the highest of the counts.
    var counts: ClosedRange<Int>
  }
  /// The replicas of which somebody counted the messages, in the order of the counts.
  private(set) var replicas: [Replica] = []
  /// Why these are not the counts of all replicas of one queue at one time; nil if they are.
  private(set) var shortcoming: String?

  /// What the evidence says; without it nothing is known.
  init(_ evidence: EmptinessEvidence?) {
    guard let evidence else {
      shortcoming = "the replicas' message counts were not recorded"
      return
    }
    for count in evidence.replicas {
      if count.isOnline, let depth = count.depth { add(depth, of: count.replica) }
    }
    shortcoming = Self.shortcoming(of: evidence)
    if shortcoming == nil, replicas.isEmpty {
      shortcoming = "messages were not counted per replica"
    }
  }

  /// Whether all nodes were there and each counted everything.
  var isWhole: Bool { shortcoming == nil }

  /// Whether the counts of each replica agree with one another.
  var areSteady: Bool { replicas.allSatisfy { $0.counts.count == 1 } }

  /// Two replicas that held different numbers of messages.
  var difference: (Replica, Replica)? {
    guard let first = replicas.first,
      let other = replicas.first(where: { $0.counts != first.counts })
    else { return nil }
    return (first, other)
  }

  private mutating func add(_ count: Int, of node: NodeID) {
    guard let place = replicas.firstIndex(where: { $0.node == node }) else {
      replicas.append(Replica(node: node, counts: count...count))
      return
    }
    let known = replicas[place].counts
    replicas[place].counts = min(known.lowerBound, count)...max(known.upperBound, count)
  }

  private static func shortcoming(of evidence: EmptinessEvidence) -> String? {
    func names(_ nodes: [NodeID]) -> String {
      nodes.map(\.description).joined(separator: ", ")
    }
    if !evidence.unasked.isEmpty { return "\(names(evidence.unasked)) did not answer" }
    if !evidence.strangers.isEmpty { return "\(names(evidence.strangers)) did not know the queue" }
    let offline = evidence.replicas.filter { !$0.isOnline }.map(\.replica)
    if let first = offline.first { return "the replica on \(first) was offline" }
    if let missing = evidence.replicas.first(where: { $0.depth == nil }) {
      return "\(missing.seenBy) could not count the replica on \(missing.replica)"
    }
    if let missing = evidence.queues.first(where: { $0.ready == nil || $0.unacknowledged == nil }) {
      return "\(missing.seenBy) could not count the queue"
    }
    if evidence.looks == nil { return "the polled nodes were not recorded" }
    if evidence.isWell == nil { return "the cluster's health was not recorded" }
    if evidence.isWell == false { return "the cluster was unhealthy during the replica count" }
    return nil
  }
}
