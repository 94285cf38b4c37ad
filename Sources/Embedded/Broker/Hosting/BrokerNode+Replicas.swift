import Environment
import Raft

/// What committed entries do to the replicas of quorum queues, and what leaders tell of it.
extension BrokerNode {
  mutating func apply(_ entries: [LogEntry<[UInt8]>], from first: LogIndex, to queue: UInt32) {
    var effects: [QueueEffect] = []
    for (offset, entry) in entries.enumerated() {
      guard let place = hosted.replicas.place(of: queue) else { return }
      hosted.replicas[place].applied = first + offset
      switch entry.content {
      case .noOperation:
        // M9: deduplication starts afresh in each term.
        if configuration.planted.contains(.deduplicationReset) {
          hosted.replicas[place].queue.forgetPublishNumbers()
        }
        if hosted.replicas[place].raft.role == .leader,
          hosted.replicas[place].raft.term == entry.term
        {
          takeOffice(place)
        }
      case .membership: if entry.term != .zero { transitions.record(.membershipChange) }
      case .command(let bytes):
        guard let order = try? QueueOrder(bytes) else {
          let index = (first + offset).number
          return halt(cannotDecode: "log entry \(index) of queue '\(name(of: queue))'")
        }
        hosted.replicas[place].loggedBytes += bytes.count
        hosted.replicas[place].isTimeoutAsked = false
        effects.removeAll(keepingCapacity: true)
        hosted.replicas[place].queue.apply(order.command, at: order.time, into: &effects)
        observe(order, effects: effects, atReplica: place)
        if hosted.replicas[place].office != nil { tell(effects, of: order, queue) }
      }
    }
    keepShort(queue)
  }

  mutating func restore(_ snapshot: RaftSnapshot, of queue: UInt32) {
    guard let place = hosted.replicas.place(of: queue) else { return }
    guard var restored = QuorumQueue(snapshot: snapshot.state) else {
      return halt(cannotDecode: "the leader's snapshot of queue '\(name(of: queue))'")
    }
    restored.consumers.keepsFormerActive = hosted.replicas[place].queue.consumers.keepsFormerActive
    restored.planted = configuration.planted
    hosted.replicas[place].queue = restored
    hosted.replicas[place].applied = snapshot.last.index
    hosted.replicas[place].loggedBytes = 0
    transitions.record(.snapshotInstalled)
    observeRestore(of: hosted.replicas[place])
    logSnapshot("installed", at: place)
  }

  private mutating func logSnapshot(_ verb: String, at place: Int) {
    let (queue, index) = (name(of: hosted.replicas[place].id), hosted.replicas[place].applied)
    log(
      .info, "\(configuration.name) \(verb) a snapshot of queue \(queue) at index \(index.number)")
  }

  /// Takes a snapshot when the log is much longer than what it came to.
  private mutating func keepShort(_ queue: UInt32) {
    guard let place = hosted.replicas.place(of: queue) else { return }
    let entries = hosted.replicas[place].applied - hosted.replicas[place].raft.lastInSnapshot.index
    guard entries > configuration.logs.entriesBeforeSnapshot else { return }
    let live =
      hosted.replicas[place].queue.readyBytes + hosted.replicas[place].queue.heldCount * 1_024
    guard hosted.replicas[place].loggedBytes > 2 * live + configuration.logs.bytesBeforeSnapshot
    else {
      return
    }
    takeSnapshot(at: place)
  }

  /// Frees the logs and snapshots that are much larger than their queues, however few entries they
  /// have.
  mutating func compactLogs() {
    for place in hosted.replicas.indices where hosted.replicas[place].isWorthCompacting {
      takeSnapshot(at: place)
      hosted.replicas[place].raft.trimLog()
    }
  }

  private mutating func takeSnapshot(at place: Int) {
    // A larger queue keeps its log until it has shrunk; the memory alarm bounds that log.
    guard hosted.replicas[place].applied > hosted.replicas[place].raft.lastInSnapshot.index,
      hosted.replicas[place].queue.snapshotSize <= configuration.maximumSnapshotSize
    else { return }
    // M8: what consumers hold is not in the snapshot.
    let state = hosted.replicas[place].queue.snapshot(
      includesHeld: !configuration.planted.contains(.snapshotWithoutHeld))
    hosted.replicas[place].raft.snapshotTaken(at: hosted.replicas[place].applied, state: state)
    hosted.replicas[place].loggedBytes = 0
    hosted.markDirty(place)
    transitions.record(.snapshotTaken)
    if hosted.replicas[place].queue.heldCount > 0 { transitions.record(.snapshotWithUnacked) }
    observeSnapshot(atReplica: place)
    logSnapshot("took", at: place)
  }

  /// All that former leaders have committed is applied: from now on this replica speaks.
  private mutating func takeOffice(_ place: Int) {
    let (id, term) = (hosted.replicas[place].id, hosted.replicas[place].raft.term)
    hosted.replicas[place].office = term
    transitions.record(.electionWon)
    hosted.replicas[place].startClock(at: now)
    // Clients could not use the queue while it had no leader.
    renewLease(of: id)
    proposeLimits(of: id)
    log(
      .info, "\(configuration.name) is the leader of queue \(name(of: id)) in term \(term.number)")
    let message = PeerMessage.leads(queue: id, term: UInt64(term.number), true)
    postToAll(message)
    post(message, to: number)
    tendSessions(of: id)
    for letter in hosted.replicas[place].queue.forwardedDeadLetters { forward(letter, from: id) }
  }

