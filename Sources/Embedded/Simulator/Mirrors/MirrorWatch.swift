import Broker
import Environment
import Harness
import Operations

/// Watches all mirrored queues of a cluster. It only reads the nodes, and never changes a run.
final class MirrorWatch {
  var failures = FailureLog()
  private let settings: SimulationSettings
  private let nodes: [NodeID]
  private let reader: ReplicaReader
  private var queues: [MirroredQueueWatch]
  /// Since when each pair of nodes has been connected and running.
  private var connectedSince: [[NodeID]: Instant] = [:]
  /// The peers with which each node mirrors.
  private var mirrorPeers: [NodeID: [NodeID]] = [:]
  /// When each node last had all its writes on its disk.
  private var syncedAt: [NodeID: Instant] = [:]
  private var rules: SuccessionRules
  private var keepingMasterOnShutdown: [QueueID]

  init(_ settings: SimulationSettings, nodes: [NodeID]) {
    self.settings = settings
    self.nodes = nodes
    reader = ReplicaReader(nodes: nodes, seed: settings.seed, fanOut: settings.fanOut)
    rules = SuccessionRules(
      nodeCount: nodes.count, pausesMinority: settings.partitionHandling == .pauseMinority,
      syncingAutomatically: settings.mirroredQueues.filter { $0.mirroring.syncMode == .automatic }
        .map(\.name))
    keepingMasterOnShutdown =
      settings.mirroredQueues.filter { $0.mirroring.promoteOnShutdown != .always }.map(\.id)
    queues = settings.mirroredQueues.map { queue in
      let isRepeating =
        settings.traffic.resendsUnconfirmed || settings.deadLetterQueues.contains(queue.id)
      return MirroredQueueWatch(queue, receivesMessagesOnce: !isRepeating)
    }
  }

  /// How long a message between nodes may be delayed before one of them drops the connection.
  private var detectionTime: Duration { settings.netTick * 2 + .seconds(2) }

  func takeViolations() -> [Violation] {
    queues.indices.flatMap { queues[$0].takeViolations() }
  }

  /// The policy may reach each node at any time from now on, so whatever it permits is allowed.
  func allow(_ policy: Harness.Mirroring, at now: Instant) {
    for index in queues.indices where policy.promoteOnFailure == .always {
      queues[index].requiresSynchronisedMirror = false
    }
    if policy.promoteOnShutdown == .always { keepingMasterOnShutdown = [] }
    if policy.syncMode != .automatic { rules.syncingAutomatically = [] }
    for node in nodes { failures.record(.changedPolicy, on: node, at: now) }
  }

  /// The node has been told that its connection to a peer is established, or lost.
  func setConnected(_ isConnected: Bool, to peer: NodeID, on node: NodeID, at now: Instant) {
    failures.record(isConnected ? .connected(to: peer) : .lost(peer: peer), on: node, at: now)
    rules.setConnected(isConnected, to: peer, on: node)
  }

  func noteSynced(_ node: NodeID, at now: Instant) { syncedAt[node] = now }

  func losePower(on node: NodeID, at now: Instant) {
    failures.record(.lostPower, on: node, at: now)
    failures.record(.lostWrites(since: syncedAt[node] ?? .zero), on: node, at: now)
  }

  /// To be called after every step of a node.
  func observe(_ process: SimulatedProcess, on node: NodeID, at now: Instant) {
    observePeers(of: process, on: node, at: now)
    let notices = process.ask { $0.takeMirrorNotices() }
    // Most steps change nothing, and reports are expensive.
    guard process.ask({ $0.takeMirrorChanges() }) || !notices.isEmpty else { return }
    let reader = reader
    let reports = process.ask { $0.mirrorReports }
    rules.checkPause(of: node, reports: reports, notices: notices, at: now)
    for index in queues.indices {
      let queue = queues[index].queue
      let name = queue.name
      let events = notices.compactMap {
        $0.queue == name ? reader.event(of: $0, in: queue.id) : nil
      }
      let view = reader.view(of: reports.first { $0.queue == name }, on: node)
      if events.isEmpty, view == queues[index].views[node] { continue }
      queues[index].observe(events, on: node, view: view, at: now) {
        reader.contents(of: queue, in: process)
      }
    }
  }

