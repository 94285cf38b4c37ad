import AMQP
import AMQPServer
import Environment
import Mirroring
import Raft

/// What people, the harness and the simulator ask beside AMQP.
extension BrokerNode {
  /// Looks after groups, changes and questions that take too long.
  mutating func tend() {
    tendChanges()
    tendCouncil()
    if metadata.isReady { removeAbandonedQueues() } else { reviewReadiness() }
    tendLinks()
    for place in mirrored.indices {
      reroute(at: place)
      flushStaleRoutes(at: place)
    }
    expireDeletes()
    retryRejectedCommands()
    tendLetters()
    writeDisks()
    weigh()
    for id in led {
      guard let queue = metadata.catalogue.queue(id), let place = hosted.replicas.place(of: id)
      else { continue }
      let wanted = metadata.catalogue.members(on: queue.nodes)
      guard let step = step(of: hosted.replicas[place].raft, towards: wanted) else { continue }
      guard (try? hosted.replicas[place].raft.change(step, at: now)) != nil else { continue }
      log(.info, "\(configuration.name) changes the members of queue \(name(of: id))")
      flush(id)
    }
    if isDrained { transferLeadersAway() }
    if let request = shutdown.request, shutdown.isOverdue(at: now) { end(request) }
  }

  mutating func answer(_ request: ControlRequest, _ number: ControlNumber) {
    let reply: ControlAnswer
    switch request {
    case .queues(let names, let withDigests):
      let queues = metadata.catalogue.queues.filter { names?.contains($0.name) ?? true }
      reply = .queues(queues.map { report($0, withDigest: withDigests) })
    case .cluster: reply = .cluster(running: runningNodes)
    case .clusterStatus:
      let status = ClusterStatus(
        node: configuration.name, nodes: peers.map { $0.name }, running: runningNodes,
        partitions: partitionedPeers, isPaused: isPaused)
      reply = .clusterStatus(status)
    case .syncQueue(let name): reply = handleMirrorRequest(.sync, of: name)
    case .cancelSyncQueue(let name): reply = handleMirrorRequest(.cancelSync, of: name)
    case .transferLeader(let name, let heir): reply = transfer(name, to: heir)
    case .policies: reply = .policies(metadata.catalogue.policies.all)
    case .setPolicy(let policy): return handleSetPolicy(policy, number)
    case .clearPolicy(let name): return change(.clearPolicy(name), then: .controlled(number))
    case .operate(let command): return handleOperatorRequest(command, number)
    case .shutDown: return stop(number)
    }
    output.append(.answer(number, reply))
  }

  private var runningNodes: [String] {
    peers.indices.filter { isUp(UInt32($0)) }.map { peers[$0].name }
  }

  private mutating func handleMirrorRequest(
    _ wanted: MirrorRequest, of name: String
  ) -> ControlAnswer {
    guard let queue = metadata.catalogue.queue(named: name) else {
      return .refused("there is no queue '\(name)'")
    }
    guard queue.mirrorPolicy != nil else { return .refused("queue '\(name)' is not mirrored") }
    return requestMirroring(wanted, of: queue.id).map { .refused($0) } ?? .done
  }

  private func report(_ queue: Catalogue.Queue, withDigest: Bool) -> QueueReport {
    let local = hosted.queue(queue.id)
    var replica = local?.report(withDigest: withDigest)
    replica?.consumers = local?.consumerCount ?? 0
    let master: String? = leader(of: queue.id).map { metadata.catalogue.name(of: $0) }
    var members: [String] = queue.nodes.map { metadata.catalogue.name(of: $0) }
    var mirrors = MirrorList(mirrors: [], synchronised: [])
    if let view = mirrorReport(of: queue.id) {
      mirrors = MirrorList(mirrors: view.mirrors, synchronised: view.synchronised)
      members = view.mirrors
      if let master { members.insert(master, at: 0) }
      // A mirror does not distinguish ready from unacknowledged messages.
      if view.role == .mirror {
        replica = ReplicaReport(term: 0, applied: 0, ready: view.messageCount, held: 0, digest: nil)
      }
    }
    return QueueReport(
      name: queue.name, type: queue.type, leader: master, members: members, replica: replica,
      policy: queue.policy?.name, mirroring: queue.mirrorPolicy == nil ? nil : mirrors,
      isDurable: queue.declaration.durable,
      isAutoDelete: queue.declaration.autoDelete, isExclusive: queue.owner != nil)
  }

  private mutating func transfer(_ name: String, to heir: String) -> ControlAnswer {
    if metadata.catalogue.queue(named: name)?.mirrorPolicy != nil,
      let node = metadata.catalogue.node(named: heir)
    {
      return handleMirrorRequest(.transfer(to: node), of: name)
    }
    guard let queue = metadata.catalogue.queue(named: name), queue.type == .quorum else {
      return .refused("there is no quorum queue '\(name)'")
    }
    guard let node = metadata.catalogue.node(named: heir), queue.nodes.contains(node) else {
      return .refused("queue '\(name)' has no replica on '\(heir)'")
    }
    guard let leader = leader(of: queue.id) else {
      return .refused("queue '\(name)' has no leader")
    }
    post(.handOver(queue: queue.id, to: node), to: leader)
    return .done
  }

  mutating func handOver(_ queue: UInt32, to heir: UInt32) {
    guard let place = hosted.replicas.place(of: queue), heir < metadata.catalogue.nodes.count else {
      return
    }
    let member = MemberID(metadata.catalogue.nodes[Int(heir)].replica)
    if (try? hosted.replicas[place].raft.transferLeadership(to: member, at: now)) != nil {
      flush(queue)
    }
  }

  // MARK: - The end

  /// Hands over what is led here. The end comes when nothing is, or after a while.
  private mutating func stop(_ number: ControlNumber) {
    guard !shutdown.hasBegun else {
      return output.append(.answer(number, .refused("the node is ending already")))
    }
    shutdown.begin(number, at: now)
    tellClients(.closed(.forced("broker forced connection closure with reason 'shutdown'")))
    stopMirrorGroups(isGraceful: true)
    for id in led {
      let heir = metadata.catalogue.queue(id)?.nodes.first { $0 != self.number && isUp($0) }
      if let heir { handOver(id, to: heir) }
    }
    let member = metadata.council?.membership.voters.first {
      node(of: $0) ?? self.number != self.number
    }
    if let member, (try? metadata.council?.transferLeadership(to: member, at: now)) != nil {
      metadata.isDirty = true
    }
    endIfIdle()
  }

  /// Ends a node that is to end and leads nothing any more.
  mutating func endIfIdle() {
    guard let request = shutdown.request else { return }
    let isLeading = hosted.replicas.contains {
      $0.office != nil && $0.raft.membership.voters.count > 1
    }
    if !isLeading { end(request) }
  }

  private mutating func end(_ number: ControlNumber) {
    shutdown.endHandover()
    log(.info, "\(configuration.name) is shutting down")
    // One more record, so that something is written that can be waited for.
    hold(.unsealed(number), until: writeIdentity())
  }
}
