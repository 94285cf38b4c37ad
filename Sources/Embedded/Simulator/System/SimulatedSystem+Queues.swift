import Broker
import BrokerAdapter
package import Environment
package import Harness
package import Operations
package import SystemControl

extension SimulatedSystem: QueueInspection {
  /// The queues as `node` sees them; what other replicas hold is asked of their own nodes.
  package func queueStates(
    _ names: [String], on node: NodeID
  ) async throws(SystemFailure) -> [QueueState] {
    let reports = try await reports(names, of: node)
    let members = nodes.filter { other in
      other != node
        && reports.contains { $0.mirroring != nil || $0.members.contains(other.description) }
    }
    var answers = [node: reports]
    for member in members { answers[member] = try? await self.reports(names, of: member) }
    return reports.map { report in
      func replica(on member: NodeID) -> ReplicaReport? {
        answers[member]?.first { $0.name == report.name }?.replica
      }
      if report.mirroring != nil { return QueueState(report, nodes: nodes, replica: replica) }
      let replicas = nodes.filter { report.members.contains($0.description) }.map { member in
        ReplicaState(
          node: member, online: answers[member] != nil, synchronised: true,
          depth: replica(on: member).map { $0.ready + $0.held })
      }
      let leader = nodes.first { $0.description == report.leader }
      let held = leader.flatMap(replica)
      return QueueState(
        name: report.name, leader: leader, replicas: replicas, ready: held?.ready,
        unacknowledged: held?.held)
    }
  }

  private func reports(
    _ names: [String]?, of node: NodeID
  ) async throws(SystemFailure) -> [QueueReport] {
    // The monitor asks each node once for every node.
    let wasServing = cluster.host(node).serves
    if wasServing, let last = cluster.host(node).queueReports, last.names == names {
      return last.reports
    }
    let asked = executor.now
    guard case .queues(let reports) = try await ask(.queues(names), of: node) else {
      throw SystemFailure(.failed, "\(node) does not say what its queues are at")
    }
    if settings.isSparse, executor.now == asked {
      cluster.host(node).queueReports = (names: names, reports: reports)
    }
    return reports
  }

  /// The cluster as `node` sees it.
  package func clusterView(of node: NodeID) async throws(SystemFailure) -> ClusterView {
    if hasMirroredQueues {
      guard case .clusterStatus(let status) = try await ask(.clusterStatus, of: node) else {
        throw SystemFailure(.failed, "\(node) did not report its cluster status")
      }
      return ClusterView(status, nodes: nodes)
    }
    guard case .cluster(let running) = try await ask(.cluster, of: node) else {
      throw SystemFailure(.failed, "\(node) does not say whom it sees")
    }
    return ClusterView(
      running: nodes.filter { running.contains($0.description) }, partitioned: [])
  }
}

extension SimulatedSystem: QueueAdministration {
  /// Replaces the policy of each of these queues.
  package func setMirroring(
    _ mirroring: Mirroring, of queues: [QueuePlan]
  ) async throws(SystemFailure) {
    cluster.mirrors?.allow(mirroring, at: executor.now)
    for queue in queues {
      guard let policy = Policy(of: queue, mirroring: mirroring) else { continue }
      _ = try await askAnyNode(.setPolicy(policy))
    }
  }

  /// The mirroring that the queues have, according to the first node that answers.
  package func mirroring(of queues: [QueuePlan]) async throws(SystemFailure) -> [String] {
    guard case .queues(let reports) = try await askAnyNode(.queues(queues.map(\.name))),
      case .policies(let policies) = try await askAnyNode(.policies)
    else { throw SystemFailure(.failed, "no node reported its queues and policies") }
    return MirroringWords.words(of: queues, reports: reports, policies: policies)
  }

  package func words(for mirroring: Mirroring) -> String { MirroringWords.words(for: mirroring) }

  /// Asks the master to synchronise its mirrors.
  package func synchronise(_ queue: QueuePlan) async throws(SystemFailure) {
    for node in nodes {
      guard let master = try? await queueStates([queue.name], on: node).first?.leader else {
        continue
      }
      guard case .refused(let why) = try await ask(.syncQueue(queue.name), of: master) else {
        return
      }
      throw SystemFailure(.failed, "\(master) cannot synchronise \(queue.name): \(why)")
    }
    throw SystemFailure(.failed, "cannot synchronise \(queue.name): it has no running master")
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
