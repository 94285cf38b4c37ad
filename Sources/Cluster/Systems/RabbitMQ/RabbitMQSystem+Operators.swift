package import Environment
import Features
package import Harness
import Locks
package import Operations
package import SystemControl

extension RabbitMQSystem {
  private static let actionTimeout = Duration.seconds(60)
  /// With one scheduler, Mnesia updates the records of the queues one by one.
  private static let timePerQueue = Duration.seconds(4)
  private static let electionTimeout = Duration.seconds(10)
  private static let statusTimeout = Duration.seconds(10)

  /// Runs an `OperatorCommand` and throws its first error.
  private func perform(
    _ command: String, on node: NodeID, _ action: String, queues: Int = 0
  ) async throws(SystemFailure) {
    let errors = try await call.lines(
      command, on: node, asking: action, timeout: Self.actionTimeout + Self.timePerQueue * queues)
    guard let first = errors.first else { return }
    throw SystemFailure(.failed, "\(call.title(of: node)) rejected \(action): \(first)")
  }

  private func query(
    _ expression: String, on node: NodeID, _ subject: String
  ) async throws(SystemFailure) -> [String] {
    try await call.lines(expression, on: node, asking: subject, timeout: Self.statusTimeout)
  }
}

extension RabbitMQSystem: MembershipChanges {
  /// Grows all queues in parallel.
  package func addMember(
    _ node: NodeID, to queues: [String], via peer: NodeID
  ) async throws(SystemFailure) {
    let command = OperatorCommand.addMember(layout.erlangName(of: node), to: queues)
    try await perform(command, on: peer, "a new member on \(node)", queues: queues.count)
  }

  /// Shrinks all queues in parallel.
  package func removeMember(
    _ node: NodeID, from queues: [String], via peer: NodeID
  ) async throws(SystemFailure) {
    let command = OperatorCommand.removeMember(layout.erlangName(of: node), from: queues)
    try await perform(
      command, on: peer, "the removal of the member on \(node)", queues: queues.count)
  }

  /// The members on which the Raft leader and the metadata of `peer` agree.
  package func members(
    of queues: [String], via peer: NodeID
  ) async throws(SystemFailure) -> [[NodeID]?] {
    let lines = try await query(
      OperatorCommand.members(of: queues), on: peer, "the members of its queues")
    guard lines.count == queues.count else {
      throw SystemFailure(
        .failed, "\(call.title(of: peer)) described \(lines.count) of \(queues.count) queues")
    }
    return lines.map { line -> [NodeID]? in
      let words = line.split(separator: " ")
      guard words.first == "members" else { return nil }
      return words.dropFirst().compactMap { layout.node(named: $0) }
    }
  }
}

extension RabbitMQSystem: NodeReplacement {
  /// Does nothing if `peer` has already forgotten the node.
  package func forget(_ node: NodeID, via peer: NodeID) async throws(SystemFailure) {
    guard try await clusterMembers(via: peer).contains(node) else { return }
    let command = OperatorCommand.forget(
      layout.erlangName(of: node), on: call.installation(of: peer).version)
    try await perform(command, on: peer, "the removal of \(node) from the cluster")
  }

  /// A blank node joins the cluster through peer discovery.
  package func reset(_ node: NodeID) async throws(SystemFailure) {
    try await eraseData(of: node)
    setRepair(.rejoin, of: node)
  }

  /// Throws if the metadata store of `peer` is not running.
  package func clusterMembers(via peer: NodeID) async throws(SystemFailure) -> [NodeID] {
    let names = try await query(OperatorCommand.clusterMembers, on: peer, "the cluster's members")
    let members = names.compactMap { layout.node(named: $0) }.sorted()
    guard members.contains(peer) else {
      throw SystemFailure(.failed, "\(call.title(of: peer)) cannot list the cluster's members")
    }
    return members
  }

  /// Starts a node that does not run. A peer first forgets a wiped one, which Mnesia would reject
  /// until its peer discovery gives up.
  package func launch(_ node: NodeID) async throws(SystemFailure) {
    try await processes.launch(node) { () async throws(SystemFailure) in
      try await endSilence(of: node)
      await forgetIfWiped(node)
    }
  }

  /// Khepri takes a blank node back, but the stream coordinator does not restart its member on one
  /// that never left. If no peer can forget the node, `rejoinIfAlone` joins it after its boot.
  private func forgetIfWiped(_ node: NodeID) async {
    let usesMnesia = !options.usesKhepri && hosts[0].installation.release.defaultStore == .mnesia
    guard disks.wasErased(node), isRepaired(node), usesMnesia || options.hasStreams,
      (try? await dataEntries(of: node)) == 0, let peer = await joinablePeer(of: node)
    else { return }
    await remove(wiped: node, via: peer)
  }

  private func isRepaired(_ node: NodeID) -> Bool {
    wipes.withLock { $0.repairs[node] != .omitted }
  }

