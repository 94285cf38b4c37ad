package import Broker
package import Environment
import Harness
package import Operations
package import SystemControl

/// A cluster of the embedded broker, real or simulated, whose operator faults are control requests.
package protocol ControlledBroker: NodeReplacement, MaintenanceMode, ResourceAlarms, DataErasure {
  /// Sends a control request to a node, and returns its answer, also a refusal.
  func send(
    _ request: ControlRequest, to node: NodeID, timeout: Duration
  ) async throws(SystemFailure) -> ControlAnswer
}

private let queryTimeout = Duration.seconds(2)
/// Longer than a node waits for a majority.
private let commandTimeout = Duration.seconds(20)

extension ControlledBroker {
  package func addMember(
    _ node: NodeID, to queues: [String], via peer: NodeID
  ) async throws(SystemFailure) {
    try await command(.setMember(node: node.description, queues: queues, isMember: true), on: peer)
  }

  package func removeMember(
    _ node: NodeID, from queues: [String], via peer: NodeID
  ) async throws(SystemFailure) {
    try await command(.setMember(node: node.description, queues: queues, isMember: false), on: peer)
  }

  package func members(
    of queues: [String], via peer: NodeID
  ) async throws(SystemFailure) -> [[NodeID]?] {
    let answer = try await send(.queues(queues), to: peer, timeout: queryTimeout)
    guard case .queues(let reports) = answer else {
      throw SystemFailure(.failed, "\(peer) did not report its queue status")
    }
    var lists: [[NodeID]?] = []
    var silent: [NodeID] = []
    for queue in queues {
      let name = reports.first { $0.name == queue }?.leader
      var list: [NodeID]?
      if let leader = nodes.first(where: { $0.description == name }), !silent.contains(leader) {
        let request = ControlRequest.operate(.voters(queue: queue))
        let reply = try? await send(request, to: leader, timeout: queryTimeout)
        if reply == nil { silent.append(leader) }
        if case .voters(let names)? = reply { list = nodeIDs(named: names) }
      }
      lists.append(list)
    }
    return lists
  }

  package func forget(_ node: NodeID, via peer: NodeID) async throws(SystemFailure) {
    try await command(.forgetNode(node.description), on: peer)
  }

  /// A blank node joins the cluster by itself.
  package func reset(_ node: NodeID) async throws(SystemFailure) { try await eraseData(of: node) }

  package func clusterMembers(via peer: NodeID) async throws(SystemFailure) -> [NodeID] {
    let status = try await operatorStatus(of: peer)
    // A node that has not loaded its metadata yet knows no members.
    guard !status.members.isEmpty else { throw SystemFailure(.failed, "\(peer) is still booting") }
    return nodeIDs(named: status.members)
  }

  package func drain(_ node: NodeID) async throws(SystemFailure) {
    try await command(.setDrained(true), on: node)
  }

  package func revive(_ node: NodeID) async throws(SystemFailure) {
    try await command(.setDrained(false), on: node)
  }

  package func maintenanceStatus(of node: NodeID) async throws(SystemFailure) -> MaintenanceStatus {
    let status = try await operatorStatus(of: node)
    return MaintenanceStatus(isDrained: status.isDrained, isListening: status.acceptsClients)
  }

  package func raise(_ alarm: ResourceAlarm, on node: NodeID) async throws(SystemFailure) {
    try await command(.setAlarm(alarm.shortage, isRaised: true), on: node)
  }

  package func clear(_ alarm: ResourceAlarm, on node: NodeID) async throws(SystemFailure) {
    try await command(.setAlarm(alarm.shortage, isRaised: false), on: node)
  }

  package func alarms(on node: NodeID) async throws(SystemFailure) -> [ResourceAlarm] {
    let raised = try await operatorStatus(of: node).alarms
    return ResourceAlarm.allCases.filter { raised.contains($0.shortage) }
  }

  private func command(_ request: OperatorRequest, on node: NodeID) async throws(SystemFailure) {
    let answer = try await send(.operate(request), to: node, timeout: commandTimeout)
    if case .refused(let reason) = answer {
      throw SystemFailure(.failed, "\(node) refused the request: \(reason)")
    }
  }

  private func operatorStatus(of node: NodeID) async throws(SystemFailure) -> OperatorStatus {
    let answer = try await send(.operate(.status), to: node, timeout: queryTimeout)
    guard case .operatorStatus(let status) = answer else {
      throw SystemFailure(.failed, "\(node) did not report its status")
    }
    return status
  }

  private func nodeIDs(named names: [String]) -> [NodeID] {
    nodes.filter { names.contains($0.description) }
  }
}

extension ResourceAlarm {
  fileprivate var shortage: Shortage {
    switch self {
    case .memory: .memory
    case .disk: .disk
    }
  }
}
