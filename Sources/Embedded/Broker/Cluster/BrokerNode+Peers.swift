import Environment
import Raft

/// Connections with other nodes.
extension BrokerNode {
  func place(of name: String) -> Int? {
    peers.firstIndex { $0.name == name && name != configuration.name }
  }

  /// Whether a node can be reached; this one always can.
  func isUp(_ node: UInt32) -> Bool {
    node == number || node < peers.count && peers[Int(node)].isUp
  }

  mutating func greet(_ place: Int) {
    if peers[place].isConnected { lose(place) }
    peers[place].isConnected = true
    peers[place].outgoing = [.hello(own)]
  }

  mutating func lose(_ place: Int) {
    guard peers[place].isConnected else { return }
    let (node, wasUp) = (UInt32(place), peers[place].isUp)
    let replica = peers[place].hello?.replica
    // no-rejoin: the peer stays marked as down when it reconnects.
    if wasUp, configuration.planted.contains(.noRejoin) {
      peers[place].ignoredLife = peers[place].hello?.life
    }
    peers[place].isConnected = false
    peers[place].isDrained = false
    peers[place].hello = nil
    peers[place].outgoing = []
    hear(nil, of: node)
    guard wasUp, let replica else { return }
    log(.warning, "\(peers[place].name) is down or unreachable")
    monitorPeerLost(node)
    tellGroups(.disconnected(MemberID(replica)))
    forgetLeaders(on: node)
    loseNode(node)
    endNode(node)
    finishChanges()
  }

  /// Reads what another node sent.
  mutating func read(_ bytes: [UInt8], from place: Int) {
    guard peers[place].isConnected else { return }
    guard let frame = PeerFrame(bytes) else {
      log(.error, "\(peers[place].name) sent a corrupt or incompatible message")
      output.append(.closePeer(peers[place].name))
      return
    }
    if let ignored = peers[place].ignoredLife {
      guard case .hello(let hello)? = frame.messages.first, hello.life != ignored else { return }
      peers[place].ignoredLife = nil
    }
    for message in frame.messages { hear(message, from: UInt32(place)) }
    note(frame.end, of: place)
  }

  /// Sends a message with all others of this turn; it gets lost if the node cannot be reached.
  mutating func post(_ message: PeerMessage, to node: UInt32) {
    if node == number {
      loopback.append(message)
    } else if node < peers.count, peers[Int(node)].isConnected {
      peers[Int(node)].outgoing.append(message)
    }
  }

  mutating func postToAll(_ message: PeerMessage) {
    for node in peers.indices where peers[node].isUp { post(message, to: UInt32(node)) }
  }

  mutating func sendFrames() {
    // A peer that hears of the new replica forgets the old one's journal position, and would trust
    // the rolled-back disk if it came back.
    if storage.isRenewing { return }
    for place in peers.indices where !peers[place].outgoing.isEmpty {
      let parts = PeerFrame(end: storage.journal.durableEnd, messages: peers[place].outgoing).parts
      peers[place].outgoing.removeAll(keepingCapacity: true)
      for part in parts { output.append(.sendToPeer(peers[place].name, part)) }
    }
  }

  /// Takes a message of another node, or of this one.
  mutating func hear(_ message: PeerMessage, from node: UInt32) {
    switch message {
    case .hello(let hello): welcome(hello, from: Int(node))
    case .verdict(let replica, let isTrusted):
      // What was said of an earlier replica is over.
      if replica == own.replica { hearVerdict(isTrusted, from: Int(node)) }
    case .raft(let group, let message): drive(group, .message(message))
    case .catalogueApplied(let index):
      peers[Int(node)].catalogueApplied = index
      startGroups()
      finishChanges()
      sendWaitingLetters()
      sendWaitingOrders(to: node)
    case .change(let bytes): propose(bytes)
    case .leads(let queue, let term, let isLeading):
      hearLeader(node, of: queue, term: term, isLeading: isLeading)
    case .order(let queue, let bytes): take(bytes, for: queue, from: node)
    case .event(let queue, let event): handleQueueEvent(event, of: queue, from: node)
    case .mirror(let queue, let message): handleMirrorMessage(message, of: queue, from: node)
    case .recall(let queue, let consumer, let first):
      recall(from: first, by: consumer, of: queue, for: node)
    case .count(let queue, let question): count(queue, question, for: node)
    case .counted(let question, let messages, let consumers):
      hearCount(question, messages: messages, consumers: consumers)
    case .handOver(let queue, let heir): handOver(queue, to: heir)
    case .short(let shortage): hear(shortage, of: node)
    case .drained(let isDrained): peers[Int(node)].isDrained = isDrained
    case .partition(let message): handlePartitionMessage(message, from: node)
    case .delete(let request): handleDelete(request, from: node)
    case .deleteResult(let id, let outcome, let messages):
      finishDelete(id, outcome, messages: messages)
    }
  }
}

/// Who a node is, whether it may go on with what it has, and how a cluster begins.
extension BrokerNode {
  /// Begins with what the disk had.
  mutating func begin(isKnown: Bool) {
    var actions: [JournalAction] = []
    storage.journal.open(into: &actions)
    carryOut(actions)
    if !isKnown { _ = writeIdentity() }
    if own.isBlank { startCouncil(RaftState()) }
    hearTrust()
    found()
  }