  private func observePeers(of process: SimulatedProcess, on node: NodeID, at now: Instant) {
    for (number, peer) in nodes.enumerated() where peer != node {
      let isJoined = process.ask { $0.isMirrorPeer(UInt32(number)) }
      guard isJoined != mirrorPeers[node, default: []].contains(peer) else { continue }
      failures.record(isJoined ? .joined(peer: peer) : .left(peer: peer), on: node, at: now)
      if isJoined {
        mirrorPeers[node, default: []].append(peer)
        rules.noteJoined(peers: mirrorPeers[node]?.count ?? 0, on: node)
      } else {
        mirrorPeers[node]?.removeAll { $0 == peer }
      }
    }
  }

  func endProcess(on node: NodeID, at now: Instant) {
    failures.record(.ended, on: node, at: now)
    // The journal holds writes back while a sync is under way.
    failures.record(.lostWrites(since: syncedAt[node] ?? .zero), on: node, at: now)
    mirrorPeers[node] = nil
    rules.endProcess(on: node)
    for index in queues.indices { queues[index].endProcess(on: node, at: now) }
  }

  /// Compares the replicas of nodes that can talk to each other.
  func compare(
    at now: Instant, areConnected: (NodeID, NodeID) -> Bool, process: (NodeID) -> SimulatedProcess?
  ) {
    for first in nodes {
      for second in nodes where first < second {
        checkMasters(first, second, areConnected: areConnected(first, second), at: now)
      }
    }
    for node in nodes where queues.contains(where: { $0.views[node]?.role == .master }) {
      rules.checkSyncs(on: node, reports: process(node)?.ask { $0.mirrorReports } ?? [], at: now)
    }
    let limit = detectionTime
    for index in queues.indices {
      let queue = queues[index].queue
      for node in nodes {
        guard let master = queues[index].master(ofSynchronised: node), areConnected(master, node),
          let ofMirror = process(node), let ofMaster = process(master)
        else {
          queues[index].stopComparing(node)
          continue
        }
        let mirrored = reader.contents(of: queue, in: ofMirror)
        let mastered = reader.contents(of: queue, in: ofMaster)
        queues[index].compare(
          mirror: (node, mirrored), master: (master, mastered), at: now, limit: limit)
      }
    }
  }

  /// Nodes that never lost each other are on one side, whatever they report.
  private func checkMasters(_ first: NodeID, _ second: NodeID, areConnected: Bool, at now: Instant)
  {
    let pair = [first, second]
    let isOneSide =
      areConnected && !failures.isCutOff(first, from: second, start: now, end: now)
      && !failures.isCutOff(second, from: first, start: now, end: now)
    guard isOneSide else {
      connectedSince[pair] = nil
      return
    }
    let since = connectedSince[pair] ?? now
    connectedSince[pair] = since
    let deadline = now + (Duration.zero - detectionTime)
    guard since < deadline else { return }
    for index in queues.indices {
      queues[index].checkMasters(on: pair, startedBefore: deadline, at: now)
    }
  }

  /// The broken rules of succession. They do not end a run, so that its losses can be counted.
  var brokenRules: [Violation] { rules.violations }

  /// `isFinished` says that the run came to its end with all its nodes connected, and so that no
  /// partition should remain.
  func conclude(_ history: History, isFinished: Bool, at now: Instant) -> LossAttribution {
    let clients = ClientRecord(history)
    var attribution = LossAttribution(
      failures: failures, clients: clients, detectionTime: detectionTime, nodes: nodes,
      isAutohealing: settings.partitionHandling == .autoheal,
      keepingMasterOnShutdown: keepingMasterOnShutdown,
      acknowledgesAutomatically: settings.traffic.acknowledgesAutomatically || clients.hasTaken)
    for index in queues.indices {
      let queue = queues[index].queue
      let drops =
        queue.dropPolicy.canDrop || queue.options.messageTTL > .zero
        || queue.usage?.isEmptied == true
      queues[index].check(
        against: clients, removesWithoutAck: drops || attribution.acknowledgesAutomatically)
      if isFinished { queues[index].checkMasters(on: nodes, startedBefore: now, at: now) }
      attribution.lineages[queue.id] = queues[index].lineage
      attribution.deadLetterTargets[queue.id] = queue.options.deadLetters
      rules.checkRecoveries(
        of: queue.name, in: queues[index].lineage, failures: failures, detectionTime: detectionTime)
    }
    attribution.hasBrokenRule = !rules.violations.isEmpty
    return attribution
  }
}
