import Environment
import Harness
import Operations
import SystemControl

/// Reads and changes the members of quorum queues while elections may be in progress.
struct QuorumMembers: Sendable {
  /// The pause before a rejected membership change is requested again.
  static let retryInterval = Duration.milliseconds(500)

  let cluster: FaultedCluster
  let broker: any MembershipChanges

  /// The names of the plan's quorum queues and streams, dead-letter queues included.
  var queueNames: [String] { cluster.queues.filter(\.kind.usesMajority).map(\.name) }

  /// Repeats the change until every queue shows it. Throws if one does not within `patience`.
  /// A new member has to copy the queue's backlog first, so a change that the broker has accepted
  /// gets up to `catchUp` instead, if that is longer. Returns whether any queue had to change.
  @discardableResult
  func set(_ node: NodeID, in names: [String], isMember: Bool, catchUp: Duration = .zero)
    async throws(SystemFailure) -> Bool
  {
    let began = cluster.clock.now()
    var deadline = began + cluster.patience
    var pending = names
    var reason = "no request was sent"
    var attempt = 0
    while !pending.isEmpty {
      let (peer, lists) = await query(pending, skipping: attempt)
      pending = zip(pending, lists).filter { $0.1?.contains(node) != isMember }.map { $0.0 }
      guard let first = pending.first else { break }
      if cluster.clock.now() >= deadline || Task.isCancelled {
        throw SystemFailure(
          .timedOut,
          "\(node) could not be \(isMember ? "added to" : "removed from") \(pending.count) quorum "
            + "queues, such as \(first): \(reason)")
      }
      if attempt > 0 { try? await cluster.clock.sleep(for: Self.retryInterval) }
      attempt += 1
      do throws(SystemFailure) {
        guard let peer else { throw SystemFailure(.failed, "no node answers") }
        if isMember {
          try await broker.addMember(node, to: pending, via: peer)
        } else {
          try await broker.removeMember(node, from: pending, via: peer)
        }
        deadline = began + max(cluster.patience, catchUp)
        reason = "the request was accepted, but the change was not committed in time"
      } catch {
        reason = error.description
      }
    }
    return attempt > 0
  }

  /// The members of each queue, after waiting for elections that are in progress.
  func awaitLists(of names: [String]) async -> [[NodeID]?] {
    let deadline = cluster.clock.now() + cluster.verificationTimeout
    while true {
      let lists = await query(names).lists
      let isComplete = lists.allSatisfy { $0 != nil }
      if isComplete || cluster.clock.now() >= deadline || Task.isCancelled { return lists }
      try? await cluster.clock.sleep(for: FaultedCluster.pollInterval)
    }
  }

  /// The members of each queue, from the running node that reaches the most leaders. `skipping`
  /// rotates the order of the nodes, so that retries get past one on the minority side.
  func query(_ names: [String], skipping: Int = 0) async -> (peer: NodeID?, lists: [[NodeID]?]) {
    var bestPeer: NodeID?
    var best = [[NodeID]?](repeating: nil, count: names.count)
    if names.isEmpty { return (nil, []) }
    let peers = await cluster.runningNodes()
    for index in peers.indices {
      let peer = peers[(index + skipping) % peers.count]
      guard let lists = try? await broker.members(of: names, via: peer) else { continue }
      let known = lists.count { $0 != nil }
      let knownBefore = best.count { $0 != nil }
      if bestPeer == nil || known > knownBefore { (bestPeer, best) = (peer, lists) }
      if known == names.count { break }
    }
    return (bestPeer, best)
  }
}
