import Environment
import Operations

/// The masters that one mirrored queue has had, whom each succeeded, and which messages each held.
struct MasterLineage: Sendable {
  /// A mirror, from its join until it is promoted or discarded.
  struct Mirror: Sendable {
    var joinedAt: Instant
    /// Whether its node had a replica before.
    var hasRejoined: Bool
    var purgedAt: Instant?
    /// When its master removed it, which a mirror that is cut off does not learn.
    var droppedAt: Instant?
    var isSynchronised = false
    /// The master that it follows, and since when.
    var master: (node: NodeID, since: Instant)?
    /// The lifetime of the node's previous mirror, if that discarded its messages while it was
    /// running and synchronised.
    var discarded: ClosedRange<Instant>?
  }

  /// The members of a replica's view, and since when.
  struct StoredView: Sendable {
    var members: [NodeID]
    var since: Instant
  }

  /// The time in which one replica was master without interruption.
  struct Term: Sendable {
    var node: NodeID
    var startedAt: Instant
    var endedAt: Instant?
    var wasDiscarded = false
    /// When its node discarded its messages, during the term or after it.
    var discardedAt: Instant?
    /// Whether it had a synchronised mirror at its last step.
    var hasSynchronisedMirror = false
    /// The last view of a replica that became master from its disk.
    var recoveredView: StoredView?
    /// Whether it began with a promotion rather than a declaration or a restart.
    var wasPromoted: Bool
    /// The index of the term that it succeeded.
    var parent: Int?
    /// The mirror that it was before; nil for a new queue and for a master that restarted.
    var mirror: Mirror?
    /// Every message that it inherited or enqueued, and when.
    var held: [MessageID: Instant]
  }

  /// How a message first entered the queue.
  struct Enqueue: Sendable {
    var term: Int
    var at: Instant
    /// The master's mirrors at that time.
    var mirrors: [NodeID]
  }

  private(set) var terms: [Term] = []
  private(set) var enqueues: [MessageID: Enqueue] = [:]
  /// When a master first removed a message, for an ack or any other reason.
  private(set) var removed: [MessageID: Instant] = [:]
  private var mirrors: [NodeID: Mirror] = [:]
  private var openTerms: [NodeID: Int] = [:]
  private var formerHosts: Set<NodeID> = []
  private var storedViews: [NodeID: StoredView] = [:]
  private var discardedMirrors: [NodeID: ClosedRange<Instant>] = [:]

  func isMaster(_ node: NodeID) -> Bool { openTerms[node] != nil }

  /// The terms that lead to the last master, newest first.
  var survivors: [Int] {
    ancestry(of: terms.lastIndex(where: { $0.endedAt == nil }) ?? terms.indices.last)
  }

  /// The last surviving term from which an abandoned one descends, and the first term of each
  /// branch after it. There is one branch if that term is the last master's.
  func fork(of abandoned: Int) -> (origin: Term, branches: [Term])? {
    let chains = [ancestry(of: abandoned), survivors]
    guard let origin = chains[0].first(where: { chains[1].contains($0) }) else { return nil }
    let branches = chains.compactMap { chain in chain.last(where: { $0 > origin }) }
    return (terms[origin], branches.map { terms[$0] })
  }

  func ancestry(of term: Int?) -> [Int] {
    guard let term else { return [] }
    return Array(sequence(first: term) { terms[$0].parent })
  }

  mutating func join(_ node: NodeID, at now: Instant) {
    discard(node, wasRunning: false, at: now)
    let isFirst = formerHosts.insert(node).inserted
    mirrors[node] = Mirror(
      joinedAt: now, hasRejoined: !isFirst, discarded: discardedMirrors.removeValue(forKey: node))
  }

