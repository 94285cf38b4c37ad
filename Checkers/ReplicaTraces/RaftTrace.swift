import Environment
import Operations

/// What the replicas of one Raft log did.
struct RaftTrace {
  /// Each node's are in its own order.
  let entries: [AppliedEntry]
  let events: [RaftEvent]
  /// The events of each replica, from its blank start on.
  let replicas: [[RaftEvent]]
  /// One for each leader of each term, in the order of the terms.
  let elections: [RaftEvent]
  /// The first application of each index, in the order of the indexes.
  let log: [AppliedEntry]
  /// The entries of `log` that change the members.
  let changes: [(entry: AppliedEntry, members: [String])]

  init(entries: [AppliedEntry], events: [RaftEvent]) {
    self.entries = entries
    self.events = events
    var replicas: [[RaftEvent]] = []
    for event in events {
      if event.isBlankStart || replicas.last?.last?.node != event.node { replicas.append([]) }
      replicas[replicas.count - 1].append(event)
    }
    self.replicas = replicas
    elections = events.filter { $0.kind == .leader }.grouped { [$0.term, Int($0.node.rawValue)] }
      .map { $0[0] }.sorted { $0.term < $1.term }
    log = FirstApplications(entries).ordered.map { entries[Int($0)] }
    changes = log.compactMap { entry in entry.nodes(of: "members").map { (entry, $0) } }
  }

  /// The first election of this term, or the one that `node` won.
  func election(of term: Int, by node: NodeID? = nil) -> RaftEvent? {
    elections[elections.firstPlace { $0.term < term }...].prefix { $0.term == term }
      .first { node == nil || $0.node == node }
  }

  func entry(at index: Int) -> AppliedEntry? {
    let place = log.firstPlace { $0.index < index }
    return place < log.count && log[place].index == index ? log[place] : nil
  }

  /// The last change of the members in a leader's log. Nil if there is none, or if that log is not
  /// known to be the one that was applied.
  func membership(before election: RaftEvent) -> (index: Int, members: [String])? {
    guard entry(at: election.last.index + 1)?.term == election.term else { return nil }
    return membership(upTo: election.last.index)
  }

  /// Nil if there is no change, or if an entry since then is missing from the traces.
  func membership(upTo last: Int) -> (index: Int, members: [String])? {
    let end = changes.firstPlace { $0.entry.index <= last }
    guard let change = changes[..<end].last else { return nil }
    let index = change.entry.index
    let following = log.firstPlace { $0.index <= last } - log.firstPlace { $0.index <= index }
    return following == last - index ? (index, change.members) : nil
  }

  /// The event with which a replica ends each installation of a snapshot.
  var installs: [RaftEvent] {
    var found: [RaftEvent] = []
    for replica in replicas {
      for (before, after) in zip(replica, replica.dropFirst()) where before.kind == .receiveSnapshot
      {
        if after.kind == .follower, before.appliedIndex < after.appliedIndex { found.append(after) }
      }
    }
    return found
  }

  /// Each enqueue that was ignored, and the index at which its message was accepted.
  var ignoredEnqueues: [(entry: AppliedEntry, accepted: Int?)] {
    var accepted: [MessageID?: Int] = [:]
    for entry in log where entry.action == .enqueue { accepted[entry.message] = entry.index }
    return log.filter { $0.action == .ignored && $0.message != nil }.map {
      ($0, accepted[$0.message])
    }
  }
}