  mutating func hear(_ standing: RaftStanding, of queue: UInt32) {
    if standing.role == .candidate { transitions.record(.election) }
    if standing.role == .preCandidate || standing.role == .candidate {
      let ballot = standing.role == .candidate ? "vote" : "pre-vote"
      log(
        .info,
        "\(configuration.name) starts an election for queue \(name(of: queue)) "
          + "(\(ballot) in term \(standing.term.number))")
    }
    guard let place = hosted.replicas.place(of: queue), let office = hosted.replicas[place].office,
      standing.role != .leader || standing.term != office
    else { return }
    hosted.replicas[place].office = nil
    transitions.record(.leaderStepDown)
    hosted.replicas[place].hasRejectedCommand = false
    hosted.replicas[place].isTimeoutAsked = false
    let message = PeerMessage.leads(queue: queue, term: UInt64(office.number), false)
    postToAll(message)
    post(message, to: number)
    endIfIdle()
  }

  func name(of queue: UInt32) -> String {
    metadata.catalogue.queue(queue)?.name ?? "\(queue)"
  }

  /// Tells a node that is there (again) which queues are led here.
  mutating func tellLeadership(to node: UInt32) {
    for replica in hosted.replicas {
      guard let office = replica.office else { continue }
      post(.leads(queue: replica.id, term: UInt64(office.number), true), to: node)
    }
  }

  // MARK: - Sessions, as the leader sees them

  /// The quorum queues that are led here.
  var led: [UInt32] { hosted.replicas.filter { $0.office != nil }.map(\.id) }

  mutating func tendSessions(afterConnecting node: UInt32) {
    for id in led { tendSessions(of: id, connected: node) }
  }

  /// Makes up for rejected commands. They are derived from the present state again: a stored
  /// `nodeDown` could arrive after the `nodeUp` that followed it.
  mutating func retryRejectedCommands() {
    for place in hosted.replicas.indices where hosted.replicas[place].hasRejectedCommand {
      hosted.replicas[place].hasRejectedCommand = false
      hosted.replicas[place].isTimeoutAsked = false
      renewLease(of: hosted.replicas[place].id)
      proposeLimits(of: hosted.replicas[place].id)
      tendSessions(of: hosted.replicas[place].id)
    }
  }

  /// Tells a queue which of its sessions' nodes are there, and ends those of earlier lives. Of a
  /// node that cannot be reached nobody knows here whether it has started again meanwhile.
  ///
  /// A new connection affects only the pending sessions of the `connected` node.
  private mutating func tendSessions(of queue: UInt32, connected: UInt32? = nil) {
    guard let place = hosted.replicas.place(of: queue) else { return }
    let pending = hosted.replicas[place].pendingSessions.filter { session in
      connected == nil || session.node == connected
    }
    let known: [SessionID] = hosted.replicas[place].queue.openSessions + pending
    var seen: UInt32?
    for session in known.sorted() where session.node < peers.count {
      let life = session.node == number ? own.life : peers[Int(session.node)].hello?.life
      if let life, session.number >> 28 != life {
        propose(.close(session), to: queue)
      } else if session.node != seen {
        seen = session.node
        // stays-suspended: only the loss of a node reaches the queue.
        if isUp(session.node), configuration.planted.contains(.staysSuspended) { continue }
        propose(isUp(session.node) ? .nodeUp(session.node) : .nodeDown(session.node), to: queue)
      }
    }
  }

  /// A node is gone: what its consumers hold goes to others.
  mutating func loseNode(_ node: UInt32) {
    for id in led {
      guard let place = hosted.replicas.place(of: id) else { continue }
      let isKnown: Bool =
        hosted.replicas[place].queue.sessions.contains { $0.id.node == node }
        || hosted.replicas[place].pendingSessions.contains { $0.node == node }
      if isKnown { propose(.nodeDown(node), to: id) }
    }
    for id in hosted.homes.map(\.id) { closeConsumers(on: node, of: id) }
    abandonLinks(toHomesOn: node)
  }

  /// Closes a node's sessions at a classic queue, which requeues what their consumers hold.
  mutating func closeConsumers(on node: UInt32, of queue: UInt32) {
    guard let place = hosted.homes.place(of: queue) else { return }
    let consumers = hosted.homes[place].queue.consumers.members.map(\.id)
    var last: SessionID?
    for id in consumers where id.session.node == node {
      if id.session != last { order(.close(id.session), home: queue) }
      last = id.session
    }
  }

  /// A consumer's session lacks what the queue handed out from a number on.
  mutating func recall(
    from first: UInt64, by id: ConsumerID, of queue: UInt32, for node: UInt32
  ) {
    guard let place = hosted.replicas.place(of: queue), hosted.replicas[place].office != nil else {
      return
    }
    // In parts, so that none is too long for the way.
    var part: [HandedMessage] = []
    var bytes = 0
    for delivery in hosted.replicas[place].queue.deliveries(to: id, from: first) {
      transitions.record(.deliveryRecall)
      part.append(HandedMessage(delivery))
      bytes += delivery.message.payload.count
      guard bytes >= PeerFrame.worthSending else { continue }
      post(.event(queue: queue, .held(id, part)), to: node)
      (part, bytes) = ([], 0)
    }
    post(.event(queue: queue, .held(id, part)), to: node)
  }
}
