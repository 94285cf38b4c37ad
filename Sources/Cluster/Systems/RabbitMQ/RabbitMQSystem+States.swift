package import Environment
package import Harness
import Hosts
package import Operations
import SystemControl

extension RabbitMQSystem: ReplicaInspection {
  package func storage(of queues: [QueuePlan], on node: NodeID)
    async throws(SystemFailure) -> [ReplicaStorage]
  {
    let function = NodeModule.state.function(named: "storage")
    let lines = try await call.lines(
      "\(function)(\(Self.list(queues)), \(ReplicaStorage.allowedBytes))", on: node,
      asking: "its segment files", timeout: .seconds(30))
    return lines.compactMap { line in
      let values = line.fields(separatedBy: " ").compactMap { Int($0) }
      guard values.count == 7, let queue = queues.first(where: { $0.id.rawValue == values[0] })
      else { return nil }
      return ReplicaStorage(
        queue: queue.name, node: node, messages: values[1], deadLetters: values[2],
        snapshotIndex: values[3], entriesAfterSnapshot: values[4], segmentBytes: values[5],
        members: values[6])
    }
  }

  package func checkpoint(_ queues: [QueuePlan], on node: NodeID) async throws(SystemFailure) -> Int
  {
    let lines = try await call.lines(
      "\(NodeModule.state.function(named: "checkpoint"))(\(Self.list(queues)))", on: node,
      asking: "checkpoints", timeout: .seconds(60))
    return lines.first.flatMap { Int($0) } ?? 0
  }

  package func copyStates(of queues: [QueuePlan], on node: NodeID) async throws(SystemFailure) {
    // A failure must not leave the copies of an earlier run.
    let expression =
      "persistent_term:erase(stoat_state), "
      + "\(NodeModule.state.function(named: "keep"))(\(Self.list(queues)))"
    _ = try await call.lines(expression, on: node, asking: "its states", timeout: .seconds(5))
  }

  package func copiedStates(of queues: [QueueID], on node: NodeID)
    async throws(SystemFailure) -> [UInt8]
  {
    let numbers = queues.map { String($0.rawValue) }.joined(separator: ",")
    _ = try await call.lines(
      "\(NodeModule.state.loading), stoat_state:write([\(numbers)])", on: node,
      asking: "its states", timeout: .seconds(30))
    return try await takeFile("states.txt", of: node)
  }

  private static func list(_ queues: [QueuePlan]) -> String {
    let names = queues.map { "{\($0.id.rawValue),\($0.name.erlangBinary)}" }.joined(separator: ",")
    return "[{Place, \(QualifiedName.resource("Text"))} || {Place, Text} <- [\(names)]]"
  }
}
