import Environment
import Harness
import Locks
import Operations
import Procedures
import RecordingProxy
import SystemControl
import Systems

/// The one or two clusters of a rehearsal as one system. The nodes of the new cluster are numbered
/// after those of the old one.
final class RehearsalClusters: Sendable {
  /// What a node is upgraded to.
  typealias Upgrade = (installation: RabbitMQInstallation, settings: [ConfSetting])

  let old: RabbitMQSystem
  /// Nil for a migration in place.
  let new: RabbitMQSystem?
  let nextUpgrade = Lock<Upgrade?>(nil)
  /// By the name of a queue in the history: the messages that its holding queues still have.
  private let stranded = Lock<[String: Int]>([:])

  init(old: RabbitMQSystem, new: RabbitMQSystem?) {
    self.old = old
    self.new = new
  }

  var sides: [ClientOrders.Side] { new == nil ? [.old] : [.old, .new] }

  subscript(side: ClientOrders.Side) -> RabbitMQSystem { side == .old ? old : new ?? old }

  func nodes(of side: ClientOrders.Side) -> [NodeID] { old.nodes.map { id(of: $0, in: side) } }

  /// `local` is the node's number within its cluster.
  func id(of local: NodeID, in side: ClientOrders.Side) -> NodeID {
    side == .old || new == nil ? local : NodeID(local.rawValue + UInt32(old.nodes.count))
  }

  private func side(of node: NodeID) -> ClientOrders.Side { old.nodes.contains(node) ? .old : .new }
  private func cluster(of node: NodeID) -> RabbitMQSystem { self[side(of: node)] }

  private func local(_ node: NodeID) -> NodeID {
    side(of: node) == .old ? node : NodeID(node.rawValue - UInt32(old.nodes.count))
  }

  /// Lists the queues of each cluster. From then on, the messages in holding queues count as those
  /// of their own queues, which therefore cannot be confirmed empty.
  func listQueues() async throws -> [ClientOrders.Side: [ListedQueue]] {
    var listed: [ClientOrders.Side: [ListedQueue]] = [:]
    for side in sides { listed[side] = try await self[side].listQueues() }
    let held = listed.values.joined().compactMap { queue in
      Procedure.owner(ofHoldingQueue: queue.name.name).map {
        (QualifiedName.of($0, in: queue.name.vhost), queue.messages ?? 1)
      }
    }
    stranded.withLock { $0 = Dictionary(held, uniquingKeysWith: +) }
    return listed
  }
}

extension RehearsalClusters: DefinitionsImport, LogFiles {
  var nodes: [NodeID] { sides.flatMap(nodes(of:)) }
  /// The script copies the users of the old cluster.
  var credentials: Credentials { old.credentials }
  var hasVirtualHosts: Bool { true }

  func describe() async -> SystemDescription { await old.describe() }
  func endpoint(of node: NodeID) -> Endpoint { cluster(of: node).endpoint(of: local(node)) }

  func create(_ definitions: ApplicationDefinitions, template: QueuePlan)
    async throws(SystemFailure)
  {
    try await old.create(definitions, template: template)
  }

  func logLines(of node: NodeID, limit: Int) async -> LogReading? {
    await cluster(of: node).logLines(of: local(node), limit: limit)
  }

  // The pool starts and stops the clusters, and the export has the policies.
  func start() {}
  func prepare(_: [QueuePlan]) {}
  func stop() -> [String] { [] }
}

extension RehearsalClusters: JointQueueInspection {
  /// A node does not miss those of the other cluster.
  func clusterView(of node: NodeID) async throws(SystemFailure) -> ClusterView {
    let (view, own) = (try await cluster(of: node).clusterView(of: local(node)), side(of: node))
    let running = view.running.map { id(of: $0, in: own) }
    return ClusterView(
      running: nodes.filter { running.contains($0) || side(of: $0) != own },
      partitioned: view.partitioned.map { id(of: $0, in: own) })
  }

  func queueStates(_ names: [String], on node: NodeID) async throws(SystemFailure) -> [QueueState] {
    let states = try await cluster(of: node).queueStates(names, on: local(node))
    return completed(states, with: names, in: side(of: node))
  }

  func queueStates(_ names: [String], onEach nodes: [NodeID]) async -> [[QueueState]?] {
    var views: [NodeID: [QueueState]] = [:]
    for side in sides {
      for (node, states) in zip(
        self.nodes(of: side), await self[side].queueStates(names, onEach: old.nodes))
      {
        views[node] = states.map { completed($0, with: names, in: side) }
      }
    }
    return nodes.map { views[$0] }
  }

