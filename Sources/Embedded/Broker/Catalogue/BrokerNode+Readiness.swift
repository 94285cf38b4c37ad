import AMQPServer
import Raft

/// When a node starts to serve clients, and what it removes of its previous run.
extension BrokerNode {
  /// Becomes ready once the catalogue has reached the leader's commit index and the end of the
  /// recovered log, and the transient queues of the previous run are gone.
  mutating func reviewReadiness() {
    guard !metadata.isReady, metadata.council?.isCaughtUp == true else { return }
    // A delayed message can report a commit index from before the restart.
    guard !metadata.isReplaying else { return }
    guard abandonedQueues.isEmpty else { return removeAbandonedQueues() }
    metadata.markReady()
    log(.info, "\(configuration.name) is ready")
    eraseDeletedQueues()
    applyAllPolicies()
    reviewMirroring()
    routeWaitingLetters()
    for (client, request) in clients.takeDeferred() { take(request, of: client) }
  }

  /// Erases the records of queues that were deleted while the node was down. A queue with an id
  /// above `lastQueue` is not deleted: its declaration has not been applied here yet.
  mutating func eraseDeletedQueues() {
    let last = metadata.catalogue.lastQueue
    for group in storage.recovered where group.group >= Catalogue.firstQueue && group.group <= last
    {
      log(.info, "erasing the data of queue \(group.group), deleted while this node was down")
      _ = storage.journal.append(JournalRecord(group: group.group, .removal))
    }
    storage.recovered.removeAll { $0.group <= last }
  }

  /// Removes this node's exclusive queues whose connection is gone, and the non-durable queues of
  /// its previous run.
  mutating func removeAbandonedQueues() {
    // A pending change may be this removal.
    guard metadata.changes.allSatisfy({ $0.outcome != nil }) else { return }
    let ids = abandonedQueues
    if !ids.isEmpty { change(.removeQueues(ids), then: .nothing) }
  }

  private var abandonedQueues: [UInt32] {
    let connections = Set(clients.map(\.identity))
    var ids: [UInt32] = []
    for queue in metadata.catalogue.queues where queue.isTransient && queue.nodes == [number] {
      // A queue lives where it was declared, and no client gets in before the node is ready.
      let isInUse = queue.owner.map { connections.contains($0) } ?? metadata.hasBeenReady
      if !isInUse, mirrored.route(of: queue.id) == nil { ids.append(queue.id) }
    }
    return ids
  }
}
