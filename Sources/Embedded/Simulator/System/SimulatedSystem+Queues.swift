import Broker
package import Environment
package import Harness
package import Operations

extension SimulatedSystem: QueueInspection {
  /// The queues as `node` sees them; what other replicas hold is asked of their own nodes.
  package func queueStates(
    _ names: [String], on node: NodeID
  ) async throws(SystemFailure) -> [QueueState] {
    let reports = try await reports(names, of: node)
    let members = nodes.filter { other in
      other != node && reports.contains { $0.members.contains(other.description) }
    }
    var others: [(node: NodeID, reports: [QueueReport]?)] = [(node, reports)]
    for member in members {
      others.append((member, try? await self.reports(names, of: member)))
    }
    return reports.map { report in
      let replicas = nodes.filter { report.members.contains($0.description) }.map { member in
        let own = others.first { $0.node == member }?.reports
        let replica = own?.first { $0.name == report.name }?.replica
        return ReplicaState(
          node: member, online: own != nil, synchronised: true,
          depth: replica.map { $0.ready + $0.held })
      }
      let leader = nodes.first { $0.description == report.leader }
      let held = leader.flatMap { leader in
        others.first { $0.node == leader }?.reports?.first { $0.name == report.name }?.replica
      }
      return QueueState(
        name: report.name, leader: leader, replicas: replicas, ready: held?.ready,
        unacknowledged: held?.held)
    }
  }

  private func reports(
    _ names: [String]?, of node: NodeID
  ) async throws(SystemFailure) -> [QueueReport] {
    guard case .queues(let reports) = try await ask(.queues(names), of: node) else {
      throw SystemFailure(.failed, "\(node) does not say what its queues are at")
    }
    return reports
  }

  /// The cluster as `node` sees it.
  package func clusterView(of node: NodeID) async throws(SystemFailure) -> ClusterView {
    guard case .cluster(let running) = try await ask(.cluster, of: node) else {
      throw SystemFailure(.failed, "\(node) does not say whom it sees")
    }
    return ClusterView(
      running: nodes.filter { running.contains($0.description) }, partitioned: [])
  }
}

extension SimulatedSystem: QueueAdministration {
  /// There are no mirrored queues.
  package func setMirroring(
    _ mirroring: Mirroring, of queues: [QueuePlan]
  ) async throws(SystemFailure) {
    throw SystemFailure(.failed, "the simulated cluster has no mirrored queues")
  }

  /// There are no policies.
  package func mirroring(of queues: [QueuePlan]) async throws(SystemFailure) -> [String] {
    queues.map { _ in "" }
  }

  /// There are no policies.
  package func words(for mirroring: Mirroring) -> String { "" }

  /// There are no mirrors.
  package func synchronise(_ queue: QueuePlan) async throws(SystemFailure) {
    throw SystemFailure(.failed, "the simulated cluster has no mirrored queues")
  }

  /// Asks the queue's leader, or any node that knows it, to hand it over.
  package func transferLeader(
    of queue: QueuePlan, to node: NodeID
  ) async throws(SystemFailure) {
    let request = ControlRequest.transferLeader(queue: queue.name, to: node.description)
    let reports = try? await reports([queue.name], of: node)
    let leader = nodes.first { $0.description == reports?.first?.leader } ?? node
    let answer = try await ask(request, of: leader)
    if case .refused(let why) = answer {
      throw SystemFailure(.failed, "\(leader) does not hand \(queue.name) to \(node): \(why)")
    }
  }
}