  /// Writes down which member the disk stands for.
  mutating func writeIdentity() -> JournalMark {
    let identity = NodeIdentity(replica: own.replica, cluster: peers.map(\.name))
    return storage.journal.append(
      JournalRecord(group: Self.ownGroup, .state, payload: identity.bytes))
  }

  private mutating func startCouncil(_ state: RaftState<[UInt8]>) {
    let member = ByteRaftNode(
      id: MemberID(own.replica), recovered: state, settings: raftSettings,
      generator: SeededGenerator(seed: generator.next()), at: now)
    metadata.council = member
    observeStart(of: Self.councilGroup, from: state)
    wake(at: member.nextTick)
  }

  /// The first node founds the cluster, when all are there and none knows of one.
  private mutating func found() {
    guard own.isBlank, number == 0 else { return }
    var nodes = [Catalogue.Node(name: configuration.name, replica: own.replica)]
    for peer in peers.dropFirst() {
      guard peer.isUp, let hello = peer.hello, hello.isBlank else { return }
      nodes.append(Catalogue.Node(name: peer.name, replica: hello.replica))
    }
    let user = Catalogue.User(
      name: configuration.user, password: Array(configuration.password.utf8))
    let command = CatalogueEntry(id: 0, oldestPending: nil, command: .found(nodes, [user])).bytes
    let membership = Membership(voters: nodes.map { MemberID($0.replica) })
    let founding = RaftWrite<[UInt8]>.entries(
      first: LogIndex(1),
      [
        LogEntry(term: .zero, content: .membership(membership)),
        LogEntry(term: .zero, size: command.count, content: .command(command)),
      ])
    var state = RaftState<[UInt8]>()
    state.apply(founding)
    _ = record(founding, of: Self.councilGroup, last: state.last.index)
    own.isBlank = false
    startCouncil(state)
    log(.info, "forming a cluster of size \(nodes.count)")
    stand(Self.councilGroup)
  }

  private mutating func welcome(_ hello: PeerHello, from place: Int) {
    let isNew = peers[place].hello == nil
    peers[place].hello = hello
    peers[place].catalogueApplied = 0
    let hasLost = hasLost(hello, place)
    post(.verdict(replica: hello.replica, isTrusted: !hasLost), to: UInt32(place))
    if hasLost { log(.warning, "\(peers[place].name) reconnected without its data") }
    if isNew { log(.info, "connected to \(peers[place].name)") }
    found()
    tellGroups(.connected(MemberID(hello.replica)))
    post(.catalogueApplied(metadata.applied), to: UInt32(place))
    tellLeadership(to: UInt32(place))
    if let shortage = alarms.announced { post(.short(shortage), to: UInt32(place)) }
    if isDrained { post(.drained(true), to: UInt32(place)) }
    tendSessions(afterConnecting: UInt32(place))
    if isNew { monitorPeerConnected(UInt32(place), life: hello.life) }
  }

  private mutating func hearVerdict(_ isTrusted: Bool, from place: Int) {
    if isTrusted {
      peers[place].isTrusting = true
      hearTrust()
    } else {
      renew()
    }
  }

  /// A node that comes back takes no part before a majority, itself included, knows its disk: until
  /// then it cannot tell whether it lost something that others count on. Nor before its first sync:
  /// members vouch for all that they find in their logs, and the last batch of an earlier life may
  /// be in the system's memory only.
  mutating func hearTrust() {
    guard metadata.council == nil, storage.journal.durable != nil,
      peers.count(where: \.isTrusting) + 1 > peers.count / 2
    else { return }
    let group = storage.recovered.first { $0.group == Self.councilGroup }
    guard let state = raftState(from: group, of: "the cluster metadata") else { return }
    startCouncil(state)
    metadata.recoveredEnd = state.last.index
    if group?.snapshot != nil { restoreCatalogue(state.snapshot) }
    storage.recovered.removeAll { $0.group == Self.councilGroup }
  }

  /// The disk has lost something that others count on: its replicas are gone for the groups, and
  /// come back as new ones. Plain queues keep what there is: nobody else has any of it.
  private mutating func renew() {
    transitions.record(.rolledBackDisk)
    log(.error, "data on disk was lost: this node rejoins as a new member")
    let plain = storage.recovered.filter { $0.group >= Catalogue.firstQueue && $0.isPlain }
    let lost = storage.recovered.map(\.group).filter { group in
      group != Self.ownGroup && !plain.contains { $0.group == group }
    }
    for group in lost + hosted.replicas.map(\.id) + [Self.councilGroup] {
      _ = storage.journal.append(JournalRecord(group: group, .removal))
    }
    for replica in hosted.replicas { leaders[replica.id] = nil }
    storage.recovered = plain
    hosted.removeReplicas()
    own.replica = generator.next() | 1
    own.isBlank = true
    storage.renewal = writeIdentity()
    metadata.reset()
    startCouncil(RaftState())
    for place in peers.indices where peers[place].isConnected {
      post(.hello(own), to: UInt32(place))
    }
  }
}