  /// Takes the view of a replica that is running, or has stopped in this step.
  mutating func store(_ view: ReplicaView, on node: NodeID, at now: Instant) {
    if storedViews[node]?.members != view.members {
      storedViews[node] = StoredView(members: view.members, since: now)
    }
    if let index = openTerms[node] {
      terms[index].hasSynchronisedMirror = view.hasSynchronisedMirror
    }
  }

  mutating func purge(_ node: NodeID, at now: Instant) { mirrors[node]?.purgedAt = now }

  mutating func drop(_ node: NodeID, by master: NodeID, at now: Instant) {
    if mirrors[node]?.master?.node == master { mirrors[node]?.droppedAt = now }
  }

  mutating func follow(_ master: NodeID?, on node: NodeID, isSynchronised: Bool, at now: Instant) {
    guard var mirror = mirrors[node] else { return }
    mirror.isSynchronised = isSynchronised
    if let master, master != node, mirror.master?.node != master { mirror.master = (master, now) }
    mirrors[node] = mirror
  }

  mutating func discard(_ node: NodeID, wasRunning: Bool, at now: Instant) {
    if let mirror = mirrors.removeValue(forKey: node), wasRunning, mirror.isSynchronised {
      discardedMirrors[node] = mirror.joinedAt...now
    }
    storedViews[node] = nil
    if let index = terms.lastIndex(where: { $0.node == node }), terms[index].discardedAt == nil {
      terms[index].discardedAt = now
    }
    endTerm(of: node, at: now, isDiscarded: true)
  }

  mutating func endTerm(of node: NodeID, at now: Instant, isDiscarded: Bool = false) {
    guard let index = openTerms.removeValue(forKey: node) else { return }
    terms[index].endedAt = now
    terms[index].wasDiscarded = isDiscarded
  }

  /// A stopped replica becomes master with the messages on its disk.
  mutating func recover(_ node: NodeID, holding messages: Set<MessageID>, at now: Instant) {
    startTerm(on: node, holding: messages, wasSynchronised: nil, at: now)
    terms[terms.count - 1].recoveredView = storedViews[node]
  }

  /// A replica becomes master with these messages; `wasSynchronised` is nil unless it is promoted.
  mutating func startTerm(
    on node: NodeID, holding messages: Set<MessageID>, wasSynchronised: Bool?, at now: Instant
  ) {
    endTerm(of: node, at: now)
    formerHosts.insert(node)
    var mirror = mirrors.removeValue(forKey: node)
    if let wasSynchronised { mirror?.isSynchronised = wasSynchronised }
    var parent = mirror == nil ? terms.lastIndex(where: { $0.node == node }) : nil
    if let master = mirror?.master {
      parent =
        terms.firstIndex { $0.node == master.node && ($0.endedAt ?? now) >= master.since }
        ?? terms.lastIndex { $0.node == master.node }
    }
    // A classic queue that gets a policy has messages that no master was seen to enqueue.
    var held: [MessageID: Instant] = [:]
    for message in messages {
      held[message] = now
      if enqueues[message] == nil {
        enqueues[message] = Enqueue(term: terms.count, at: now, mirrors: [])
      }
    }
    let term = Term(
      node: node, startedAt: now, wasPromoted: wasSynchronised != nil,
      parent: parent ?? terms.indices.last, mirror: mirror, held: held)
    openTerms[node] = terms.count
    terms.append(term)
  }

  /// Returns false if a promoted master has had the message before. One that restarted cannot
  /// recognise a publish that a channel sends again.
  mutating func enqueue(
    _ message: MessageID, on node: NodeID, mirrors: [NodeID], at now: Instant
  ) -> Bool {
    guard let index = openTerms[node] else { return true }
    if enqueues[message] == nil {
      enqueues[message] = Enqueue(term: index, at: now, mirrors: mirrors)
    }
    return terms[index].held.updateValue(now, forKey: message) == nil || !terms[index].wasPromoted
  }

  mutating func remove(_ message: MessageID, at now: Instant) {
    if removed[message] == nil { removed[message] = now }
  }
}
