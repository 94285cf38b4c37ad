import Broker
import BrokerAdapter
package import ClientLogic
package import Environment
package import Harness
package import Operations
package import Sessions
package import SystemControl

/// A cluster of our own broker in virtual time, as the harness sees any cluster.
///
/// The nodes are the values that `stoat-node` runs; their links, disks and processes are simulated,
/// and every chance is a function of the seed.
package final class SimulatedSystem: System {
  /// The nodes in order.
  package let nodes: [NodeID]
  /// Those of a broker that is new.
  package let credentials = Credentials(user: "guest", password: "guest")
  /// How long a question may take.
  private static let patience = Duration.seconds(1)
  private static let commandTimeout = Duration.seconds(30)
  let executor: VirtualExecutor
  let settings: SimulationSettings
  private let bound: ExecutorBound<SimulatedCluster>

  /// A cluster whose nodes do not run yet.
  package init(_ settings: SimulationSettings, on executor: VirtualExecutor) {
    let cluster = SimulatedCluster(executor: executor, settings: settings)
    self.executor = executor
    self.settings = settings
    nodes = cluster.ids
    bound = ExecutorBound(cluster, to: executor)
  }

  var cluster: SimulatedCluster { bound.value }
  var hasMirroredQueues: Bool { !settings.mirroredQueues.isEmpty }

  /// Makes a session of a client of `node`.
  package func session(
    to node: NodeID, settings: SessionSettings, report: @escaping (SessionEvent) -> Void
  ) -> any BrokerSession {
    SimulatedSession(to: node, of: cluster, settings: settings, report: report)
  }

  /// What it is and how it was set.
  package func describe() async -> SystemDescription {
    SystemDescription(
      name: "simulated", version: "1",
      settings: [Setting("seed", String(settings.seed)), Setting("nodes", String(nodes.count))])
  }

  /// Starts all nodes and waits until each sees all others.
  package func start() async throws(SystemFailure) {
    for node in nodes { cluster.launch(node) }
    cluster.lookAtAll()
    let deadline = executor.now + settings.bootDeadline
    while executor.now < deadline, !Task.isCancelled {
      var whole = 0
      for node in nodes {
        let view = try? await clusterView(of: node)
        whole += view?.running.count == nodes.count ? 1 : 0
      }
      if whole == nodes.count { return }
      await pause(.milliseconds(settings.isSparse ? 500 : 50))
    }
    throw SystemFailure(.timedOut, "the simulated nodes did not form a cluster")
  }

  /// Sets the policies of the mirrored queues.
  package func prepare(_ queues: [QueuePlan]) async throws(SystemFailure) {
    for queue in queues where queue.kind == .mirrored {
      guard let policy = Policy(of: queue) else { continue }
      _ = try await askAnyNode(.setPolicy(policy))
    }
  }

  /// An address that nobody uses.
  package func endpoint(of node: NodeID) -> Endpoint {
    Endpoint(host: "127.0.0.1", port: Int(node.rawValue))
  }

  /// Nothing is left.
  package func stop() async -> [String] { [] }

  /// Waits; a run that is cancelled notices elsewhere.
  func pause(_ time: Duration) async {
    try? await executor.sleep(until: executor.now + time)
  }

  /// The answer of the first node that accepts the request.
  func askAnyNode(_ request: ControlRequest) async throws(SystemFailure) -> ControlAnswer {
    var reason = "no node is running"
    for node in nodes where cluster.host(node).serves {
      switch try? await ask(request, of: node, within: Self.commandTimeout) {
      case .refused(let why)?: reason = "\(node) refused the request: \(why)"
      case let answer?: return answer
      case nil: reason = "\(node) did not answer"
      }
    }
    throw SystemFailure(.failed, reason)
  }

  /// Asks a node something beside the protocol.
  func ask(
    _ request: ControlRequest, of node: NodeID, within patience: Duration = patience
  ) async throws(SystemFailure) -> ControlAnswer {
    guard cluster.host(node).accepts else {
      throw SystemFailure(.failed, "\(node) does not run")
    }
    let question = cluster.ask(node, request)
    let deadline = executor.now + patience
    var interval = Duration.milliseconds(5)
    while true {
      if let answer = cluster.takeAnswer(question) { return answer }
      if executor.now >= deadline || Task.isCancelled {
        throw SystemFailure(.timedOut, "\(node) did not answer within \(patience)")
      }
      await pause(interval)
      if settings.isSparse { interval = min(interval * 2, .milliseconds(250)) }
    }
  }
}
