import Mirroring

/// Creates, starts, stops and removes mirror groups, as policies, peers and the node change.
extension BrokerNode {
  /// Restores the groups that have a status in the journal.
  mutating func recoverMirrorGroups() {
    for found in storage.recovered where found.state?.tag == MirrorStatus.journalTag {
      _ = storage.takeRecovered(found.group)
      guard let status = found.state.flatMap({ MirrorStatus(stored: $0.payload) }) else {
        return halt(cannotDecode: "the mirroring status of queue \(found.group)")
      }
      let messages = found.records.map { MirroredMessage($0) }
      _ = addMirrorGroup(found.group, recovered: status, messages: messages)
      // A crash interrupted the discard.
      if status.role == .idle, !messages.isEmpty {
        _ = storage.journal.append(JournalRecord(group: found.group, .dropped(0...UInt64.max)))
      }
    }
  }

  /// Applies the metadata to all groups. Until the node is ready, its policies may be stale.
  mutating func reviewMirroring() {
    guard mayMirror else { return }
    for id in mirrored.map(\.id) where isDeleted(id) { removeMirrorGroup(id) }
    for queue in metadata.catalogue.queues where queue.policy != nil {
      guard mirrored.place(of: queue.id) == nil, queue.mirrorPolicy != nil else { continue }
      _ = addMirrorGroup(queue.id)
    }
    for place in mirrored.indices { startMirrorGroup(at: place) }
  }

  /// Starts the groups that have waited for a peer's status.
  mutating func startWaitingMirrorGroups() {
    if mirrored.contains(where: { !$0.group.status.isRunning }) { reviewMirroring() }
  }

  mutating func removeMirrorGroup(_ id: UInt32) {
    guard let place = mirrored.place(of: id) else { return }
    retryCounts(at: place)
    mirrored.remove(at: place)
    _ = storage.journal.append(JournalRecord(group: id, .removal))
  }

  mutating func handleMirrorMessage(_ message: MirrorMessage, of id: UInt32, from node: UInt32) {
    if case .declined(let publish) = message { return handleDecline(publish, of: id, from: node) }
    guard isMirrorPeer(node), !isDeleted(id) else { return }
    let known = mirrored.place(of: id)
    let place = known ?? addMirrorGroup(id)
    if configuration.recordsSteps, case .multicast(let segment, _) = message,
      mirrored[place].group.follows(node)
    {
      observedSteps.append(.multicast(group: id, segment.instructions))
    }
    mirrored[place].group.receive(message, from: node)
    if known == nil, mayMirror { startMirrorGroup(at: place) }
    switch message {
    case .multicast, .received: performMirrorActions(at: place)
    default: updateMirrorGroup(at: place)
    }
  }

  mutating func mirrorPeerUp(_ node: UInt32) {
    let life = peers[Int(node)].hello?.life
    for place in mirrored.indices {
      mirrored[place].group.forgetChannels(on: node) { $0 >> 28 != life }
      mirrored[place].group.peerUp(node)
      updateMirrorGroup(at: place)
    }
  }

  mutating func mirrorPeerDown(_ node: UInt32) {
    for place in mirrored.indices {
      keepStaleRoute(to: node, at: place)
      mirrored[place].deferred.removeAll { $0.command.session?.node == node }
      if mirrored[place].group.status.role == .master {
        closeConsumers(on: node, of: mirrored[place].id)
      }
      mirrored[place].group.peerDown(node)
      updateMirrorGroup(at: place)
    }
  }

  /// Stops all replicas as a crash would, and nacks what this node's channels wait for.
  mutating func suspendMirroring() {
    for place in mirrored.indices where mirrored[place].route != nil {
      abandonLinks(toMirrored: mirrored[place].id)
    }
    stopMirrorGroups(isGraceful: false)
    for place in mirrored.indices {
      for node in peers.indices { mirrored[place].group.peerDown(UInt32(node)) }
      updateMirrorGroup(at: place)
    }
  }

  mutating func stopMirrorGroups(isGraceful: Bool) {
    for place in mirrored.indices {
      let id = mirrored[place].id
      let isMaster = mirrored[place].group.status.role == .master
      let messages = isMaster ? homeMessages(of: id) : []
      mirrored[place].group.stop(messages: messages, isGraceful: isGraceful)
      if isMaster { _ = hosted.remove(id) }
      updateMirrorGroup(at: place)
    }
  }

  /// The messages of a classic queue that this node serves.
  func homeMessages(of id: UInt32) -> [MirroredMessage] {
    hosted.homes.place(of: id).map { hosted.homes[$0].queue.mirroredMessages } ?? []
  }

  private var mayMirror: Bool { metadata.isReady && !isPaused && !shutdown.hasBegun }

  private mutating func addMirrorGroup(
    _ id: UInt32, recovered: MirrorStatus? = nil, messages: [MirroredMessage] = []
  ) -> Int {
    var group = MirrorGroup(
      node: number, names: peers.map(\.name), recovered: recovered, messages: messages,
      planted: configuration.planted.ofMirroring)
    for node in peers.indices where isMirrorPeer(UInt32(node)) { group.peerUp(UInt32(node)) }
    return mirrored.add(MirroredQueue(id: id, group: group))
  }

  private mutating func startMirrorGroup(at place: Int) {
    let id = mirrored[place].id
    if let queue = metadata.catalogue.queue(id) {
      mirrored[place].group.configure(queue.mirrorPolicy)
      if mirrored[place].group.status.role != .master { convertHome(of: queue, at: place) }
    }
    // That peer may be the master, beside which a stopped replica must not recover.
    if !partitions.isAwaitingStatus { mirrored[place].group.start() }
    updateMirrorGroup(at: place)
  }

  /// Makes a classic queue that lives here the first master, unless the queue has had one.
  private mutating func convertHome(of queue: Catalogue.Queue, at place: Int) {
    guard let home = hosted.homes.place(of: queue.id) else { return }
    if mirrored[place].group.hasHistory || mirrored[place].group.status.role != .idle {
      let messages = homeMessages(of: queue.id)
      mirrored[place].group.adopt(messages)
      _ = hosted.remove(queue.id)
    } else if queue.mirrorPolicy != nil, queue.nodes.first == number {
      hosted.homes[home].queue.isMirrored = true
      let depth = hosted.homes[home].queue.readyCount + hosted.homes[home].queue.heldCount
      mirrored[place].group.found(depth: depth)
    }
  }
}
