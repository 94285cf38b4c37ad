package import Environment
import Features
import Harness
package import Operations
package import SystemControl

extension RabbitMQSystem: JointQueueInspection {
  /// How long a node may take to answer; it waits at most 1 s for its own processes.
  private static let questionTimeout = Duration.seconds(2)

  /// The queues as `node` sees them. What the replicas hold is asked from the nodes where they are,
  /// whatever the links do; a replica whose node does not answer is offline and of unknown depth.
  package func queueStates(
    _ names: [String], on node: NodeID
  ) async throws(SystemFailure) -> [QueueState] {
    try states(names, on: node, await answers(QueueQuery(names: names)))
  }

  package func queueStates(_ names: [String], onEach nodes: [NodeID]) async -> [[QueueState]?] {
    let answers = await answers(QueueQuery(names: names))
    return nodes.map { try? states(names, on: $0, answers) }
  }

  private func states(
    _ names: [String], on node: NodeID,
    _ answers: [NodeID: Result<QueueQuery.Answer, SystemFailure>]
  ) throws(SystemFailure) -> [QueueState] {
    guard let own = answers[node] else {
      throw SystemFailure(.failed, "there is no node \(node)")
    }
    let views = try own.get().views
    return names.indices.compactMap { place in
      views[place].map { state(names[place], place, $0, answers) }
    }
  }

  /// Which nodes `node` sees, by its own tables. One whose RabbitMQ is paused or boots sees none.
  package func clusterView(of node: NodeID) async throws(SystemFailure) -> ClusterView {
    let lines = try await call.lines(
      ClusterQuery.expression, on: node, asking: "its cluster status",
      timeout: Self.questionTimeout)
    return ClusterQuery.view(lines, layout)
  }

  /// Where the cluster keeps its metadata, as the first node says that answers.
  func metadataStore() async -> MetadataStore? {
    let expression = """
      case catch mnesia:system_info(is_running) of
        yes -> <<"\(MetadataStore.mnesia.rawValue)">>;
        _ -> <<"\(MetadataStore.khepri.rawValue)">> end
      """
    let answer = await firstAnswer(expression, asking: "its metadata store")?.first
    return answer.flatMap { MetadataStore(rawValue: $0) }
  }

  /// Why nobody can say how many messages quorum queues hold, as the first node says that answers;
  /// nil if nothing is known against it.
  func obstacleToCounting() async -> String? {
    let missing = await firstAnswer(
      QueueQuery.missingFunctions, asking: "its quorum queue counting functions")
    guard let missing, !missing.isEmpty else { return nil }
    return "unknown: RabbitMQ \(hosts[0].installation.version) has no "
      + missing.joined(separator: " and no ")
  }

  /// The lines of the first node that answers; nil if none does.
  private func firstAnswer(_ expression: String, asking subject: String) async -> [String]? {
    for node in nodes {
      let lines = try? await call.lines(
        expression, on: node, asking: subject, timeout: Self.questionTimeout)
      if let lines { return lines }
    }
    return nil
  }

  private func state(
    _ name: String, _ place: Int, _ view: QueueQuery.View,
    _ answers: [NodeID: Result<QueueQuery.Answer, SystemFailure>]
  ) -> QueueState {
    func local(_ node: NodeID) -> QueueQuery.Local? {
      guard case .success(let answer)? = answers[node] else { return nil }
      return answer.locals[place]
    }
    let leader = view.leader.flatMap { local($0) == nil ? nil : $0 }
    let figures = leader.flatMap { local($0) }
    return QueueState(
      name: name, leader: leader,
      replicas: view.replicas.map { replica in
        let local = local(replica.node)
        return ReplicaState(
          node: replica.node, online: local != nil, synchronised: replica.synchronised,
          depth: local?.depth)
      },
      ready: figures?.ready, unacknowledged: figures?.unacknowledged)
  }

  /// Asks all nodes at the same time.
  private func answers(
    _ query: QueueQuery
  ) async -> [NodeID: Result<QueueQuery.Answer, SystemFailure>] {
    let timeout = Self.questionTimeout + .milliseconds(min(4_000, 75 * query.names.count))
    let results = await atOnce(nodes) { [self] (node) async throws(SystemFailure) in
      let lines = try await call.lines(
        query.expression, on: node, asking: "its queue status", timeout: timeout)
      return try query.answer(lines, layout, from: call.title(of: node))
    }
    return Dictionary(zip(nodes, results)) { $1 }
  }
}