  /// Forgets the node if `peer` can, and notes whether it did. If the node led Khepri, the removal
  /// fails until the others have elected a new leader.
  private func remove(wiped node: NodeID, via peer: NodeID) async {
    guard (try? await clusterMembers(via: peer))?.contains(node) == true else { return }
    let deadline = clock.now() + Self.electionTimeout
    repeat {
      try? await forget(node, via: peer)
      if (try? await clusterMembers(via: peer))?.contains(node) == false {
        return wipes.withLock { $0.removed.append(node) }
      }
    } while (try? await clock.sleep(for: .milliseconds(500))) != nil && clock.now() < deadline
  }

  /// The first other node that runs its metadata store and is not itself a blank cluster of one.
  private func joinablePeer(of node: NodeID) async -> NodeID? {
    for peer in nodes where peer != node {
      guard (try? await clusterMembers(via: peer)) != nil else { continue }
      if await !isBlankAndAlone(peer) { return peer }
    }
    return nil
  }

  /// Joins an erased node that has booted as a cluster of its own. That happens if it reached no
  /// peer, or if the peers rejected it because they remember its previous data.
  func rejoinIfAlone(
    _ node: NodeID, onRetry: @Sendable (String) -> Void
  ) async throws(SystemFailure) {
    guard nodes.count > 1, isRepaired(node), await isBlankAndAlone(node) else { return }
    guard let peer = await joinablePeer(of: node) else {
      throw SystemFailure(.failed, "\(node) has no data, and no peer is running that it can join")
    }
    onRetry("\(node) booted as a cluster of its own; resetting it and joining it again")
    try await kill(node)
    // Most versions also accept a node that they still list; the outcome is checked below.
    await remove(wiped: node, via: peer)
    try await reset(node)
    try await launch(node)
    try await processes.awaitBoot(node, onRetry: onRetry)
    if await isBlankAndAlone(node) {
      throw SystemFailure(
        .failed, "\(node) did not join the cluster. See \(layout.keptLogFile(of: node)).")
    }
  }

  private func isBlankAndAlone(_ node: NodeID) async -> Bool {
    guard disks.wasErased(node) else { return false }
    return (try? await clusterMembers(via: node)) == [node]
  }
}

extension RabbitMQSystem: WipedNodeRemoval {
  struct Wipes {
    var repairs: [NodeID: WipeRepair] = [:]
    var removed: [NodeID] = []
  }

  package func setRepair(_ repair: WipeRepair, of node: NodeID) {
    wipes.withLock { $0.repairs[node] = repair }
  }

  package func takeRemovedNodes() -> [NodeID] {
    wipes.withLock { wipes in
      defer { wipes.removed = [] }
      return wipes.removed
    }
  }
}

extension RabbitMQSystem: MaintenanceMode {
  /// What `rabbitmq-upgrade drain` does.
  package func drain(_ node: NodeID) async throws(SystemFailure) {
    try await perform(OperatorCommand.drain, on: node, "maintenance mode")
  }

  /// What `rabbitmq-upgrade revive` does.
  package func revive(_ node: NodeID) async throws(SystemFailure) {
    try await perform(OperatorCommand.revive, on: node, "the end of maintenance mode")
  }

  /// The node's own record of its mode, and whether its client port is open.
  package func maintenanceStatus(of node: NodeID) async throws(SystemFailure) -> MaintenanceStatus {
    let answer = try await query(OperatorCommand.isDrained, on: node, "its maintenance status")
    let isListening = await acceptsClients(node)
    return MaintenanceStatus(isDrained: answer == ["true"], isListening: isListening)
  }
}

extension RabbitMQSystem: FeatureFlags {
  /// The flags that `rabbitmqctl enable_feature_flag all` would enable.
  package func disabledFeatureFlags(on node: NodeID) async throws(SystemFailure) -> [String] {
    try await query(OperatorCommand.disabledFeatureFlags, on: node, "its feature flags")
  }

  /// Returns once the migrations of the flags have finished.
  package func enableFeatureFlags(_ flags: [String], via node: NodeID) async throws(SystemFailure) {
    try await perform(OperatorCommand.enableFeatureFlags(flags), on: node, "new feature flags")
  }
}

extension RabbitMQSystem: ResourceAlarms {
  /// Lowers the memory high watermark, or raises the free disk space limit.
  package func raise(_ alarm: ResourceAlarm, on node: NodeID) async throws(SystemFailure) {
    try await perform(OperatorCommand.raise(alarm), on: node, "a new \(alarm.rawValue) limit")
  }

  /// Restores the limit that the node had before `raise`.
  package func clear(_ alarm: ResourceAlarm, on node: NodeID) async throws(SystemFailure) {
    try await perform(OperatorCommand.clear(alarm), on: node, "its old \(alarm.rawValue) limit")
  }

  /// The node's own alarms; it also knows those of its peers.
  package func alarms(on node: NodeID) async throws(SystemFailure) -> [ResourceAlarm] {
    try await alarms(of: node).compactMap { ResourceAlarm(rawValue: $0) }
  }
}
