import AMQPServer
import Environment
import Raft

/// What people, the harness and the simulator ask beside AMQP.
extension BrokerNode {
  /// Looks after groups, changes and questions that take too long.
  mutating func tend() {
    tendChanges()
    tendCouncil()
    if isReady { removeAbandonedQueues() } else { reviewReadiness() }
    tendLinks()
    expireDeletes()
    retryRejectedCommands()
    tendLetters()
    writeDisks()
    weigh()
    for id in led {
      guard let queue = catalogue.queue(id), let place = place(ofReplica: id) else { continue }
      let wanted = queue.nodes.filter { $0 < catalogue.nodes.count }
        .map { MemberID(catalogue.nodes[Int($0)].replica) }
      guard let step = step(of: replicas[place].raft, towards: wanted) else { continue }
      if (try? replicas[place].raft.change(step, at: now)) != nil { flush(id) }
    }
    if let stopping, now >= stopDeadline { end(stopping) }
  }

  mutating func answer(_ request: ControlRequest, _ number: ControlNumber) {
    switch request {
    case .queues(let names, let withDigests):
      let queues = catalogue.queues.filter { names?.contains($0.name) ?? true }
      output.append(.answer(number, .queues(queues.map { report($0, withDigest: withDigests) })))
    case .cluster:
      let running = peers.indices.filter { isUp(UInt32($0)) }.map { peers[$0].name }
      output.append(.answer(number, .cluster(running: running)))
    case .transferLeader(let name, let heir):
      output.append(.answer(number, transfer(name, to: heir)))
    case .policies: output.append(.answer(number, .policies(catalogue.policies)))
    case .setPolicy(let policy): change(.setPolicy(policy), then: .controlled(number))
    case .clearPolicy(let name): change(.clearPolicy(name), then: .controlled(number))
    case .shutDown: stop(number)
    }
  }

  private func report(_ queue: Catalogue.Queue, withDigest: Bool) -> QueueReport {
    var replica: ReplicaReport?
    if let place = place(ofHome: queue.id) {
      let plain = homes[place].queue
      replica = ReplicaReport(
        term: 0, applied: 0, ready: plain.readyCount, held: plain.heldCount,
        digest: withDigest ? plain.digest : nil)
    } else if let place = place(ofReplica: queue.id) {
      let own = replicas[place]
      replica = ReplicaReport(
        term: UInt64(own.raft.term.number), applied: UInt64(own.applied.number),
        ready: own.queue.readyCount, held: own.queue.heldCount,
        digest: withDigest ? own.queue.digest() : nil)
    }
    return QueueReport(
      name: queue.name, isQuorum: queue.isQuorum,
      leader: leader(of: queue.id).map { catalogue.name(of: $0) },
      members: queue.nodes.map { catalogue.name(of: $0) }, replica: replica)
  }

  private mutating func transfer(_ name: String, to heir: String) -> ControlAnswer {
    guard let queue = catalogue.queue(named: name), queue.isQuorum else {
      return .refused("there is no quorum queue '\(name)'")
    }
    guard let node = catalogue.node(named: heir), queue.nodes.contains(node) else {
      return .refused("queue '\(name)' has no replica on '\(heir)'")
    }
    guard let leader = leader(of: queue.id) else {
      return .refused("queue '\(name)' has no leader")
    }
    post(.handOver(queue: queue.id, to: node), to: leader)
    return .done
  }

  mutating func handOver(_ queue: UInt32, to heir: UInt32) {
    guard let place = place(ofReplica: queue), heir < catalogue.nodes.count else { return }
    let member = MemberID(catalogue.nodes[Int(heir)].replica)
    if (try? replicas[place].raft.transferLeadership(to: member, at: now)) != nil { flush(queue) }
  }

  // MARK: - The end

  private static let stopTime = Duration.seconds(2)

  /// Hands over what is led here. The end comes when nothing is, or after a while.
  private mutating func stop(_ number: ControlNumber) {
    guard stopping == nil else {
      return output.append(.answer(number, .refused("the node is ending already")))
    }
    stopping = number
    stopDeadline = now + Self.stopTime
    tellClients(.closed(.forced("broker forced connection closure with reason 'shutdown'")))
    for id in led {
      let heir = catalogue.queue(id)?.nodes.first { $0 != self.number && isUp($0) }
      if let heir { handOver(id, to: heir) }
    }
    let member = council?.membership.voters.first { node(of: $0) ?? self.number != self.number }
    if let member, (try? council?.transferLeadership(to: member, at: now)) != nil {
      isCouncilDirty = true
    }
    endIfIdle()
  }

  /// Ends a node that is to end and leads nothing any more.
  mutating func endIfIdle() {
    guard let stopping else { return }
    let isLeading = replicas.contains { $0.office != nil && $0.raft.membership.voters.count > 1 }
    if !isLeading { end(stopping) }
  }

  private mutating func end(_ number: ControlNumber) {
    stopDeadline = .never
    log(.info, "\(configuration.name) is shutting down")
    // One more record, so that something is written that can be waited for.
    hold(.unsealed(number), until: writeIdentity())
  }
}