  /// A queue that a cluster does not have holds no message there.
  private func completed(_ states: [QueueState], with names: [String], in side: ClientOrders.Side)
    -> [QueueState]
  {
    let (known, stranded) = (Dictionary(grouping: states, by: \.name), stranded.withLock { $0 })
    return names.map { name in
      var state =
        known[name]?.first
        ?? QueueState(name: name, leader: nil, replicas: [], ready: 0, unacknowledged: 0)
      state.ready = state.ready.map { $0 + (stranded[name] ?? 0) }
      state.leader = state.leader.map { id(of: $0, in: side) }
      for index in state.replicas.indices {
        state.replicas[index].node = id(of: state.replicas[index].node, in: side)
      }
      return state
    }
  }
}

extension RehearsalClusters: Upgrades {
  func kill(_ node: NodeID) async throws(SystemFailure) {
    try await cluster(of: node).kill(local(node))
  }

  func shutDown(_ node: NodeID) async throws(SystemFailure) {
    try await cluster(of: node).shutDown(local(node))
  }

  func suspend(_ node: NodeID) async throws(SystemFailure) {
    try await cluster(of: node).suspend(local(node))
  }

  func resume(_ node: NodeID) async throws(SystemFailure) {
    try await cluster(of: node).resume(local(node))
  }

  func launch(_ node: NodeID) async throws(SystemFailure) {
    try await cluster(of: node).launch(local(node))
  }

  func awaitBoot(_ node: NodeID, onRetry: @Sendable (String) -> Void) async throws(SystemFailure) {
    try await cluster(of: node).awaitBoot(local(node), onRetry: onRetry)
  }

  func incarnation(of node: NodeID) async throws(SystemFailure) -> NodeIncarnation? {
    try await cluster(of: node).incarnation(of: local(node))
  }

  func isSuspended(_ node: NodeID) async -> Bool? {
    await cluster(of: node).isSuspended(local(node))
  }

  func acceptsClients(_ node: NodeID) async -> Bool {
    await cluster(of: node).acceptsClients(local(node))
  }

  var nextVersion: String? { nextUpgrade.withLock { $0?.installation.version } }

  func chooseNextVersion(of node: NodeID) async throws(SystemFailure) {
    guard let (installation, settings) = nextUpgrade.withLock({ $0 }) else { return }
    try await cluster(of: node).choose(installation, for: local(node), adding: settings)
  }

  func version(of node: NodeID) async throws(SystemFailure) -> String {
    try await cluster(of: node).version(of: local(node))
  }
}

extension RehearsalClusters: LinkFaults {
  /// The links of a fault are those of one cluster, since no node has a peer in the other.
  private func links(_ ways: [LinkWay]) -> (cluster: RabbitMQSystem, ways: [LinkWay]) {
    func node(of end: LinkEnd) -> NodeID {
      switch end {
      case .node(let node), .clients(let node): node
      }
    }
    func local(_ end: LinkEnd) -> LinkEnd {
      let node = self.local(node(of: end))
      return if case .node = end { .node(node) } else { .clients(node) }
    }
    let inner = ways.filter { side(of: node(of: $0.from)) == side(of: node(of: $0.to)) }
    return (
      inner.first.map { cluster(of: node(of: $0.from)) } ?? old,
      inner.map { LinkWay(from: local($0.from), to: local($0.to)) }
    )
  }

  func cut(_ ways: [LinkWay], onlyStream: Bool) async throws(SystemFailure) {
    try await links(ways).cluster.cut(links(ways).ways, onlyStream: onlyStream)
  }

  func open(_ ways: [LinkWay]) async throws(SystemFailure) {
    try await links(ways).cluster.open(links(ways).ways)
  }

  func shape(_ ways: [LinkWay], _ conditions: LinkConditions) async throws(SystemFailure) {
    try await links(ways).cluster.shape(links(ways).ways, conditions)
  }

  func smooth(_ ways: [LinkWay]) async throws(SystemFailure) {
    try await links(ways).cluster.smooth(links(ways).ways)
  }

  func probe(_ ways: [LinkWay]) async throws(SystemFailure) -> LinkProbe {
    try await links(ways).cluster.probe(links(ways).ways)
  }

  func resetClients(of nodes: [NodeID]) async throws(SystemFailure) {
    for node in nodes { try await cluster(of: node).resetClients(of: [local(node)]) }
  }

  func resetConnections(of nodes: [NodeID]) async throws(SystemFailure) -> Int {
    var count = 0
    for node in nodes { count += try await cluster(of: node).resetConnections(of: [local(node)]) }
    return count
  }
}
