import Environment
import Harness
import Operations
import SystemControl

struct SetMirroring: FaultAction {
  let step: ActiveStep
  let mirroring: Mirroring
  /// The queues with another policy; nil if no node reports the policies.
  var changing: [QueuePlan]?

  mutating func inspect() async {
    let mirrored = cluster.queues.filter { $0.kind == .mirrored }
    guard let broker = cluster.system as? any QueueAdministration,
      let policies = try? await broker.mirroring(of: mirrored)
    else { return }
    changing = zip(mirrored, policies)
      .filter { $1 != broker.words(for: mirroring.replacing($0.mirroring)) }.map(\.0)
  }

  func affectedQueues(of targets: [NodeID], in snapshot: ClusterSnapshot) -> [QueuePlan]? {
    changing
  }

  func obstacle(onAll targets: [NodeID], in snapshot: ClusterSnapshot) -> String? {
    guard let changing else { return "no node reports the policies" }
    return changing.isEmpty ? "every mirrored queue has this policy already" : nil
  }

  func inject(on nodes: [NodeID]) async throws(SystemFailure) -> Verification {
    let broker: any QueueAdministration = try cluster.capability("changing policies")
    let mirrored = try cluster.queues(of: .mirrored)
    let before = try await broker.mirroring(of: mirrored)
    let wanted = mirrored.map { broker.words(for: mirroring.replacing($0.mirroring)) }
    try await broker.setMirroring(mirroring, of: mirrored)
    return {
      await cluster.poll { () async throws(SystemFailure) in
        let now = try await broker.mirroring(of: mirrored)
        let changed = zip(before, zip(now, wanted)).count { old, new in
          old != new.0 && new.0 == new.1
        }
        var result = VerificationResult(
          changed == mirrored.count && now.count == mirrored.count,
          "policies \(before) before, \(now) after, wanted '\(wanted[0])'")
        result.record([.policies: mirrored.count, .changedPolicies: changed])
        return result
      }
    }
  }
}

struct Synchronise: FaultAction {
  let step: ActiveStep
  let dependsOnQueues = true

  func affectedQueues(of targets: [NodeID], in snapshot: ClusterSnapshot) -> [QueuePlan]? {
    snapshot.queues(of: .mirrored) { state in
      state.replicas.allSatisfy(\.online) && !state.replicas.allSatisfy(\.synchronised)
    }
  }

  func obstacle(onAll targets: [NodeID], in snapshot: ClusterSnapshot) -> String? {
    affectedQueues(of: targets, in: snapshot) == [] ? "no mirror is unsynchronised" : nil
  }

  func inject(on nodes: [NodeID]) async throws(SystemFailure) -> Verification {
    let broker: any QueueAdministration = try cluster.capability("synchronising mirrors")
    let mirrored = try cluster.queues(of: .mirrored)
    let before = await replicas(of: mirrored)?.filter { !$0.isWhole }
    for queue in mirrored { try await broker.synchronise(queue) }
    return {
      await cluster.poll {
        let now = await replicas(of: mirrored)
        let lacking = now?.count { !$0.isWhole }
        let vanished = now.map { now in
          before.map { $0.count { old in !now.contains { $0.isOf(old) } } } ?? 0
        }
        var result = VerificationResult(
          before.map { !$0.isEmpty } == true && lacking == 0 && vanished == 0,
          "\(before.map { "\($0.count)" } ?? "an unknown number of") "
            + "mirrors unsynchronised before, "
            + "\(lacking.map(String.init) ?? "an unknown number") after, "
            + "\(vanished.map(String.init) ?? "an unknown number") of them gone")
        result.record([.lackingBefore: before?.count, .lacking: lacking, .vanished: vanished])
        return result
      }
    }
  }

  /// A replica of a queue, and whether it is there and has everything.
  private struct SeenReplica {
    var queue: String
    var node: NodeID
    var isWhole: Bool

