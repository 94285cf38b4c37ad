import AMQPServer

/// Connects the partition monitor to peers, clients and mirrored replicas.
extension BrokerNode {
  /// Whether the node is stopped by `pause_minority`, or as the loser of an autoheal.
  var isPaused: Bool { partitions.isStopped }

  /// The connected nodes whose mirrored queues have diverged from this node's.
  var partitionedPeers: [String] { partitions.partitioned.map { peers[Int($0)].name } }

  /// Whether a node takes part in mirroring with this one. A node that is up may be partitioned or
  /// paused.
  package func isMirrorPeer(_ node: UInt32) -> Bool { partitions.isJoined(node) }

  private var hasMirroredQueues: Bool {
    metadata.catalogue.queues.contains { $0.mirrorPolicy != nil }
  }

  mutating func monitorPeerConnected(_ node: UInt32, life: UInt64) {
    // A restarted node has its groups before its metadata. The peer would drop what they send
    // ahead of this node's status.
    let isMirroring = hasMirroredQueues || !mirrored.isEmpty
    let actions = partitions.peerConnected(node, life: life, hasMirroredQueues: isMirroring)
    execute(actions)
  }

  mutating func monitorPeerLost(_ node: UInt32) {
    let isMirroring = hasMirroredQueues
    let actions = partitions.peerLost(node, hasMirroredQueues: isMirroring, at: now)
    execute(actions)
    startWaitingMirrorGroups()
  }

  mutating func handlePartitionMessage(_ message: PartitionMessage, from node: UInt32) {
    let actions = partitions.receive(message, from: node, clients: clients.count, at: now)
    execute(actions)
    startWaitingMirrorGroups()
  }

  mutating func tickPartitions() {
    let actions = partitions.tick(at: now)
    execute(actions)
  }

  private mutating func execute(_ actions: [PartitionAction]) {
    for action in actions {
      switch action {
      case .send(let message, let node): post(.partition(message), to: node)
      case .peerUp(let node): mirrorPeerUp(node)
      case .peerDown(let node): mirrorPeerDown(node)
      case .partitioned(let node):
        log(
          .warning,
          "inconsistent_database: mirrored queues stay partitioned from \(peers[Int(node)].name) "
            + "until one side restarts")
        for place in mirrored.indices { flushStaleRoutes(at: place) }
      case .stop: stopServing()
      case .start:
        log(.info, "\(configuration.name) rejoins the cluster")
        // The replicas rejoin or recover, as after a restart.
        reviewMirroring()
      }
    }
  }

  /// Closes the clients first, so that none gets a confirm or a nack for what follows.
  private mutating func stopServing() {
    let reason =
      configuration.partitionHandling == .autoheal
      ? "autoheal: another partition won" : "pause_minority: no majority of nodes is reachable"
    log(.warning, "\(reason); closing client connections and stopping mirrored queues")
    tellClients(.closed(.forced("broker forced connection closure with reason 'shutdown'")))
    suspendMirroring()
  }
}
