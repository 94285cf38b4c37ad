import DequeModule

/// One node's part in one mirrored queue: a state machine without clock, I/O or randomness.
///
/// Every node has a group, also without a replica, because its channels need the `route`. The node
/// itself runs the master's queue, and reports that queue's effects to `record`. After any call it
/// calls `flush`, at the latest before its turn ends, and carries out `takeActions()`.
///
/// The algorithm is RabbitMQ 3's:
///
/// - A channel sends each publish to the master and every mirror. The master enqueues and
///   multicasts it; a mirror buffers the channel's copy until then. The channel waits for all
///   reachable replicas, acks if one confirmed, and nacks if none did or the master rejected it.
/// - Only the master delivers, and it multicasts acks, drops and purges.
/// - A new or restarted mirror starts empty. It is synchronised once the messages that it missed
///   have left, or by a sync, which purges it and blocks the queue.
/// - When the master is lost, the mirrors exchange its last multicasts and the oldest is promoted,
///   if the policy allows. It requeues unacked messages, enqueues its buffered publishes, and flags
///   all as redelivered. Without a promotion the queue is down until its master returns.
/// - Consumers move to the new master silently, or are cancelled if they set
///   `x-cancel-on-ha-failover`.
/// - Each master decides its membership, so each side of a partition promotes its own. A restarted
///   replica that finds a master discards its messages. If none runs, the last master recovers from
///   its journal after the nodes of its last mirrors have started.
///
/// Unlike in RabbitMQ:
///
/// - `exactly` takes the next nodes in cluster order, and the master moves only to a synchronised
///   mirror.
/// - A mirror that loses the master while other mirrors keep it discards its messages instead of
///   taking over.
/// - If a restarted node connects two masters, the earlier one and its mirrors discard theirs.
/// - A node that reaches mirrors but no master for 13 s nacks publishes and cancels consumers.
/// - A non-durable queue comes back empty after all its replicas have stopped.
package struct MirrorGroup: Sendable {
  /// This node.
  package let node: UInt32
  /// This node's role, and the view that it follows.
  package internal(set) var status: MirrorStatus
  /// Nil if the queue is no longer mirrored; its master then stays where it is.
  package private(set) var policy: MirrorPolicy?

  let names: [String]
  let planted: PlantedMirrorBugs
  var peers: PeerTable
  var channels = ChannelBuffers()
  var master: Master?
  var mirror: Mirror?
  /// The messages of a stopped replica.
  var stored = MessageStore()
  /// While a mirror is without a master: the other mirrors that it no longer waits for.
  var absent: [UInt32]?
  /// Whether the node knows the queue and its policy, without which it cannot be the master.
  private(set) var isConfigured = false
  /// Whether this stopped replica is a master that has handed the queue over.
  var hasHandedOver = false
  var actions: [MirrorAction] = []
  private var announced: MirrorStatus?

  /// The group of `node` among the nodes `names`, with what its disk had. It is not running.
  package init(
    node: UInt32, names: [String], recovered: MirrorStatus? = nil,
    messages: [MirroredMessage] = [], planted: PlantedMirrorBugs = []
  ) {
    self.node = node
    self.names = names
    self.planted = planted
    peers = PeerTable(count: names.count)
    status = MirrorStatus(view: recovered?.view ?? MirrorView())
    if let recovered, recovered.role != .idle {
      status.role = .stopped
      stored = MessageStore(messages)
    }
  }

  /// Where this node's channels publish; nil if no master has ever been known.
  package var route: MirrorRoute? {
    let view = status.view
    guard view.epoch > 0 || status.role == .stopped || peers.knowsLostMaster else { return nil }
    let hasMaster =
      switch status.role {
      case .master: true
      case .mirror: absent == nil
      case .idle: view.epoch > 0 && peers[view.master].status?.role == .master
      case .stopped: false
      }
    var route = MirrorRoute(master: hasMaster ? view.master : nil)
    for member in view.mirrors where member == node || peers[member].isUp {
      let role = member == node ? status.role : peers[member].status?.role
      let hasReplica = role == .mirror || role == .master
      if hasReplica || hasMaster { route.mirrors.append(member) }
      if !hasReplica, hasMaster { route.joining.append(member) }
    }
    return route
  }

  /// Whether a synchronisation blocks the queue.
  package var isSyncing: Bool { master?.isSyncing ?? false }
  /// The messages of a mirror or a stopped replica.
  package var messages: [MirroredMessage] { Array(mirror?.store.messages ?? stored.messages) }
  /// How many messages this node's replica holds.
  package var depth: Int { master?.depth ?? mirror?.store.count ?? stored.count }
  /// The size of the payloads that the group holds.
  package var bytes: Int { (mirror?.store.bytes ?? stored.bytes) + channels.bytes }

  /// Removes and returns what the node has to do.
  package mutating func takeActions() -> [MirrorAction] {
    defer { actions = [] }
    return actions
  }

  /// Sets the policy. The first call says that the node knows the queue.
  package mutating func configure(_ policy: MirrorPolicy?) {
    guard !isConfigured || policy != self.policy else { return }
    isConfigured = true
    self.policy = policy
    if policy?.syncMode == .automatic { master?.wantsSync = true }
    review()
  }

  /// Takes the messages of a classic queue whose first status never reached the disk.
  package mutating func adopt(_ messages: [MirroredMessage]) {
    guard status.role == .idle, !messages.isEmpty else { return }
    if status.view.epoch == 0 { status.view.master = node }
    status.role = .stopped
    stored = MessageStore(messages)
  }

  /// Lets the node take part. A stopped replica then rejoins or recovers.
  package mutating func start() {
    guard !status.isRunning else { return }
    status.isRunning = true
    review()
  }

  /// Stops this node's replica, which keeps its data. `messages` are those of a master's queue.
  package mutating func stop(messages: [MirroredMessage], isGraceful: Bool) {
    status.isRunning = false
    if status.role == .master {
      master?.cancelSync(into: &actions)
      master?.multicast(into: &actions)
      if isGraceful, policy?.promoteOnShutdown != .always, status.view.synchronised.isEmpty {
        for member in status.view.mirrors { removeMirror(member) }
        announce()
      }
      leave(keeping: MessageStore(messages))
    } else if let store = mirror?.store {
      send(.leave, to: status.view.master)
      leave(keeping: store)
    }
    review()
  }

  /// Takes a publish from a channel. True if the node must now apply it to the master's queue.
  package mutating func receive(_ copy: ChannelCopy) -> Bool {
    guard master != nil || mirror != nil else {
      actions.append(.decline(copy.id))
      return false
    }
    if channels.answer(copy.id, into: &actions) { return false }
    if master != nil { return true }
    channels.buffer(copy)
    return false
  }

  /// A connection to a peer is established.
  package mutating func peerUp(_ peer: UInt32) {
    guard peer != node, !peers[peer].isUp else { return }
    peers[peer].isUp = true
    if let announced { send(.status(announced), to: peer) }
  }

  /// The connection to a peer is lost.
  package mutating func peerDown(_ peer: UInt32) {
    peers[peer] = PeerTable.Peer()
    absent?.append(peer)
    loseMirror(peer)
    if peer == status.view.master { loseMaster() }
    review()
  }

  /// Forgets the channels that ended with an earlier process of a peer.
  package mutating func forgetChannels(on peer: UInt32, where isClosed: (UInt64) -> Bool) {
    channels.forget(on: peer, where: isClosed)
  }

  /// Takes a message from a connected peer, or a request from this node.
  package mutating func receive(_ message: MirrorMessage, from peer: UInt32) {
    switch message {
    case .multicast(let segment, let stable):
      return handleMulticast(segment, stable: stable, from: peer)
    case .received(let position):
      master?.received(position, by: peer)
      return
    case .status(let new): handleStatus(new, from: peer)
    case .admit(let view, let position, let depth, let handled):
      handleAdmit(view, position: position, depth: depth, handled: handled)
    case .leave: loseMirror(peer)
    case .synchronised(let version): handleSynchronised(version: version, from: peer)
    case .syncBatch(let number, let batch, let isLast):
      handleSyncBatch(number, batch, isLast: isLast, from: peer)
    case .syncAck(let batch): master?.syncAck(batch, from: peer, into: &actions)
    case .syncCancel: if follows(peer) { mirror?.abortSync(into: &actions) }
    case .flush(let flush): handleFlush(flush, from: peer)
    case .abstain: absent?.append(peer)
    case .exclude: if absent != nil { discard(.excluded) }
    case .takeover(let view, let segment): handleTakeover(view, segment)
    case .request(let request): handleRequest(request)
    case .declined: return
    }
    review()
  }

  private mutating func handleStatus(_ new: MirrorStatus, from peer: UInt32) {
    let old = peers[peer]
    peers[peer].status = new
    if let flush = old.flush, new.role != .mirror || new.view != flush.view {
      peers[peer].flush = nil
      if new.role != .mirror, new.role != .master { absent?.append(peer) }
    }
    if follows(peer) {
      guard new.role == .master, new.view.epoch == status.view.epoch else { return loseMaster() }
      if new.view.mirrors.contains(node) { status.view = new.view } else { discard(.dropped) }
    } else if absent != nil, new.role == .master, new.view.epoch > status.view.epoch,
      status.view.mirrors.contains(peer)
    {
      // A takeover would have come before this status.
      discard(.excluded)
    }
  }

  /// Draws the consequences of a change of membership.
  mutating func review() {
    reviewFlushes()
    if status.role == .mirror { concludePromotion() }
    if status.role == .stopped, status.isRunning, peers.bestMaster(after: status.view) != nil {
      discard(hasHandedOver ? .handedOver : status.view.master == node ? .superseded : .rejoin)
    }
    if status.role == .idle, let view = peers.bestMaster(after: status.view) {
      status.view = view
    } else if status.role == .stopped || status.role == .idle && status.view.epoch == 0 {
      recover()
    }
    announce()
  }

  private mutating func recover() {
    let waits = !planted.contains(.earlyRecovery)
    guard status.isRunning, isConfigured,
      let epoch = peers.recoveryEpoch(of: node, with: status, waits: waits)
    else { return }
    let messages = stored.removeAll()
    becomeMaster(epoch: epoch, depth: messages.count, position: 0)
    actions.append(.event(.recovered))
    actions.append(.serve(messages, buffered: []))
  }

  /// Stores the status and sends it to all peers, if it has changed.
  mutating func announce() {
    guard status != announced else { return }
    announced = status
    if status.view.epoch > 0 { actions.append(.writeStatus(status)) }
    for peer in peers.up { send(.status(status), to: peer) }
  }

  mutating func send(_ message: MirrorMessage, to peer: UInt32) {
    actions.append(.send(message, to: peer))
  }

  /// Ends this node's replica and erases its messages.
  mutating func discard(_ reason: DiscardReason) {
    if let store = mirror?.store { leave(keeping: store) }
    status.role = .idle
    hasHandedOver = false
    // The status is written first: a crash must not leave an empty replica with a claim.
    announce()
    // M14: the old messages stay.
    if planted.contains(.keepOnRejoin), reason == .rejoin || reason == .superseded { return }
    actions.append(.erase(0...UInt64.max))
    actions.append(.event(.discarded(reason, stored.removeAll())))
  }

  /// Turns a running replica into a stopped one.
  mutating func leave(keeping store: MessageStore) {
    for copy in channels.takeBuffered() { actions.append(.decline(copy.id)) }
    // Mirrors that have flushed would wait for this one forever.
    for peer in peers.up where peers[peer].flush != nil { send(.abstain, to: peer) }
    channels = ChannelBuffers()
    stored = store
    master = nil
    mirror = nil
    absent = nil
    status.role = .stopped
  }
}
