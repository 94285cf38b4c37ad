/// The master's side: the multicast, the placement of mirrors, synchronisation and handover.
extension MirrorGroup {
  /// Whether any node is known to have mirrored the queue.
  package var hasHistory: Bool {
    status.view.epoch > 0 || peers.up.contains { (peers[$0].status?.view.epoch ?? 0) > 0 }
  }

  /// Makes this node's classic queue of `depth` messages the first master.
  ///
  /// Mirrors are admitted at once, so that those of a new queue miss no message.
  package mutating func found(depth: Int) {
    precondition(!hasHistory && status.role == .idle, "a queue is founded once")
    status.isRunning = true
    becomeMaster(epoch: 1, depth: depth, position: 0)
    announce()
    admit(peers.up)
  }

  /// Multicasts an effect of the master's queue with the next `flush`.
  package mutating func record(_ instruction: MirrorInstruction) {
    switch instruction {
    case .publish(let id, _), .reject(let id): channels.markHandled(id)
    case .closeChannel(let channel, let peer): channels.forget(on: peer) { $0 == channel }
    case .remove, .retain: break
    }
    master?.append(instruction)
  }

  /// Ends the master's handling of a publish. Unless it was recorded, it counts as rejected.
  package mutating func finishPublish(_ id: PublishID) {
    if !channels.isHandled(id) { record(.reject(id)) }
  }

  /// Sends the recorded instructions and applies the policy.
  ///
  /// The node must have carried out all earlier actions. `messages` lists the master's queue in
  /// order, and is called only for a synchronisation or a change of role. If the role is no longer
  /// `master` afterwards, the node removes its queue.
  package mutating func flush(messages: () -> [MirroredMessage]) {
    announce()
    guard master != nil, !isSyncing else { return }
    if isSuperseded { return stepDown(messages: messages()) }
    master?.multicast(into: &actions)
    if let heir = chooseHeir() { return handOver(to: heir, messages: messages()) }
    let allowed = status.view.mirrors.filter { allows($0) }.prefix(policy?.maximumMirrors ?? 0)
    for member in status.view.mirrors where !allowed.contains(member) { removeMirror(member) }
    announce()
    let available = peers.up.filter { peer in
      guard let other = peers[peer].status else { return false }
      return other.role == .idle && other.isRunning && other.view.master == node
        && other.view.epoch == status.view.epoch
    }
    admit(available)
    guard master?.wantsSync == true else { return }
    master?.wantsSync = false
    let view = status.view
    let targets = view.mirrors.filter { !view.synchronised.contains($0) }
    guard !targets.isEmpty, let batchSize = policy?.syncBatchSize else { return }
    let queue = messages()
    master?.startSync(of: targets, with: queue, batchSize: batchSize, into: &actions)
  }

  /// Whether a later master is connected. A node that restarts during a split brain is connected
  /// to both sides, and no partition is reported if it is then promoted.
  private var isSuperseded: Bool {
    let epoch = status.view.epoch
    return peers.up.contains { (peer) -> Bool in
      guard let other = peers[peer].status, other.role == .master else { return false }
      return other.view.epoch > epoch || (other.view.epoch == epoch && peer < node)
    }
  }

  /// Drops the mirrors, so that none is promoted, and rejoins as after a restart.
  private mutating func stepDown(messages: [MirroredMessage]) {
    for member in status.view.mirrors { removeMirror(member) }
    announce()
    leave(keeping: MessageStore(messages))
    review()
  }

  private func allows(_ member: UInt32) -> Bool {
    member < names.count && policy?.allows(names[Int(member)]) == true
  }

  /// The synchronised mirror to which the queue moves, on request or because the policy omits the
  /// master's node.
  private func chooseHeir() -> UInt32? {
    let view = status.view
    if let heir = master?.heir, view.synchronised.contains(heir) { return heir }
    guard policy != nil, !allows(node) else { return nil }
    return view.mirrors.first { allows($0) && view.synchronised.contains($0) }
  }

  /// Puts the heir first in the order of promotion, and leaves.
  private mutating func handOver(to heir: UInt32, messages: [MirroredMessage]) {
    let others = status.view.mirrors.filter { $0 != heir }
    status.view.mirrors = [heir] + others
    status.view.version += 1
    announce()
    // The data stays until the heir is the master, in case the heir fails first.
    leave(keeping: MessageStore(messages))
    hasHandedOver = true
    announce()
  }

  /// Adds mirrors on as many of `candidates` as the policy wants, starting after this node.
  private mutating func admit(_ candidates: [UInt32]) {
    guard let policy, let depth = master?.depth, let position = master?.position else { return }
    for peer in candidates.filter({ $0 > node }) + candidates.filter({ $0 < node }) {
      guard status.view.mirrors.count < policy.maximumMirrors, allows(peer),
        !status.view.mirrors.contains(peer)
      else { continue }
      status.view.version += 1
      status.view.mirrors.append(peer)
      if depth == 0 { status.view.synchronised.append(peer) }
      let follower = Master.Follower(node: peer, joined: status.view.version, position: position)
      master?.add(follower)
      if policy.syncMode == .automatic { master?.wantsSync = true }
      announce()
      send(
        .admit(status.view, position: position, depth: depth, handled: channels.handled), to: peer)
    }
  }

  mutating func becomeMaster(epoch: UInt64, depth: Int, position: UInt64) {
    var view = MirrorView()
    view.epoch = epoch
    view.version = status.view.version + 1
    view.master = node
    status.role = .master
    status.view = view
    mirror = nil
    absent = nil
    hasHandedOver = false
    var state = Master(depth: depth, position: position)
    state.wantsSync = policy?.syncMode == .automatic
    master = state
  }

  mutating func removeMirror(_ member: UInt32) {
    status.view.version += 1
    status.view.mirrors.removeAll { $0 == member }
    status.view.synchronised.removeAll { $0 == member }
    master?.remove(member, into: &actions)
  }

  mutating func loseMirror(_ member: UInt32) {
    guard status.role == .master, status.view.mirrors.contains(member) else { return }
    removeMirror(member)
    actions.append(.event(.mirrorLost(node: member, remaining: status.view.mirrors.count)))
  }

  mutating func handleSynchronised(version: UInt64, from peer: UInt32) {
    guard master?.followers.contains(where: { $0.node == peer && $0.joined == version }) == true,
      !status.view.synchronised.contains(peer)
    else { return }
    status.view.version += 1
    status.view.synchronised.append(peer)
  }

  mutating func handleRequest(_ request: MirrorRequest) {
    switch request {
    case .sync: master?.wantsSync = true
    case .cancelSync: master?.cancelSync(into: &actions)
    case .transfer(let heir): if status.view.synchronised.contains(heir) { master?.heir = heir }
    }
  }
}
