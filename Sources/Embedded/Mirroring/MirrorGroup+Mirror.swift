/// The mirror's side: joining, following the master, and promotion.
///
/// A mirror that loses the master sends a flush to the other mirrors. The oldest one waits for the
/// flushes of all that it can reach, applies the instructions that it missed, and takes over.
extension MirrorGroup {
  /// Whether this node is a mirror whose master, `peer`, is still there.
  package func follows(_ peer: UInt32) -> Bool {
    status.role == .mirror && absent == nil && status.view.master == peer
  }

  mutating func handleAdmit(
    _ view: MirrorView, position: UInt64, depth: Int, handled: [PublishID]
  ) {
    guard status.role == .idle, status.isRunning, status.view.master == view.master else {
      // The status comes first, so that the master does not try again.
      announce()
      return send(.leave, to: view.master)
    }
    status.role = .mirror
    status.view = view
    channels = ChannelBuffers(handled: handled)
    mirror = Mirror(store: stored, position: position, missing: depth, joined: view.version)
    stored = MessageStore()
    actions.append(.event(.joined(master: view.master, depth: self.depth, missing: depth)))
  }

  mutating func handleMulticast(_ segment: MulticastSegment, stable: UInt64, from peer: UInt32) {
    guard follows(peer) else { return }
    guard mirror?.apply(segment, &channels, into: &actions) == true else {
      send(.leave, to: peer)
      discard(.excluded)
      return review()
    }
    mirror?.trimLog(before: stable)
    send(.received(position: segment.end), to: peer)
    reportSynchronised()
  }

  mutating func handleSyncBatch(
    _ number: UInt64, _ batch: [MirroredMessage], isLast: Bool, from peer: UInt32
  ) {
    guard follows(peer) else { return }
    // M14: the old messages stay.
    let purges = !planted.contains(.keepOnRejoin)
    mirror?.receive(batch: batch, isLast: isLast, purges: purges, into: &actions)
    if planted.contains(.syncNotStored) {
      actions.removeAll { if case .write = $0 { true } else { false } }
    }
    reportSynchronised()
    actions.append(.sendWhenDurable(.syncAck(number), to: peer))
  }

  private mutating func reportSynchronised() {
    guard mirror?.missing == 0, mirror?.hasReported == false, let version = mirror?.joined else {
      return
    }
    mirror?.hasReported = true
    actions.append(.sendWhenDurable(.synchronised(version: version), to: status.view.master))
  }

  // MARK: - Promotion

  mutating func loseMaster() {
    guard status.role == .mirror, absent == nil else { return }
    mirror?.abortSync(into: &actions)
    absent = []
    sendFlush()
  }

  private mutating func sendFlush() {
    guard let log = mirror?.log else { return }
    announce()
    let flush = MirrorFlush(view: status.view, log: log, isSynchronised: mirror?.missing == 0)
    for member in status.view.mirrors where member != node {
      if peers[member].isUp { send(.flush(flush), to: member) } else { absent?.append(member) }
    }
  }

  mutating func handleFlush(_ flush: MirrorFlush, from peer: UInt32) {
    peers[peer].flush = flush
    absent?.removeAll { $0 == peer }
    if status.role == .idle || status.role == .stopped { send(.abstain, to: peer) }
  }

  /// Adopts the latest view among the flushes, and answers mirrors that this view omits.
  mutating func reviewFlushes() {
    guard status.role == .master || status.role == .mirror else { return }
    for peer in peers.up {
      guard let view = peers[peer].flush?.view else { continue }
      let isNewer = view.supersedes(status.view)
      if isNewer, absent != nil {
        status.view = view
        sendFlush()
      } else if !status.view.mirrors.contains(peer) {
        // The master's own announcement of that view is still on its way.
        if isNewer, view.master == status.view.master { continue }
        peers[peer].flush = nil
        // Two masters that are connected would never learn of their split.
        let excludes = status.role == .master || status.view.supersedes(view)
        send(excludes ? .exclude : .abstain, to: peer)
      }
    }
  }

  /// Takes over if all reachable mirrors have flushed and this one is the oldest.
  mutating func concludePromotion() {
    guard let absent, isConfigured else { return }
    let members = status.view.mirrors.filter { $0 == node || !absent.contains($0) }
    // M13: the youngest is promoted, synchronised or not.
    let isPlanted = planted.contains(.promoteYoungest)
    guard (isPlanted ? members.last : members.first) == node else { return }
    var flushes: [(node: UInt32, flush: MirrorFlush)] = []
    for member in members where member != node {
      guard let flush = peers[member].flush, flush.view == status.view else { return }
      flushes.append((member, flush))
    }
    for (_, flush) in flushes { _ = mirror?.apply(flush.log, &channels, into: &actions) }
    let missing = mirror?.missing ?? 0
    let candidates = members.map { member in
      let flush = flushes.first { $0.node == member }?.flush
      return MirrorCandidate(node: member, isSynchronised: flush?.isSynchronised ?? (missing == 0))
    }
    if policy?.promoteOnFailure == .whenSynced, !isPlanted,
      !candidates.contains(where: \.isSynchronised)
    {
      return discard(.notPromoted)
    }
    promote(followers: flushes, event: .promoted(missing: missing, candidates: candidates))
  }

  private mutating func promote(
    followers: [(node: UInt32, flush: MirrorFlush)], event: MirrorEvent
  ) {
    guard let log = mirror?.log else { return }
    let messages = self.messages
    becomeMaster(epoch: status.view.epoch + 1, depth: messages.count, position: log.end)
    var segments: [(node: UInt32, segment: MulticastSegment)] = []
    for (peer, flush) in followers {
      peers[peer].flush = nil
      guard flush.log.end <= log.end, let segment = log.suffix(from: flush.log.end) else {
        continue
      }
      segments.append((peer, segment))
      status.view.mirrors.append(peer)
      if flush.isSynchronised { status.view.synchronised.append(peer) }
      let follower = Master.Follower(
        node: peer, joined: status.view.version, position: segment.start)
      master?.add(follower)
    }
    for (peer, segment) in segments { send(.takeover(status.view, segment), to: peer) }
    announce()
    var numbers: [ClosedRange<UInt64>] = []
    for message in messages { numbers.appendNumber(message.number) }
    master?.append(.retain(numbers))
    var buffered = channels.takeBuffered()
    if planted.contains(.promotionDuplicates) { channels = ChannelBuffers() }
    // M15: buffered publishes count as enqueued.
    if planted.contains(.dropBufferedPublishes) {
      for copy in buffered {
        record(.reject(copy.id))
        actions.append(.confirm(copy.id, isPersistent: false))
      }
      buffered = []
    }
    actions.append(.event(event))
    actions.append(.serve(messages, buffered: buffered))
  }

  mutating func handleTakeover(_ view: MirrorView, _ segment: MulticastSegment) {
    // Another master of the same epoch has given the same positions to other instructions.
    let isSameMaster = view.epoch == status.view.epoch && view.master == status.view.master
    guard absent != nil, view.epoch > status.view.epoch || isSameMaster,
      mirror?.apply(segment, &channels, into: &actions) == true
    else { return send(.leave, to: view.master) }
    absent = nil
    status.view = view
    mirror?.joined = view.version
    mirror?.hasReported = false
  }
}