    func isOf(_ other: SeenReplica) -> Bool { queue == other.queue && node == other.node }
  }

  /// The replicas of these queues, as the first node sees them that knows all of them; nil if none
  /// does.
  private func replicas(of queues: [QueuePlan]) async -> [SeenReplica]? {
    guard let inspected = cluster.system as? any QueueInspection else { return nil }
    for node in cluster.system.nodes {
      guard let states = try? await inspected.queueStates(queues.map(\.name), on: node),
        states.count == queues.count
      else { continue }
      return states.flatMap { state in
        state.replicas.map {
          SeenReplica(
            queue: state.name, node: $0.node, isWhole: $0.online && $0.synchronised)
        }
      }
    }
    return nil
  }
}

struct TransferLeader: FaultAction {
  private static let streamAttempts = 10
  /// The time for the replicas of a stream to restart and catch up after an election.
  private static let streamPause = Duration.milliseconds(500)

  let step: ActiveStep
  let kind: QueueKind
  let requirement = NodeRequirement.serving
  let dependsOnQueues = true

  func affectedQueues(of targets: [NodeID], in snapshot: ClusterSnapshot) -> [QueuePlan]? {
    snapshot.queues(of: kind) { state in
      state.replicas.contains {
        targets.contains($0.node) && $0.node != state.leader && $0.online && $0.synchronised
      }
    }
  }

  func obstacle(onAll targets: [NodeID], in snapshot: ClusterSnapshot) -> String? {
    affectedQueues(of: targets, in: snapshot) == []
      ? "the target is not an online follower of any queue" : nil
  }

  func inject(on nodes: [NodeID]) async throws(SystemFailure) -> Verification {
    let node = nodes[0]
    let broker: any QueueAdministration = try cluster.capability("moving leaders")
    let queues = try cluster.queues(of: kind)
    let before = await leaders(of: queues)
    // A queue that the node leads already needs no change, and shows none.
    let moving = queues.indices.filter { before[$0] != node }
    guard !moving.isEmpty else {
      throw SystemFailure(.failed, "\(node) leads every \(kind.rawValue) queue already")
    }
    for place in moving { try await transfer(queues[place], to: node, broker) }
    return {
      await cluster.poll {
        let now = await leaders(of: queues)
        let moved = moving.count { before[$0] != nil && now[$0] == node }
        var result = VerificationResult(moved == moving.count)
        result.record([.queues: moving.count, .changedQueues: moved])
        for (index, queue) in queues.enumerated() {
          let (old, new) = (before[index], now[index])
          result.add(
            new == node,
            "\(queue.name) was led by \(old?.description ?? "nobody") before, "
              + "by \(new?.description ?? "nobody") after")
          guard old != node else { continue }
          if let old { result.record([.leaderBefore: Int(old.rawValue)]) }
          if let new { result.record([.leader: Int(new.rawValue)]) }
        }
        return result
      }
    }
  }

  /// A stream only prefers the node. It elects the longest log among the first majority of replicas
  /// that stop, so the request is repeated until the node wins.
  private func transfer(
    _ queue: QueuePlan, to node: NodeID, _ broker: any QueueAdministration
  ) async throws(SystemFailure) {
    try await broker.transferLeader(of: queue, to: node)
    guard kind == .stream else { return }
    for _ in 1..<Self.streamAttempts {
      let result = await cluster.poll(within: Self.streamPause) {
        VerificationResult(await cluster.state(of: queue)?.leader == node)
      }
      if result.isVerified || Task.isCancelled { return }
      try await broker.transferLeader(of: queue, to: node)
    }
  }

  /// Who leads each of these queues, as the first node sees it that knows.
  private func leaders(of queues: [QueuePlan]) async -> [NodeID?] {
    var leaders: [NodeID?] = []
    for queue in queues { leaders.append(await cluster.state(of: queue)?.leader) }
    return leaders
  }
}
